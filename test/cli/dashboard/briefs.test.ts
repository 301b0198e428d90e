import { describe, expect, it } from '@jest/globals'
import { type Notation, scanNotation } from '../../../streams/replica/admin/notations.js'
import { storeNotation } from '../../../streams/products/store/admin/storeNotation.js'
import { showState } from '../../../streams/replica/admin/showState.js'

/** A replica does its other work between two pieces. */
const piecesAt = async (state: unknown, notation: Notation, ...path: ReadonlyArray<string>): Promise<ReadonlyArray<string>> => {
  const pieces: string[] = []
  const request = { _tag: 'State', path, range: {}, isStale: false, isBrief: true } as const
  const write = (piece: unknown) => Promise.resolve(void pieces.push(String(piece)))
  const ending = await showState({ state, appliedIndex: 1, version: 1 }, request, write, notation)
  return ending._tag === 'Done' ? pieces : [ending.message]
}

describe('a brief state', () => {
  it('pauses after each large part, although its mark is short', async () => {
    const documents = Array.from({ length: 5 }, () => ({ body: 'x'.repeat(100_000) }))
    const pieces = await piecesAt(documents, storeNotation)
    expect(JSON.parse(pieces.join(''))).toEqual(documents.map(() => ({ $large: true })))
    expect(pieces.filter((piece) => piece.includes('$large'))).toHaveLength(5)
  })

  it.each([String, Number])('does not copy a large Map with keys of the type %p', async (keyOf) => {
    const users = new Map(Array.from({ length: 5_000 }, (_, i) => [keyOf(i), i]))
    let reads = 0
    Object.assign(users, {
      *[Symbol.iterator]() {
        for (const entry of users.entries()) {
          reads++
          yield entry
        }
      },
    })
    const read = async (...path: ReadonlyArray<string>) => (await piecesAt({ users }, scanNotation, ...path)).join('')
    expect(await read()).toBe('{"users":{"$large":true}}')
    expect(JSON.parse(await read('users'))).toMatchObject({ 0: 0, 499: 499, $more: 4_500 })
    expect(await read('users', '4999')).toBe('4999')
    expect(await read('users', '')).toContain('There is no ""')
    expect(reads).toBeLessThan(1_000)
  })
})
