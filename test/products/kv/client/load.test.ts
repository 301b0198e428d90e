import { describe, expect, it } from '@jest/globals'
import { map, timer } from 'rxjs'
import { load } from '../../../../streams/products/kv/client/load.js'
import { ClientError, closed, type Outcome } from '../../../../streams/products/kv/client/outcome.js'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { record } from '../server/cluster.js'

/** A load whose entries take 10 ms each. The store refuses `no`, and an entry that is no text cannot be put. */
const loading = (entries: Iterable<string> | AsyncIterable<string>, maxInFlight = 2) => {
  const scheduler = new VirtualScheduler()
  const begun: string[] = []
  const put = (entry: string) => {
    begun.push(entry.toUpperCase())
    return timer(10, scheduler).pipe(map((): Outcome => (entry === 'no' ? closed : { _tag: 'Done', answer: { _tag: 'Nothing' } as never })))
  }
  const run = (ms: number): void => scheduler.runUntil(scheduler.now() + ms)
  return { run, begun, recorded: record(load({ entries, maxInFlight, put, retries: () => 0, scheduler })) }
}

const broken = new Error('line 4 is broken')

describe('a load', () => {
  it('has so many entries in flight, and reports its progress', () => {
    const { run, begun, recorded } = loading(['a', 'b', 'c', 'd', 'e'])
    expect(begun).toEqual(['A', 'B'])
    run(10)
    expect(begun).toEqual(['A', 'B', 'C', 'D'])
    expect(recorded).toMatchObject({ values: [{ done: 2, retries: 0 }], completed: false })
    run(100)
    expect(recorded).toMatchObject({ values: [2, 4, 5].map((done) => ({ done, retries: 0 })), completed: true })
  })

  it('ends with the first entry that is refused, and takes no more', () => {
    const { run, begun, recorded } = loading(['a', 'no', 'b', 'c', 'd'])
    run(100)
    expect([begun, recorded.error]).toEqual([['A', 'NO', 'B'], new ClientError(closed)])
  })

  it('that is given up lets its source go', () => {
    let isOpen = true
    const { run, begun, recorded } = loading(
      (function* () {
        try {
          yield* 'abcdef'
        } finally {
          isOpen = false
        }
      })(),
    )
    recorded.stop()
    run(100)
    expect([begun, isOpen, recorded.values]).toEqual([['A', 'B'], false, []])
  })

  it('whose source breaks off fails with its error', () => {
    const { run, begun, recorded } = loading(
      (function* () {
        yield* 'abc'
        throw broken
      })(),
    )
    run(100)
    expect([begun, recorded.error]).toEqual([['A', 'B', 'C'], broken])
  })

  it('with an entry that is none fails', () => {
    const { run, recorded } = loading(['a', 'b', 'c', null as never])
    run(100)
    expect(recorded.error).toBeInstanceOf(TypeError)
  })

  it.each([
    ['whose source breaks off fails with its error', broken, null],
    ['with an entry that is none fails', expect.any(TypeError), 7],
  ])('from a stream, %s', async (_, error, entry) => {
    const { recorded } = loading(
      (async function* () {
        yield await Promise.resolve('a')
        if (entry === null) throw broken
        yield entry as never
      })(),
    )
    await new Promise((resolve) => setImmediate(resolve))
    expect(recorded.error).toEqual(error)
  })
})
