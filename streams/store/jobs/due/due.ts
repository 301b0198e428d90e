import {
  auditTime,
  type BehaviorSubject,
  defer,
  distinctUntilChanged,
  EMPTY,
  map,
  merge,
  mergeMap,
  type Observable,
  repeat,
  Subject,
  switchMap,
  timer,
} from 'rxjs'
import { headOfEntry } from '../../../../src/store/rows/contents.js'
import { type Lines, noLines } from '../../../../src/store/rows/lines.js'
import { keyOfHead } from '../../../../src/store/rows/order.js'
import { wallNowOf } from '../../../base/time/clock.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import { type AnyTable, inside, isTable, partAt } from '../../../../src/store/table/inside.js'
import type { Runs } from '../runs.js'
import { maxWaitMs } from '../schedule.js'
import type { Holder, HostSignal } from '../singleton.js'
import { attempt, type AttemptParts, type Failure } from './attempt.js'
import type { DueEvent, DueTime, TunedDue } from './options.js'
import { DueQueue, hasTime, type Now, timeOf } from './queue.js'

export interface DueParts extends Pick<AttemptParts, 'dispatch' | 'scheduler'> {
  readonly store$: Observable<unknown> & Pick<BehaviorSubject<{ readonly state: State }>, 'value'>
  readonly holder: () => Required<Holder>
  readonly runs: Runs
  /** Gets `CutOff`, which comes when the stream is unsubscribed. */
  readonly onCutOff: (event: DueEvent) => void
}

/** What the next attempt must know. */
interface Retry {
  readonly attempt: number
  readonly unsent?: Failure['unsent'] | undefined
}

/**
 * A holder runs the work of the rows that are due. It has one timer, for the first entry of its queue.
 *
 *   times    --a-b---------
 *   starts   --a-b---a-----     the first run of a fails
 *   ends     -----f-d---d--     f: Failed, d: Done
 */
export const dueRuns = (name: string, options: TunedDue, parts: DueParts): Observable<DueEvent> => {
  const { concurrency, retryMs, timeoutMs, path } = options
  const { store$, holder, runs, scheduler, onCutOff } = parts
  const queue = new DueQueue<Retry>()
  const ended$ = new Subject<void>()
  const wallNow = wallNowOf(scheduler)
  const now = (): Now => ({ wall: wallNow(), steady: scheduler.now() })
  const index = (): Lines => indexIn(store$.value.state, options)
  const hasRoom = (): boolean => queue.runs < concurrency && !runs.isDraining

  /** Work may fail at once, and leave room for ever. So one turn starts a limited number. */
  function* startable(): Generator<string, void> {
    queue.follow(index()) // Also without room, or the changes would add up to more than the queue can follow.
    for (let started = 0; started < concurrency && hasRoom(); started++) {
      const entry = queue.take(now())
      if (entry === null) return
      yield entry
      queue.follow(index())
    }
  }

  const nextTime = (): Observable<unknown> => {
    const ms = hasRoom() ? queue.waitMs(now()) : Infinity
    return ms === Infinity ? EMPTY : timer(Math.min(Math.ceil(ms), maxWaitMs), scheduler)
  }

  const run = (entry: string): Observable<DueEvent> => {
    const time = dueTimeOf(name, entry)
    const { attempt: count, unsent } = queue.noteOf(entry) ?? { attempt: 1 }
    const isDue = (): boolean => {
      queue.follow(index())
      return queue.has(entry)
    }
    const work = (signal: HostSignal): unknown => {
      if (!hasTime(entry)) throw new TypeError(`${options.at} must be milliseconds since 1970, or null.`)
      const row = (partAt(store$.value.state, path) as AnyTable)[inside].rowAt(time.id)
      return unsent ?? options.work({ ...holder(), ...time, row, signal, attempt: count })
    }
    const end = (failure: Failure | null): DueEvent => {
      const isStillDue = isDue()
      queue.end(entry)
      ended$.next()
      if (failure !== null) {
        const pauseMs = Math.min(retryMs.min * 2 ** (count - 1), retryMs.max)
        queue.retry(entry, scheduler.now() + pauseMs, { attempt: count + 1, unsent: failure.unsent })
        return { _tag: 'Failed', ...time, error: failure.error, attempt: count }
      }
      if (time.at > wallNow()) queue.putBack(entry) // The clock was set back, so its reducer may have found it early.
      return { _tag: isStillDue ? 'StillDue' : 'Done', ...time }
    }
    return attempt(work, { dispatch: dispatchAfter(time.at, parts), isDue, timeoutMs, scheduler }).pipe(
      map(end),
      runs.counted(() => onCutOff({ _tag: 'CutOff', ...time })),
    )
  }

  return merge(store$.pipe(map(index), distinctUntilChanged()), ended$, runs.isDraining$).pipe(
    auditTime(0, scheduler),
    switchMap(() => defer(startable).pipe(repeat({ delay: nextTime }))),
    mergeMap(run),
  )
}

/** Lets the millisecond `at` pass. So a reducer that sets the time of the row to `now` gives it another time. */
const dispatchAfter =
  (at: number, { dispatch, scheduler }: DueParts): DueParts['dispatch'] =>
  (command) =>
    Math.floor(wallNowOf(scheduler)()) > at ? dispatch(command) : timer(1, scheduler).pipe(mergeMap(() => dispatch(command)))

/** The entries of a job's index. The state of an older version may lack the table. */
export const indexIn = (state: State, { path, at }: Pick<TunedDue, 'path' | 'at'>): Lines => {
  const table = partAt(state, path)
  return (isTable(table) ? table[inside].indexed(at).indexes.find(({ name }) => name === at)?.entries : null) ?? noLines
}

const dueTimeOf = (name: string, entry: string): DueTime => {
  const [id, at] = [keyOfHead(headOfEntry(entry)), timeOf(entry)]
  return { id, at, key: `${inAscii(name)}:${inAscii(id)}:${at}` }
}

/** A key often goes into a header of HTTP. `encodeURIComponent` would throw at half of a surrogate pair. */
const inAscii = (text: string): string => text.replace(/[^\w.-]/g, (unit) => `~${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
