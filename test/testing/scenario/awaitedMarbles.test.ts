import { describe, expect, it, jest } from '@jest/globals'
import { readFile } from 'node:fs/promises'
import { setTimeout as sleepOfNode } from 'node:timers/promises'
import {
  asyncScheduler,
  concatMap,
  defer,
  delay,
  EMPTY,
  filter,
  from,
  ignoreElements,
  interval,
  last,
  map,
  type Observable,
  pairwise,
  share,
  startWith,
  takeUntil,
  tap,
  timer,
} from 'rxjs'
import { type StateMachine } from 'rxraft'
import {
  type GivenRows,
  type MarbleCluster,
  marbles,
  marblesAsync,
  type MarbleSearch,
  type MarbleStreams,
  searchMarbles,
  searchMarblesAsync,
} from 'rxraft/testing'

/** n1 leads from 7 ms on. */
const cluster = (...rows: string[]) => ['cluster  3', 'n1 timeout  5ms', ...rows].join('\n')
const defaults = 'cluster  3 defaults\ncolumn  50ms'
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))
const save = () => Promise.resolve('s')
const pending = new Promise<never>(() => undefined)
const saving = (work: () => Promise<unknown>) =>
  interval(100).pipe(concatMap((tick) => from(work()).pipe(ignoreElements(), startWith(tick))))
const overlapOf = (work$: Observable<unknown>): MarbleSearch<{ job: unknown }> => ({
  rows: { job: (server) => server.whileLeading(work$) },
  never: ({ job }) =>
    job.pipe(
      pairwise(),
      filter(([a, b]) => a.id !== b.id && b.at - a.at < 100),
    ),
})
const messageOf = async (test: () => unknown): Promise<string> => {
  try {
    await test()
    return 'passes'
  } catch (error) {
    return (error as Error).message
  }
}

describe('a synchronous test', () => {
  async function* pages() {
    yield await save()
  }

  it.each<[string, Observable<unknown>]>([
    ['a promise', saving(save)],
    ['a promise behind share', defer(() => saving(save).pipe(share()))],
    ['one promise, and goes on beside another', saving(save).pipe(takeUntil(pending))],
    ['an async generator', defer(pages).pipe(startWith(0))],
  ])('fails if its rule reads a row that waits for %s', (_, work$) => {
    const sentence = /The row n\d job waits for a promise at \d+ ms, so it cannot be checked/
    expect(() => searchMarbles(defaults, { ...overlapOf(work$), runs: 3 })).toThrow(sentence)
    expect(() => marbles(cluster('time  200ms'), overlapOf(work$))).toThrow(sentence)
  })

  it('fails if a drawn row hangs at a promise', () => {
    expect(() => marbles(cluster('n1 job  ----'), { rows: { job: () => defer(save) } })).toThrow('n1 job waits for a promise at 0 ms')
    expect(() => marbles('job  ----', { run: () => ({ job: timer(2).pipe(concatMap(save)) }) })).toThrow('job waits for a promise at 2 ms')
  })

  it('passes if no checked row hangs', () => {
    const rows = {
      logs: () =>
        interval(2).pipe(
          startWith('a'),
          tap(() => void save().then(String).catch(String)),
        ),
      ends: () => interval(2).pipe(takeUntil(pending)),
      undrawn: () => defer(save),
    }
    const diagram = cluster('n1 logs  a-0-1', 'n1 ends  --0-1')
    expect(() => marbles(diagram, { rows, never: ({ logs }) => logs.pipe(ignoreElements()) })).not.toThrow()
  })

  it('only warns if its rule reads a row that goes on beside a promise', () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    const options = { ...overlapOf(interval(100).pipe(takeUntil(pending))), faults: [], runs: 3 }
    expect(searchMarbles(defaults, options)).toEqual({ runs: 3 })
    marbles(cluster('time  200ms'), options)
    expect(warn.mock.calls.flat()).toEqual(Array(2).fill(expect.stringContaining('The row job goes on beside a promise')))
    warn.mockRestore()
  })

  it('has options whose type has `run`, and takes those of a cluster', () => {
    type Options = NonNullable<Parameters<typeof marbles>[1]>
    const given: Options = { run: ({ hot }) => ({ same: hot('given') }) }
    const wrapped = (options: Options): MarbleStreams => ({ run: (rows: GivenRows) => options.run(rows) })
    const ofCluster: MarbleCluster<unknown> = { never: () => EMPTY }
    const ofSearch: MarbleSearch<unknown> = { never: () => EMPTY, runs: 1 }
    const others: Options[] = [ofCluster, ofSearch, { never: ({ role }) => role.pipe(ignoreElements()) }]
    expect(() => marbles('given  -a\nsame  -a', wrapped(given))).not.toThrow()
    for (const options of others) marbles(cluster('time  5ms'), options)
  })
})

