import { describe, expect, it } from '@jest/globals'
import { codecs } from './codecs.js'
import { fuzz } from './fuzz.js'

/** A clock that stands still: only `npm run harness -- fuzz` looks for what takes too long. */
const still = (): number => 0

describe('bytes that another process wrote', () => {
  it.each(codecs)('are read or refused, and nothing is thrown: $name', async (codec) => {
    expect(await fuzz(codec, 2_000, 1, still)).toEqual({ inputs: 2_000, slowestMs: 0, finding: null })
  })

  it('are told if they make a codec throw, or take long each time', async () => {
    const samples = () => Promise.resolve([Uint8Array.of(7)])
    const throws = () => {
      throw new Error('it broke')
    }
    expect(await fuzz({ name: 'one', samples, read: throws }, 5, 1, still)).toMatchObject({
      inputs: 1,
      finding: { why: 'Error: it broke' },
    })

    let nowMs = 0
    const slow = { name: 'slow', samples, read: () => (nowMs += 11) }
    expect((await fuzz(slow, 5, 1, () => nowMs)).finding).toMatchObject({ why: 'it takes 11 ms' })

    let reads = 0
    const pausedOnce = { name: 'paused', samples, read: () => (nowMs += reads++ === 0 ? 11 : 0) }
    expect((await fuzz(pausedOnce, 5, 1, () => nowMs)).finding).toBeNull()
  })
})
