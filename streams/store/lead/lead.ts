import {
  type BehaviorSubject,
  combineLatest,
  concatMap,
  defer,
  delay,
  distinctUntilChanged,
  EMPTY,
  expand,
  filter,
  finalize,
  from,
  ignoreElements,
  last,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  type SchedulerLike,
  Subject,
  switchMap,
  takeWhile,
  tap,
} from 'rxjs'
import { leads } from '../../../src/raft/state/server.js'
import type { Link, Request, Tip } from '../../../src/store/lead/inflight.js'
import { type Leader, type Noting, reducingRun } from '../../../src/store/lead/reduce.js'
import { type LeadEffect, type LeadEvent, leading, stepLead } from '../../../src/store/lead/step.js'
import { bytesOfEntry } from '../../../src/store/log/entry.js'
import type { NoteEntry } from '../../../src/store/log/attempts.js'
import type { Made, ReplicaState, StoreResult } from '../../../src/store/log/replica.js'
import { transitions } from '../../base/rx/transitions.js'
import { wallNowOf } from '../../base/time/clock.js'
import type { Raft } from '../../raft/server/raftServer.js'
import { inTimeSlices } from '../../raft/stateMachine/inTimeSlices.js'
import { byTime } from '../../raft/stateMachine/timeSlices.js'
import { type Executed, untilAnswered } from '../dispatch/executor.js'

/** The sinks of the leader's step. */
export interface LeadSinks {
  readonly applied$: Observable<Tip | null>
  readonly request$: Observable<Request>
  /** Emits once. */
  readonly reduce: (requests: ReadonlyArray<Request>, tip: Tip) => Observable<ReadonlyArray<Link>>
  /** Emits once, when the entry is applied: true if it failed its guard. */
  readonly propose: (link: Link) => Observable<boolean>
  readonly windowBytes: number
}

/**
 * Runs `stepLead` for one term. Emits nothing.
 *
 *   requests  -a-b-------
 *   reduce    -a-b--a-b--
 *   entries   --A-B--A-B-     A is stale, so both are made again
 *   ended     -----!----AB
 */
export const lead = ({ applied$, request$, reduce, propose, windowBytes }: LeadSinks): Observable<never> =>
  defer(() => {
    const effect$ = new Subject<LeadEffect>()
    const reduced$ = effect$.pipe(
      filter((effect) => effect._tag !== 'Propose'),
      switchMap((effect) =>
        effect._tag === 'Cancel'
          ? EMPTY
          : reduce(effect.requests, effect.tip).pipe(
              map((links): LeadEvent => ({ _tag: 'Reduced', links, rest: effect.requests.slice(links.length) })),
            ),
      ),
    )
    const ended$ = effect$.pipe(
      filter((effect) => effect._tag === 'Propose'),
      mergeMap(({ link }) => propose(link).pipe(map((isStale): LeadEvent => ({ _tag: 'Ended', link, isStale })))),
    )
    const requested$ = request$.pipe(map((request): LeadEvent => ({ _tag: 'Requested', request })))
    const moved$ = applied$.pipe(map((applied): LeadEvent => ({ _tag: 'Applied', applied })))
    return merge(reduced$, ended$, requested$, moved$).pipe(
      transitions(stepLead, leading(windowBytes)),
      tap(([, effects]) => effects.forEach((effect) => effect$.next(effect))),
      ignoreElements(),
    )
  })

export interface LeadingOptions extends Pick<Leader, 'reducing' | 'commandMigrations' | 'reduce' | 'isSlow' | 'maxCommandBytes'> {
  readonly raft: Pick<Raft<Uint8Array, StoreResult>, 'id' | 'state$' | 'propose'>
  readonly store$: BehaviorSubject<ReplicaState>
  /** True while the replica is fit to be reduced on: see `LeadEvent`. Replays the last. */
  readonly mayReduce$: Observable<boolean>
  readonly request$: Observable<Request>
  /** Has the work behind each entry in flight, by its id. The state machine takes it from there. */
  readonly madeHere: Map<string, Made>
  readonly maxUncommittedBytes: number
  readonly scheduler: SchedulerLike
}

/** The followers learn that a note is committed from the next message, which must leave before a reducer blocks. */
const noticeMs = 5

/** Reduces the batches of all servers, whenever this one leads. Emits nothing. */
export const reducingAsLeader = (options: LeadingOptions): Observable<never> => {
  const { raft, store$, mayReduce$, request$, madeHere, scheduler } = options
  const windowBytes = Math.min(4 << 20, options.maxUncommittedBytes / 4)
  const wallNow = wallNowOf(scheduler)
  const logged = (entry: Uint8Array): Observable<Executed> => untilAnswered(() => raft.propose(entry), scheduler)
  const applied$ = combineLatest([mayReduce$, store$]).pipe(map(([mayReduce]) => (mayReduce ? store$.value : null)))
  // Parts are paced by their commits. All at once would be refused at `maxUncommittedBytes`.
  const propose = ({ id, entries, made }: Link): Observable<boolean> => {
    if (made !== null) madeHere.set(id, made)
    return from(entries).pipe(
      concatMap(logged),
      map(({ result }) => result._tag === 'Stale'),
      takeWhile((isStale) => !isStale, true),
      last(),
      finalize(() => madeHere.delete(id)),
    )
  }
  const noted = (note: NoteEntry): Observable<unknown> => logged(bytesOfEntry(note)).pipe(delay(noticeMs, scheduler))
  let count = 0
  const leadIn = (term: number): Observable<never> => {
    const now = (): number => Math.floor(wallNow())
    const leader: Leader = { ...options, id: raft.id, term, replica: () => store$.value, now, nextNumber: () => ++count, windowBytes }
    const reduce: LeadSinks['reduce'] = (requests, tip) => defer(() => withNotes(reducingRun(leader, requests, tip), noted, scheduler))
    return lead({ applied$, request$, reduce, propose, windowBytes })
  }
  return raft.state$.pipe(
    map((server) => (leads(server) ? server.currentTerm : null)),
    distinctUntilChanged(),
    switchMap((term) => (term === null ? EMPTY : leadIn(term))),
  )
}

/** Does the work in time slices, and waits for each note that it yields. */
const withNotes = <T>(work: Noting<T>, noted: (note: NoteEntry) => Observable<unknown>, scheduler: SchedulerLike): Observable<T> => {
  const untilNote: Iterator<unknown, IteratorResult<NoteEntry | undefined, T>> = {
    next: () => {
      const step = work.next()
      return step.done === true || step.value !== undefined ? { done: true, value: step } : step
    },
  }
  const step$ = inTimeSlices(scheduler, () => byTime(scheduler, untilNote))
  return step$.pipe(
    expand((step) => (step.done === true ? EMPTY : noted(step.value!).pipe(concatMap(() => step$)))),
    mergeMap((step) => (step.done === true ? of(step.value) : EMPTY)),
  )
}
