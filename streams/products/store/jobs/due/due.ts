import {
  auditTime,
  type BehaviorSubject,
  distinctUntilChanged,
  EMPTY,
  map,
  merge,
  mergeMap,
  type Observable,
  repeat,
  Subject,
  switchMap,
  tap,
  timer,
} from 'rxjs'
import type { Patch } from 'immer'
import { doubled } from '../../../../../src/doubled.js'
import { partAt as fieldOf } from '../../../../../src/records.js'
import { type Contents, headOfEntry } from '../../../../../src/values/rows/contents.js'
import { type Lines, noLines } from '../../../../../src/values/rows/lines.js'
import { keyOfHead } from '../../../../../src/values/rows/order.js'
import type { HostSignal } from '../../../../base/abort.js'
import { wallNowOf } from '../../../../base/time/clock.js'
import { partAt, type State } from '../../../../../src/values/state.js'
import { type AnyTable, internals, isTable } from '../../../../../src/values/tableInternals.js'
import type { ReplicaChange } from '../../../../../src/products/store/log/replica.js'
import { sharedChangesBetween, type TableChanges } from '../../../../../src/products/store/table/changes.js'
import type { LeaderWork } from '../../../../server/life/leaderWork.js'
import type { Command } from '../../define/slice.js'
import type { DispatchEnding } from '../../dispatch/dispatch.js'
import type { ClockCheck } from '../../lead/clockCheck.js'
import type { RunLog } from '../log.js'
import type { MarkRun } from '../runMarkers.js'
import type { Runs } from '../runs.js'
import { maxWaitMs } from '../schedule.js'
import type { Holder } from '../singleton.js'
import { attempt, type AttemptContext, type AttemptFailure } from './attempt.js'
import type { DueEvent, DueTime, ResolvedDue } from './options.js'
import { DueQueue, hasTime, type Now, timeOf } from './queue.js'
import { isInSeconds, objectIn, oddNumberIn } from './oddTimes.js'
import { Suspects } from './suspects.js'

export interface DueContext extends Pick<AttemptContext, 'scheduler' | 'asyncContext'> {
  readonly dispatch: (command: Command) => Observable<DispatchEnding>
  readonly term: number
  readonly store$: Observable<unknown> &
    Pick<BehaviorSubject<{ readonly state: State; readonly changes: ReadonlyArray<ReplicaChange> }>, 'value'>
  readonly holder: () => Holder
  readonly runs: Runs
  readonly leaderWork: Pick<LeaderWork, 'isLeaving' | 'isLeaving$'>
  readonly log: RunLog
  readonly mark: MarkRun
  readonly clock: Pick<ClockCheck, 'usable$'>
  /** Gets a search for a time that cannot be meant. */
  readonly onOddTime: (find: () => string | null) => void
  /** Gets `CutOff`, which comes when the stream is unsubscribed. */
  readonly onCutOff: (event: DueEvent) => void
}

/** What the next attempt must know. */
interface Retry {
  readonly attempt: number
  readonly unsent?: AttemptFailure['unsent'] | undefined
}

/**
 * A holder runs the work of the rows that are due. It has one timer, for the first entry of its queue.
 *
 *   times    --a-b---------
 *   starts   --a-b---a-----     the first run of a fails
 *   ends     -----f-d---d--     f: Failed, d: Done
 */
export const dueRuns = (name: string, options: ResolvedDue, context: DueContext): Observable<DueEvent> => {
  const { concurrency } = options
  const { store$, leaderWork, clock, scheduler } = context
  const queue = new DueQueue<Retry>()
  const ended$ = new Subject<void>()
  const wallNow = wallNowOf(scheduler)
  const suspects = new Suspects(context.log, context.mark, options, wallNow)
  const now = (): Now => ({ wall: wallNow(), steady: scheduler.now() })
  const hasRoom = (): boolean => queue.runs < concurrency && !leaderWork.isLeaving
  const follow = createQueueSync(queue, options, context)

  /** Work may fail at once, and leave room for ever. So one turn starts a limited number. */
  function* startable(): Generator<string, void> {
    for (let started = 0; started < concurrency && hasRoom(); started++) {
      const entry = queue.take(now())
      if (entry === null) return
      yield entry
    }
  }

  const nextTime = (): Observable<unknown> => {
    const ms = hasRoom() ? queue.waitMs(now()) : Infinity
    return ms === Infinity ? EMPTY : timer(Math.min(Math.ceil(ms), maxWaitMs), scheduler)
  }

  const end: RunContext['end'] = (entry, retry) => {
    queue.end(entry)
    if (retry !== undefined) queue.retry(entry, scheduler.now() + retry.inMs, retry.note)
    ended$.next()
  }

  const event$ = merge(store$.pipe(map(follow), distinctUntilChanged()), ended$, leaderWork.isLeaving$).pipe(
    auditTime(0, scheduler),
    switchMap(() => clock.usable$.pipe(mergeMap(startable), repeat({ delay: nextTime }))),
    mergeMap((entry) => run(entry, dueTimeOf(name, entry), options, { ...context, queue, suspects, follow, end })),
  )
  return suspects.holding(leaderWork.isLeaving$, event$)
}

