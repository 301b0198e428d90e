import { asyncScheduler, defer, Observable, type Observer, type SchedulerLike, Subject, Subscription } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import type { Row } from './file.js'
import { type Marble, marbleOf, type Marbles } from './legend.js'
import { withPatches } from '../patches.js'
import { PromiseWatch } from './promiseWatch.js'
import { watchRealDate } from './realDate.js'
import { columnIn, momentsOf, type Span, spansOf, valueRow } from './row.js'
import { resultOfRun, type Runs, stepsUntil } from './runs.js'
import type { Wait } from './waits.js'

/**
 * The given rows of a scenario as streams, and the virtual time in which they run.
 *
 * @example
 * const delayed = ({ hot, scheduler }: GivenRows) => ({ later: hot<number>('numbers').pipe(delay(3, scheduler)) })
 */
export interface GivenRows {
  /** A stream that exists before it is subscribed to, with the values of that row. */
  readonly hot: <T>(name: string) => Observable<T>
  /** A stream that begins at each subscription. */
  readonly cold: <T>(name: string) => Observable<T>
  /** The text of a row that is not a stream; undefined if there is no such row. */
  readonly text: (name: string) => string | undefined
  /** The virtual clock of the diagram, for your own timers. */
  readonly scheduler: SchedulerLike
}

/**
 * Streams for a scenario: the values that its letters stand for, and the streams whose rows are checked, by name.
 *
 * @example
 * const doubled: MarbleStreams = {
 *   values: { a: 1, b: 2 },
 *   run: ({ hot }) => ({ doubled: hot<number>('numbers').pipe(map((n) => n * 2)) }),
 * }
 * marbles('numbers  --a--\ndoubled  --b--', doubled)
 */
export interface MarbleStreams {
  /** A letter that is left out stands for itself. */
  readonly values?: Readonly<Record<string, unknown>>
  /** Makes the streams of the other rows from those that are given. */
  readonly run: (given: GivenRows) => Readonly<Record<string, Observable<unknown>>>
}

/** What each stream did, and `NAME subscribed`: when the given row of that name was subscribed to. */
export type StreamResults = ReadonlyMap<string, Marbles>

interface Time {
  readonly lengthMs: number
  /** The signs that a letter of the row `where` stands for. */
  readonly signs: (letter: string) => string
}

interface StreamRun {
  readonly results: StreamResults
  /** The waits for promises that could not resolve. */
  readonly unresolvable: ReadonlyArray<Wait>
}

/** Runs streams in virtual time. The row `lives` says when they are subscribed to; without it, always. */
export const runStreams = (rows: ReadonlyArray<Row>, streams: MarbleStreams, time: Time): Runs<StreamRun> =>
  resultOfRun<StreamRun>({
    atOnce: () => {
      const scheduler = new TestScheduler(() => undefined)
      const promises = new PromiseWatch(scheduler)
      const patches = [...watchRealDate(scheduler, asyncScheduler), ...promises.patch()]
      const finish = withPatches(patches, () => scheduler.run(() => schedule(rows, streams, time, scheduler, promises)))
      return { results: finish(), unresolvable: [...promises.waits] }
    },
    *awaited(scheduler, promises) {
      const finish = schedule(rows, streams, time, scheduler, promises)
      yield* stepsUntil(scheduler, time.lengthMs)
      return { results: finish(), unresolvable: [] }
    },
  })

/** Schedules the given rows and the subscriptions. The returned function gives the results when the time has passed. */
const schedule = (
  rows: ReadonlyArray<Row>,
  { values = {}, run }: MarbleStreams,
  { lengthMs, signs }: Time,
  scheduler: SchedulerLike,
  promises: PromiseWatch,
): (() => StreamResults) => {
  const columnMs = columnIn(rows)
  const results = new Map<string, Marbles>()
  const watch = (name: string): ((marble: Marble) => void) => {
    const row: Marbles[number][] = []
    results.set(name, row)
    return (marble) => {
      const at = scheduler.now()
      if (at < lengthMs) row.push({ at, marble })
    }
  }
  const read = new Set(['operator', 'lives', 'column', 'time', 'where'])
  const text = (name: string): string | undefined => {
    read.add(name)
    const [row, second] = rows.filter((row) => row.name === name)
    if (second !== undefined) throw new Error(`${name}: this row is there twice`)
    return row?.text
  }
  const play = (name: string, to: Subject<unknown>): void => {
    for (const [at, letter] of momentsOf(text(name)!, columnMs))
      scheduler.schedule(() => Array.from(signs(letter), (sign) => emitSign(to, sign, values)), at)
  }
  const given = <T>(name: string, source: () => Observable<unknown>): Observable<T> => {
    if (text(name) === undefined) throw new Error(`there is no row ${name}: write one`)
    return subscriptionsOf(source, watch(`${name} subscribed`)) as Observable<T>
  }
  const hots: (() => void)[] = []

  const results$ = run({
    scheduler,
    text,
    hot: (name) => {
      const values$ = new Subject<unknown>()
      hots.push(() => play(name, values$))
      return given(name, () => values$)
    },
    cold: (name) =>
      given(name, () =>
        defer(() => {
          const values$ = new Subject<unknown>()
          play(name, values$)
          return values$
        }),
      ),
  })
  const [{ fromMs, untilMs } = { fromMs: 0, untilMs: lengthMs }, again] = spansOf(text('lives') ?? '^', columnMs)
  if (again !== undefined) throw new Error('lives: the streams are subscribed to once, so write one ^')
  for (const [name, result$] of Object.entries(results$))
    subscribeFor(promises.watch(name, result$), { fromMs, untilMs: Math.min(untilMs, lengthMs) }, scheduler, observerOf(watch(name)))
  for (const begin of hots) begin() // After the subscriptions, as in RxJS.
  return () => {
    const unknown = rows.find(({ name }) => !read.has(name) && !results.has(name) && !valueRow.test(name))
    if (unknown !== undefined) throw new Error(`there is no stream ${unknown.name}: there are ${[...results.keys()].join(', ')}`)
    return results
  }
}

/** Emits what a sign of a given row stands for. */
export const emitSign = (to: Subject<unknown>, sign: string, values: Readonly<Record<string, unknown>>): void => {
  if (sign === '|') to.complete()
  else if (sign === '#') to.error(new Error('#'))
  else to.next(Object.hasOwn(values, sign) ? values[sign] : sign)
}

/** Records when a stream is subscribed to, and when that ends. */
const subscriptionsOf = (source: () => Observable<unknown>, record: (sign: string) => void): Observable<unknown> =>
  new Observable((subscriber) => {
    record('^')
    subscriber.add(() => record('!'))
    return source().subscribe(subscriber)
  })

const observerOf = (record: (marble: Marble) => void): Observer<unknown> => ({
  next: (value) => record(marbleOf(value)),
  error: (error: unknown) => record({ error }),
  complete: () => record('|'),
})

const subscribeFor = (
  result$: Observable<unknown>,
  { fromMs, untilMs }: Span,
  scheduler: SchedulerLike,
  observer: Observer<unknown>,
): void => {
  const lifetime = new Subscription()
  scheduler.schedule(() => lifetime.add(result$.subscribe(observer)), fromMs)
  scheduler.schedule(() => lifetime.unsubscribe(), untilMs)
}
