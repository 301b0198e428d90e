import {
  type BehaviorSubject,
  combineLatest,
  concatMap,
  defer,
  delay,
  EMPTY,
  filter,
  finalize,
  first,
  from,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  scan,
  type SchedulerLike,
  startWith,
  switchMap,
  tap,
  withLatestFrom,
} from 'rxjs'
import { leads, type Server } from '../../../../src/raft/state/server.js'
import type { AppliedState, InflightEntry, ReceivedBatch, SpeculativeState } from '../../../../src/products/store/lead/inflight.js'
import { type LeaderContext, type MarkedWork, reduceBatches } from '../../../../src/products/store/lead/reduce.js'
import { initialLeadState, type LeadEffect, type LeadEvent, stepLead } from '../../../../src/products/store/lead/step.js'
import { encodeEntry } from '../../../../src/products/store/log/entry.js'
import { commitNoticeMs, type MarkerEntry, resumeAttempts } from '../../../../src/products/store/log/attempts.js'
import type { ReducedBatch, ReplicaState, StoreResult } from '../../../../src/products/store/log/replica.js'
import { changesOf, Hot } from '../../../base/rx/hotInternals.js'
import { transitions } from '../../../base/rx/transitions.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { plainSteps } from '../../../loop/throughImmer.js'
import { majorChangesOf, type ServerStates } from '../../../server/life/majorChanges.js'
import type { Raft } from '../../../server/contract/raftServer.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import { type ExecutionResult, proposeUntilApplied } from '../dispatch/executor.js'
import type { ClockCheck } from './clockCheck.js'
import { timeoutsOf } from '../../../../src/raft/lag.js'
import type { Inspection } from '../../../loop/run.js'
import type { KeysInTerm } from './keys.js'

/** The inputs of `stepLead`, and the functions that run its effects. */
export interface LeadSinks {
  readonly applied$: Observable<AppliedState | null>
  readonly request$: Observable<ReceivedBatch>
  /** Emits when the run in progress must be cancelled. */
  readonly halted$: Observable<unknown>
  /** Emits once. */
  readonly reduce: (requests: ReadonlyArray<ReceivedBatch>, base: SpeculativeState) => Observable<ReadonlyArray<InflightEntry>>
  /** Emits once, when the entry is applied: true if it was stale. */
  readonly propose: (entry: InflightEntry) => Observable<boolean>
  readonly maxInflightBytes: number
}

/**
 * Runs `stepLead` for one term. Emits nothing.
 *
 *   requests  -a-b-------
 *   reduce    -a-b--a-b--
 *   entries   --A-B--A-B-     A is stale, so both are made again
 *   ended     -----!----AB
 */
export const lead = ({ applied$, request$, halted$, reduce, propose, maxInflightBytes }: LeadSinks): Observable<never> =>
  defer(() => {
    const effect$ = new Hot<LeadEffect>()
    const reduced$ = effect$.pipe(
      filter((effect) => effect._tag !== 'Propose'),
      switchMap((effect) =>
        effect._tag === 'Cancel'
          ? EMPTY
          : reduce(effect.requests, effect.base).pipe(
              map((entries): LeadEvent => ({ _tag: 'Reduced', entries, rest: effect.requests.slice(entries.length) })),
            ),
      ),
    )
    const ended$ = effect$.pipe(
      filter((effect) => effect._tag === 'Propose'),
      mergeMap(({ entry }) => propose(entry).pipe(map((isStale): LeadEvent => ({ _tag: 'Ended', entry, isStale })))),
    )
    const requested$ = request$.pipe(map((request): LeadEvent => ({ _tag: 'Requested', request })))
    const replicaChanged$ = applied$.pipe(map((applied): LeadEvent => ({ _tag: 'Applied', applied })))
    const halt$ = halted$.pipe(map((): LeadEvent => ({ _tag: 'Halted' })))
    return merge(reduced$, ended$, requested$, replicaChanged$, halt$).pipe(
      transitions(stepLead, initialLeadState(maxInflightBytes)),
      tap(([, effects]) => effects.forEach((effect) => effect$.next(effect))),
      ignoreElements(),
    )
  })

export interface LeaderOptions extends Pick<LeaderContext, 'rootReducer' | 'commandMigrations' | 'reduce' | 'isSlow' | 'maxCommandBytes'> {
  readonly raft: Pick<Raft<Uint8Array, StoreResult>, 'id' | 'inspect$' | 'propose'>
  readonly state$: ServerStates
  readonly store$: BehaviorSubject<ReplicaState>
  /** True while reducers may run on the state of the replica: see `Applied` in `LeadEvent`. Replays the last. */
  readonly mayReduce$: Observable<boolean>
  /** False while a condition of this replica forbids even the rest of a run that has begun. */
  readonly reduces$: Observable<boolean>
  readonly request$: Observable<ReceivedBatch>
  /**
   * The results of the entries in flight, by their ids. The state machine reuses them. It is not a `Map`, because V8
   * keeps the deleted values of a busy one until a full collection, and each value holds a state.
   */
  readonly reducedHere: Record<string, ReducedBatch>
  readonly clock: ClockCheck
  readonly keysIn: (term: number) => KeysInTerm
  readonly maxUncommittedBytes: number
  readonly scheduler: SchedulerLike
}