describe('marblesAsync', () => {
  it('resolves promises and timers in the time of the diagram, also in tests that overlap', async () => {
    const work = async () => {
      for (let i = 0; i < 1_000; i++) await save()
      await sleep(2)
      await sleepOfNode(1)
      return Date.now()
    }
    const job = () => interval(4).pipe(startWith(0), concatMap(work), delay(0))
    const then: unknown = Reflect.get(Promise.prototype, 'then')
    await Promise.all([
      marblesAsync(cluster('n1 job  ---3---7-'), { rows: { job } }),
      expect(marblesAsync(cluster('n1 job  ---3-----'), { rows: { job } })).rejects.toThrow('▲ 7 ms'),
      marblesAsync('job  ---3---7-', { run: () => ({ job: job() }) }),
    ])
    expect(Reflect.get(Promise.prototype, 'then')).toBe(then)
    expect(asyncScheduler.now()).toBeGreaterThan(1e12)
  })

  it('plays an async state machine', async () => {
    const stateMachine: StateMachine<string> = (apply$) => apply$.pipe(concatMap(async ({ index }) => ({ index, result: await save() })))
    await expect(marblesAsync(cluster('n1 client  ---------x', 'n1 answer  -----------s--'), { stateMachine })).resolves.toBeUndefined()
  })

  it('ends the timers of a server that crashes, and no others', async () => {
    const done: string[] = []
    const test = marblesAsync(cluster('n1 runs  ^---------!', 'time  16ms'), {
      rows: {
        job: ({ id, leader$ }) =>
          leader$.pipe(
            filter(Boolean),
            concatMap(() => sleep(5).then(() => done.push(id))),
          ),
      },
      never: ({ role }) =>
        role.pipe(
          filter(({ value }) => value === 'Leader'),
          delay(8),
        ),
    })
    await expect(test).rejects.toThrow('The rule is broken at 15 ms')
    expect(done).toEqual(['n2', 'n3'])
  })

  it.each<[string, MarbleCluster]>([
    ['cannot be checked: at 0 ms n1 waits for a file', { rows: { job: () => defer(() => readFile('package.json')) } }],
    ['The rule is broken at 3 ms', { never: ({ role }) => role.pipe(last(), concatMap(save)) }],
    ['still waits for a promise', { never: () => from(pending) }],
    ['n1 job fails at 0 ms', { rows: { job: () => defer(() => Promise.reject(new Error('no'))) } }],
    ['the time stands still', { rows: { job: () => interval(0).pipe(ignoreElements()) } }],
    ['single letters', { commands: { add: 1 } }],
  ])('rejects with: %s', (sentence, options) => expect(marblesAsync(cluster('n1 role  f---'), options)).rejects.toThrow(sentence))
})

describe('searchMarblesAsync', () => {
  it('finds the same counterexample as a search of the job without promises, and its diagram repeats it', async () => {
    const options = overlapOf(saving(save))
    const found = await messageOf(() => searchMarblesAsync(defaults, options))
    const expected = await messageOf(() => searchMarbles(defaults, overlapOf(interval(100))))
    expect(found).toBe(expected.replace('marbles(', 'await marblesAsync('))
    await expect(marblesAsync(found.split('`')[1]!, options)).rejects.toThrow('The rule is broken')
  }, 60_000)

  it('passes a job that awaits its proposals', async () => {
    const result = await searchMarblesAsync(defaults, {
      rows: {
        job: (server) =>
          server.whileLeading(
            interval(100).pipe(
              concatMap((n) =>
                server
                  .propose(n)
                  .result()
                  .catch(() => n),
              ),
              takeUntil(pending),
            ),
          ),
      },
      never: ({ job }) =>
        job.pipe(
          map(({ value }) => value),
          filter((value) => typeof value !== 'number'),
        ),
      runs: 5,
    })
    expect(result).toEqual({ runs: 5 })
  })

  it('fails if a row hangs at its promise in all runs', () =>
    expect(searchMarblesAsync(defaults, { ...overlapOf(saving(() => pending)), runs: 3 })).rejects.toThrow(
      'No promise of the row job settled',
    ))
})
