import { describe, expect, it } from '@jest/globals'
import { bufferCount, concatMap, lastValueFrom, map, NEVER, type Observable, of, range, share, tap, throwError, timer } from 'rxjs'
import { concatMapWithBackpressure } from '../../../streams/index.js'
import { iterate } from '../../../streams/base/rx/iterable.js'
import { alone, seen } from '../../server/cluster.js'

const logOf = (length: number) => {
  const { lead, run, scheduler } = alone()
  const server = lead()
  for (let i = 0; i < length; i++) server.propose(String(i))
  run(100)
  const read: number[] = []
  const index$ = server.changes().pipe(
    map(({ index }) => index - 1),
    tap((index) => read.push(index)),
  )
  const slowly = <T>(ms: number) => concatMapWithBackpressure((value: T) => timer(ms, scheduler).pipe(map(() => value)))
  return { server, run, read, index$, slowly }
}

describe('concatMapWithBackpressure', () => {
  it.each<[string, (log: ReturnType<typeof logOf>) => Observable<unknown>, unknown[], number]>([
    ['map', ({ index$ }) => index$, [1, 2], 3],
    ['bufferCount', ({ index$ }) => index$.pipe(bufferCount(2), map<number[], string>(String)), ['1,2', '3,4'], 6],
    ['whileLeading', ({ index$, server }) => server.whileLeading(index$), [1, 2], 3],
    ['an operator that adds values', ({ index$ }) => index$.pipe(concatMap((n) => [n, -n])), [1, -1], 2],
    ['a faster stage', ({ index$, slowly }) => index$.pipe(slowly(1)), [1, 2], 3],
  ])('pauses the log behind %s', (_, sourceOf, results, readCount) => {
    const log = logOf(100)
    const values = seen(sourceOf(log).pipe(log.slowly(10)))
    log.run(25)
    expect([values, log.read.length]).toEqual([results, readCount])
  })

  it('finishes what was applied when the server closes', () => {
    const { server, index$, slowly, run } = logOf(3)
    const values = seen(index$.pipe(slowly(10)))
    server.close()
    run(100)
    expect(values).toEqual([1, 2, 3, '|'])
  })

  it('needs no stack for work that ends at once', () => {
    const { index$, run } = logOf(10_000)
    const values = seen(index$.pipe(concatMapWithBackpressure((n) => of(n))))
    run(1)
    expect(values.at(-1)).toBe(10_000)
  })

  it('reads no further after an error', () => {
    const { index$, run, read } = logOf(3)
    const values = seen(index$.pipe(concatMapWithBackpressure(() => throwError(() => new Error('full')))))
    run(1)
    expect([values, read]).toEqual([['#'], [1]])
  })

  it('lets a shared source go on when it leaves', () => {
    const { index$, run } = logOf(3)
    const shared$ = index$.pipe(share())
    const stuck = shared$.pipe(concatMapWithBackpressure(() => NEVER)).subscribe()
    const values = seen(shared$)
    run(1)
    expect(values).toEqual([1])
    stuck.unsubscribe()
    expect(values).toEqual([1, 2, 3])
  })

  it('fails before the results of one value fill the memory', () => {
    const { index$, run } = logOf(1)
    const result$ = index$.pipe(concatMapWithBackpressure(() => range(70_000)))
    const values = seen(result$.pipe(concatMapWithBackpressure(() => NEVER)))
    run(1)
    expect(values).toEqual(['#'])
  })

  it('fails before a source that cannot pause fills the memory', async () => {
    await expect(lastValueFrom(range(70_000).pipe(concatMapWithBackpressure(() => NEVER)))).rejects.toThrow('cannot pause')
  })
})

it('iterate pauses the log, also behind a pipe', async () => {
  const { index$, run, read } = logOf(100)
  const iterator = iterate(index$, { maxBuffered: 2 })
  run(1)
  for (const value of [1, 2, 3, 4]) expect(await iterator.next()).toEqual({ done: false, value })
  expect(read).toHaveLength(6)
})

it('iterate holds up no other subscriber while its buffer has room', () => {
  const { index$, run } = logOf(3)
  const shared$ = index$.pipe(share())
  iterate(shared$)
  const values = seen(shared$)
  run(1)
  expect(values).toEqual([1, 2, 3])
})