interface RunContext extends DueContext {
  readonly queue: DueQueue<Retry>
  readonly suspects: Suspects
  readonly follow: () => unknown
  readonly end: (entry: string, retry?: { readonly inMs: number; readonly note: Retry }) => void
}

/** A row that must run alone looks again after this time. */
const turnMs = 50

/** One run of an entry that the queue has given, or its pause. Emits its end. */
const run = (entry: string, time: DueTime, options: ResolvedDue, context: RunContext): Observable<DueEvent> => {
  const { retryMs, timeoutMs, path } = options
  const { store$, queue, suspects, holder, runs, scheduler, asyncContext, onCutOff, end } = context
  const lostRuns = suspects.lostRuns(entry)
  const note = queue.noteOf(entry) ?? { attempt: 1 + lostRuns }
  const { attempt: count, unsent } = note
  const pause$ = queue.noteOf(entry) === undefined ? suspects.pause(entry) : null
  if (pause$ !== null) {
    return pause$.pipe(
      tap((inMs) => end(entry, { inMs, note })),
      map((forMs) => ({ _tag: 'Paused', ...time, lostRuns, forMs })),
    )
  }
  if (suspects.mustWait(entry)) {
    end(entry, { inMs: turnMs, note })
    return EMPTY
  }

  let hasDropped = false
  const isDue = (): boolean => (context.follow(), queue.has(entry) && !queue.isRemade(entry))
  const drops = (): boolean => (hasDropped ||= !isDue() && queue.isRemade(entry))
  const work = (signal: HostSignal): unknown => {
    if (!isDue()) return undefined // The row has changed while its run was noted.
    if (!hasTime(entry)) throw new TypeError(`${options.at} must be milliseconds since 1970, or null.`)
    if (isInSeconds(time.at, wallNowOf(scheduler)())) throw inSeconds(options.at, time.at)
    const row = (partAt(store$.value.state, path) as AnyTable)[internals].rowAt(time.id)
    return unsent ?? options.work({ ...holder(), ...time, row, signal, attempt: count })
  }
  const endOf = (failure: AttemptFailure | null): DueEvent => {
    const isStillDue = isDue()
    const retry = { inMs: doubled(count, retryMs), note: { attempt: count + 1, unsent: failure?.unsent } }
    end(entry, failure !== null && isStillDue ? retry : undefined)
    if (failure !== null) return { _tag: 'Failed', ...time, error: failure.error, attempt: count }
    if (time.at > wallNowOf(scheduler)()) queue.putBack(entry) // The clock was set back, so it may be early.
    if (hasDropped) return { _tag: 'Remade', ...time }
    return { _tag: isStillDue ? 'StillDue' : 'Done', ...time }
  }
  const attempt$ = attempt(work, { dispatch: dispatchFor(time, options, context), isDue, drops, timeoutMs, scheduler, asyncContext })
  return (unsent === undefined ? suspects.watching(entry, count, attempt$) : attempt$).pipe(
    map(endOf),
    runs.counted(() => onCutOff({ _tag: 'CutOff', ...time })),
  )
}

const inSeconds = (field: string, at: number): RangeError =>
  new RangeError(`${field} is ${at}, which is before 1973. Is it in seconds? Write milliseconds since 1970, or 0 for now.`)