/** Reduces the batches of all servers, whenever this one leads. Emits nothing. */
export const reduceWhileLeading = (options: LeaderOptions): Observable<never> => {
  const { raft, state$, store$, mayReduce$, request$, reducedHere, clock, scheduler } = options
  const maxInflightBytes = Math.min(4 << 20, options.maxUncommittedBytes / 4)
  const wallNow = wallNowOf(scheduler)
  const commit = (entry: Uint8Array): Observable<ExecutionResult> => proposeUntilApplied(() => raft.propose(entry), scheduler)
  const commitChunk = (chunk: Uint8Array): Observable<boolean> => commit(chunk).pipe(map(({ result }) => result._tag === 'Stale'))
  const applied$ = combineLatest([mayReduce$, store$]).pipe(map(([mayReduce]) => (mayReduce ? store$.value : null)))
  const halted$ = options.reduces$.pipe(filter((reduces) => !reduces))
  // Parts are paced by their commits. All at once would be refused at `maxUncommittedBytes`.
  const propose = ({ id, chunks, reduced }: InflightEntry): Observable<boolean> => {
    if (reduced !== null) reducedHere[id] = reduced
    const isStale$ = chunks.length === 1 ? commitChunk(chunks[0]!) : from(chunks).pipe(concatMap(commitChunk), first(Boolean, false))
    return isStale$.pipe(finalize(() => Reflect.deleteProperty(reducedHere, id)))
  }
  let count = 0
  const leadIn = (term: number, handedOver: ReadonlyArray<number>): Observable<never> => {
    const commitMarker = (marker: MarkerEntry): Observable<unknown> =>
      commit(encodeEntry(resumeAttempts(marker, store$.value.attemptMarkers, handedOver))).pipe(delay(commitNoticeMs, scheduler))
    const { admit, time$ } = options.keysIn(term)
    const leader: LeaderContext = {
      ...options,
      id: raft.id,
      term,
      replica: () => store$.value,
      now: () => (clock.isUsable() ? Math.floor(wallNow()) : null),
      admit,
      nextNumber: () => ++count,
      maxInflightBytes,
      maySplit: true,
    }
    const reduce: LeadSinks['reduce'] = (requests, base) => {
      const work = committingMarkers(reduceBatches(leader, requests, base), commitMarker)
      const entries$ = inTimeSlices(scheduler, () => byTime(scheduler, work))
      return clock.isUsable() ? entries$ : clock.usable$.pipe(concatMap(() => entries$))
    }
    return merge(lead({ applied$, request$, halted$, reduce, propose, maxInflightBytes }), time$)
  }
  return majorChangesOf(state$).pipe(
    changesOf((server) => (leads(server) ? server.currentTerm : null)),
    withLatestFrom(handedOverTerms(plainSteps(raft.inspect$), scheduler)),
    switchMap(([term, handedOver]) => (term === null ? EMPTY : leadIn(term, handedOver))),
  )
}

/** The same work, which waits for the commit of each attempt marker that it yields. */
const committingMarkers = <T>(work: MarkedWork<T>, commitMarker: (marker: MarkerEntry) => Observable<unknown>): Iterator<unknown, T> => ({
  next: () => {
    const step = work.next()
    return step.done === true || step.value === undefined ? step : { value: commitMarker(step.value) }
  },
})

/** An older term counts as one whose leader was lost. So does one from before the start of this server. */
const maxTerms = 16

/** The last terms whose leaders have stepped down in good health, as far as this server has seen. Emits at once. */
const handedOverTerms = (step$: Observable<Inspection>, scheduler: SchedulerLike): Observable<ReadonlyArray<number>> =>
  step$.pipe(
    filter(({ before, after }) => after.currentTerm > before.currentTerm && isLeaderHealthy(before, scheduler.now())),
    scan((terms: ReadonlyArray<number>, { before: { currentTerm } }) => [...terms, currentTerm].slice(-maxTerms), []),
    startWith([]),
  )

/** Only the successor is told of a hand-over. The others see that a term ends while they still hear its leader. */
const isLeaderHealthy = ({ role, counters: { heardLeaderAt, leaderEndedAt }, ...server }: Server, now: number): boolean =>
  role._tag === 'Leader'
    ? role.transfer?.told === true
    : leaderEndedAt === null && now - (heardLeaderAt ?? -Infinity) < timeoutsOf(server).min
