import {
  BehaviorSubject,
  combineLatest,
  concatMap,
  distinctUntilChanged,
  filter,
  ignoreElements,
  map,
  merge,
  type Observable,
  ReplaySubject,
  type SchedulerLike,
  shareReplay,
  skip,
  take,
  tap,
} from 'rxjs'
import type { KeyOptions } from '../../../src/idempotency/limits.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import { awaitsExtension, type LeaderConfig } from '../../../src/products/store/lead/duties.js'
import { isWritable, supports } from '../../../src/values/formats.js'
import type { ReducedBatch, ReplicaState, StoreResult } from '../../../src/products/store/log/replica.js'
import { isPaused } from '../../../src/products/store/versions/rollout.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import { ElectionWaiting } from '../../server/life/electionWaiting.js'
import { majorChangesOf, type ServerStates } from '../../server/life/majorChanges.js'
import { defaultTuning, type Tuning } from '../../server/options/options.js'
import type { Raft } from '../../server/contract/raftServer.js'
import { findUnfilledTypes } from '../../../src/products/store/reduce/defaults.js'
import { createExecutor, type Execute } from './dispatch/executor.js'
import { createSubmitter, type Route, type SubmitOptions } from './dispatch/submit.js'
import { formerFormatWarnings } from './log/formerFormat.js'
import { compactAfterSweeps, type StoreMachine } from './log/machine.js'
import type { TimedReducer } from './log/warnings.js'
import { createBatchChannel } from './lead/channel.js'
import { ClockCheck } from './lead/clockCheck.js'
import { wrongClockWarnings } from './lead/wrongClock.js'
import { keysOfLeader } from './lead/keys.js'
import { reduceWhileLeading } from './lead/lead.js'
import { proposeSweeps } from './lead/sweeping.js'
import { electionGraces } from './lead/electionGrace.js'
import { dutyTriggers, ownFieldWarnings, performDuties } from './lead/upkeep.js'
import type { Protocol } from '../../loop/router.js'
import { majorStoreChanges } from './log/majorChanges.js'

type StoreRaft = Raft<Uint8Array, StoreResult>

export interface WriteOptions extends LeaderConfig, Partial<Pick<Tuning, 'electionTimeoutMs' | 'maxUncommittedBytes'>> {
  readonly state$: ServerStates
  readonly machine: Pick<StoreMachine, 'store$' | 'result$' | 'isRestoring' | 'write'>
  readonly reducedHere: Record<string, ReducedBatch>
  /** False while a condition of this replica forbids reducers. Emits at once. */
  readonly reduces$: Observable<boolean>
  readonly timed: TimedReducer
  readonly sessionTtlMs: number
  readonly forgetAfterMs: number
  readonly idempotencyKeys: KeyOptions
  readonly scheduler: SchedulerLike
  readonly onTrouble: (warning: string) => void
}

/** Wires up a server's writes: it sends batches to the leader, and while it leads, it reduces and proposes them. */
export interface WritePath {
  /** The Raft server is made from these two, and then given to the functions below. */
  readonly protocols: ReadonlyArray<Protocol>
  readonly electionWaiting: ElectionWaiting
  readonly executorOf: (raft: StoreRaft) => Execute
  readonly clock: ClockCheck
  /** The round trip of the network if it is long, and a leader takes batches that are sent ahead. Otherwise 0. */
  readonly longRoundTripMs: () => number
  /** Subscribe to it before anything is executed. Emits warnings. */
  readonly run: (raft: StoreRaft) => Observable<string>
}