/** Makes the function that gives the queue the present state. It returns a value that changes with the queue's work. */
const createQueueSync = (queue: DueQueue<Retry>, options: ResolvedDue, { store$, scheduler, onOddTime }: DueContext): (() => unknown) => {
  const definition = { name: options.at, fields: [options.field] }
  let last: Contents | undefined
  let turn: object = {}
  return () => {
    const { state, changes } = store$.value
    const table = partAt(state, options.path)
    const before = last
    const after = isTable(table) ? table[internals].contents : undefined
    if (before?.rows === after?.rows) return turn
    last = after
    const index = indexIn(state, options)
    if (queue.follow(index)) {
      turn = index
      onOddTime(() => oddNumberIn(index, wallNowOf(scheduler)()))
    }
    const changed = (): TableChanges | null => (before && after ? sharedChangesBetween(before, after) : null)
    onOddTime(() => objectIn(changed(), options.field))
    const taken = changes.length > 1 ? (changed()?.linesIn(definition) ?? []).filter((entry) => queue.isTaken(entry)) : []
    for (const entry of removedBy(changes, taken, options)) {
      queue.renew(entry)
      turn = {}
    }
    return turn
  }
}

/** Lets the millisecond `at` pass. So a reducer that sets the time of the row to `now` gives it another time. */
const dispatchFor = ({ id, at }: DueTime, { path, field }: ResolvedDue, context: DueContext): AttemptContext['dispatch'] => {
  const { dispatch, runs, term, scheduler } = context
  const holds = (state: State): boolean => {
    const table = partAt(state, path)
    return isTable(table) && [fieldOf(table[internals].rowAt(id), field)].flat().includes(at)
  }
  // Once a command of this run has moved the time, the later ones follow in any case.
  let left: State | undefined
  const precondition = { holds, after: (state: State) => (left = state) }
  // The runs may share one command, so a copy is bound. `dispatch` refuses what is not an object.
  const bound = (command: Command): Command => (typeof command === 'object' ? runs.bind({ ...command }, { term, precondition }) : command)
  const send: AttemptContext['dispatch'] = (command, ifDue) =>
    ifDue && (left === undefined || holds(left)) ? dispatch(bound(command)) : dispatch(command)
  return (...args) => (Math.floor(wallNowOf(scheduler)()) > at ? send(...args) : timer(1, scheduler).pipe(mergeMap(() => send(...args))))
}

/** The entries of a job's index. The state of an older version may lack the table. */
export const indexIn = (state: State, { path, at }: Pick<ResolvedDue, 'path' | 'at'>): Lines => {
  const table = partAt(state, path)
  return (isTable(table) ? table[internals].indexed(at).indexes.find(({ name }) => name === at)?.entries : null) ?? noLines
}

const dueTimeOf = (name: string, entry: string): DueTime => {
  const id = keyOfHead(headOfEntry(entry))
  const at = timeOf(entry)
  return { id, at, key: `${inAscii(name)}:${inAscii(id)}:${at}` }
}

/** A key often goes into a header of HTTP. `encodeURIComponent` would throw at half of a surrogate pair. */
const inAscii = (text: string): string => text.replace(/[^\w.-]/g, (unit) => `~${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)

/**
 * The index entries that one of these commands has removed. A later command may have recreated the row with the same
 * due time, and the index alone would not show that.
 */
const removedBy = (
  changes: ReadonlyArray<Pick<ReplicaChange, 'patches'>>,
  entries: ReadonlyArray<string>,
  { path, field: timeField }: Pick<ResolvedDue, 'path' | 'field'>,
): ReadonlyArray<string> => {
  if (entries.length === 0) return []
  const patches = changes.flatMap((change) => change.patches()).filter((patch) => path.every((key, i) => patch.path[i] === key))
  const takesTime = (entry: string, { op, path: whole, value }: Patch): boolean => {
    const [key, field, deeper] = whole.slice(path.length)
    if (key !== keyOfHead(headOfEntry(entry))) return false
    const lacksTime = (times: unknown): boolean => ![times].flat().includes(timeOf(entry))
    if (field !== undefined) return field === timeField && deeper === undefined && lacksTime(value)
    return op === 'remove' || (op === 'replace' && lacksTime(Reflect.get(Object(value) as object, timeField)))
  }
  return entries.filter((entry) => patches.some((patch) => takesTime(entry, patch)))
}