export const createWritePath = (options: WriteOptions): WritePath => {
  const { machine, scheduler, electionTimeoutMs = defaultTuning.electionTimeoutMs } = options
  const { maxUncommittedBytes = defaultTuning.maxUncommittedBytes } = options
  const { store$, result$, isRestoring } = machine
  const server = (): Server | null => options.state$.current
  const channel = createBatchChannel(server)
  const clock = new ClockCheck({ server, scheduler })
  const route$ = new BehaviorSubject<Route | null>(null)
  const restored$ = store$.pipe(
    skip(1),
    filter(({ changes }) => changes[0]?.term === null),
  )
  const raft$ = new ReplaySubject<StoreRaft>(1)
  const roundTrip$ = raft$.pipe(
    take(1),
    concatMap((raft) => raft.readIndex().progress$),
    filter(({ _tag }) => _tag === 'Read'),
  )
  const submit = createSubmitter({
    ...channel,
    unfilledIn: unfilledAt(options),
    route$,
    restored$,
    result$,
    roundTrip$,
    resendMs: electionTimeoutMs.max,
    scheduler,
  })
  const electionWaiting = new ElectionWaiting(server, scheduler)
  // This stream subscribes after `restored$`. Otherwise a batch that a snapshot releases would seem sent before it.
  majorStoreChanges(store$)
    .pipe(electionGraces())
    .subscribe((graces) => electionWaiting.grant(graces))

  const isReducible = (replica: ReplicaState): boolean => isWritable(replica) && !isPaused(replica) && !awaitsExtension(options, replica)

  const run = (raft: StoreRaft): Observable<string> => {
    raft$.next(raft)
    const major$ = majorChangesOf(options.state$)
    const isCurrent$ = combineLatest([major$, store$]).pipe(
      changesOf(([now]) => hasAppliedFormerTerms(now) && !isRestoring()),
      shareReplay({ bufferSize: 1, refCount: true }),
    )
    const mayReduce$ = combineLatest([isCurrent$, options.reduces$, dutyTriggers(store$)]).pipe(
      map(([isCurrent, reduces]) => isCurrent && reduces && isReducible(store$.value)),
    )
    const leader = { ...options, ...options.timed, raft, store$, clock }
    const keysIn = keysOfLeader({ ...leader, isCurrent$ })
    return merge(
      // The leader listens before its own dispatchers learn that it leads.
      reduceWhileLeading({ ...leader, mayReduce$, request$: channel.request$, keysIn, maxUncommittedBytes }),
      performDuties({ ...leader, isCurrent$ }),
      proposeSweeps({ ...leader, isCurrent$ }),
      compactAfterSweeps(raft, machine, options),
      formerFormatWarnings(store$, scheduler),
      ownFieldWarnings(options, store$, scheduler),
      wrongClockWarnings(raft, clock, scheduler),
      routes(major$, store$).pipe(
        tap((route) => route$.next(route)),
        ignoreElements(),
      ),
    )
  }
  return {
    clock,
    longRoundTripMs: () => (route$.value === null || !supports(store$.value, 'windows') ? 0 : clock.longRoundTripTo(route$.value.leader)),
    protocols: [clock.protocol, channel],
    electionWaiting,
    executorOf: (raft) => createExecutor({ propose: (entry) => raft.propose(entry), submit, scheduler }),
    run,
  }
}

/** This server's own schemas have given its commands all their defaults, and only an object can lack one. */
const unfilledAt =
  ({ state$, rootReducer }: WriteOptions): NonNullable<SubmitOptions['unfilledIn']> =>
  ({ commands }, leader) =>
    leader === state$.current?.id || !commands.some(({ payload }) => typeof payload === 'object')
      ? undefined
      : findUnfilledTypes(rootReducer, commands)

/** True if this server leads, and has applied all entries of former terms. Without a no-op it cannot know (§8). */
const hasAppliedFormerTerms = (server: Server): boolean =>
  leads(server) && (!server.settings.leaderNoop || server.log.termAt(server.lastApplied) === server.currentTerm)

/** A batch waits at its own server during a migration or a former format, so that it can still be withdrawn. */
const routes = (state$: Observable<Server>, store$: BehaviorSubject<ReplicaState>): Observable<Route | null> =>
  combineLatest([state$, majorStoreChanges(store$)]).pipe(
    map(([server, replica]) => {
      const leader = isPaused(replica) || !isWritable(replica) ? null : leaderOf(server)
      return leader === null ? null : { leader, term: server.currentTerm }
    }),
    distinctUntilChanged((a, b) => a?.leader === b?.leader && a?.term === b?.term),
  )
