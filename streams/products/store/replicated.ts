import { concatMap, first, map, type Observable, ReplaySubject } from 'rxjs'
import { given } from '../../../src/options/given.js'
import { type CallOrigin, callOrigin } from '../../base/calls/unreceived.js'
import { Hot } from '../../base/rx/hotInternals.js'
import { keyMetricsOf } from '../../server/machine/leaderKeys.js'
import { replicatedService } from '../service/replicatedService.js'
import type { Raft } from '../../server/createRaft.js'
import { Conditions } from '../../server/life/conditions.js'
import type { DataOwner } from '../../server/contract/foreignData.js'
import { LeaderWork } from '../../server/life/leaderWork.js'
import { ServerStates } from '../../server/life/majorChanges.js'
import { whenReplayed } from '../../server/life/replayed.js'
import type { KeyMetrics } from '../../server/metrics/metrics.js'
import type { MakeRaft } from '../../server/contract/wiring.js'
import { missingSlicesOf } from './internals.js'
import { Runs } from './jobs/runs.js'
import type { StoreWiring } from './wiring.js'
import { rankByClock, wrongClockCondition } from './lead/wrongClock.js'
import { formerFormatCondition } from './log/formerFormat.js'
import { createStoreMachine, type StoreMachine } from './log/machine.js'
import type { ResolvedStore } from './options.js'
import { refuseEarlyWrites } from '../../../src/products/store/versions/earlyWrites.js'
import { RootReducer } from '../../../src/products/store/reduce/rootReducer.js'
import { decodeEntry } from '../../../src/products/store/log/entry.js'
import { keyLimitsFor } from '../../../src/products/store/log/keys.js'
import type { ReducedBatch, StoreResult } from '../../../src/products/store/log/replica.js'
import { type StateChecks, stateChecks } from './log/stateChecks.js'
import { createTrialCache, type TrialCache } from './versions/trialCache.js'
import { defaultStateLimit, timeReducers } from './log/warnings.js'
import { createWritePath, type WriteOptions, type WritePath } from './writes.js'
import type { AppCode } from '../../../src/products/store/versions/migration.js'
import { loadPatches } from '../../base/immerPatches.js'

/** A Raft server with the state machine of a store, its write path, and its hash checks. */
export interface ReplicatedStore {
  readonly raft: Raft<Uint8Array, StoreResult>
  /** The states behind `raft.state$`, with their major changes. */
  readonly state$: ServerStates
  readonly code: AppCode
  readonly machine: StoreMachine
  readonly writes: WritePath
  readonly checks: StateChecks
  readonly trialCache: TrialCache
  readonly conditions: Conditions
  readonly runs: Runs
  readonly work: LeaderWork
  readonly origin: CallOrigin
  /** Emits once the state has all that this server knew to be committed at its start, and replays that. */
  readonly replayed$: Observable<unknown>
}

const dataOwner: DataOwner = { kind: 'Store', isOwn: (command) => decodeEntry(command) !== null, takesOver: () => false }

export const createReplicatedStore = (
  makeRaft: MakeRaft<Uint8Array, StoreResult>,
  options: ResolvedStore,
  wiring: StoreWiring,
  commandsEnded$: Observable<unknown>,
): ReplicatedStore => {
  const { version, holdsVersion, snapshots, drainMs, heap, scheduler } = options
  const { state$ = new ServerStates(), conditions = new Conditions() } = wiring.shared ?? {}
  const { code, machine, timed, trialCache, reducedHere } = machineOf(options, wiring)
  const { stateMachine, store$, take, check, readStored, isReplayLong, isRestoring, mayHash$ } = machine
  const leading = { reduces$: conditions.reduces$, defaultMaxStateBytes: defaultStateLimit(heap), reducedHere, timed }
  const writes = createWritePath({ ...options, ...code, ...leading, state$, machine })
  const { electionWaiting } = writes
  const protocols = [...writes.protocols, ...(wiring.protocols ?? [])]
  const snapshotLimits = given({ everyEntries: snapshots.everyEntries, everyBytes: snapshots.everyBytes }) as typeof snapshots
  const runs = new Runs()
  const work = new LeaderWork()
  const origin = callOrigin(scheduler, wiring.shared?.warn ?? options.onTrouble)
  const store = { holdsVersion, drainMs, runsEnded$: runs.ended$, commandsEnded$ }
  const countMissingSlices = (): number => missingSlicesOf({ replica$: store$, rootReducer: code.rootReducer }).length
  const keyMetrics = (): KeyMetrics => keyMetricsOf(store$.value.keys, keyLimitsFor(options.idempotencyKeys, store$.value.maxStateBytes))
  const { raft, checks } = replicatedService(
    { ...options, stateMachine, stateMachineVersion: version, snapshots: { ...snapshotLimits, take, check, readStored, isReplayLong } },
    { ...wiring.shared, state$, conditions, work, origin, dataOwner, protocols, electionWaiting, store, keyMetrics },
    {
      makeRaft,
      store$,
      reporting: wiring.reporting?.({ isRestoring, countMissingSlices }),
      takeOver: wiring.takeOver,
      observedRank: (id) => rankByClock(writes.clock, id),
      snapshot: () => machine.write(store$.value, scheduler),
      checksOf: (service) => stateChecks({ ...options, ...service, store$, isRestoring, mayHash$ }),
    },
  )
  conditions.follow(wrongClockCondition(raft, writes.clock))
  conditions.follow(formerFormatCondition(store$, () => state$.current ?? { id: raft.id, incarnation: null }))
  return { raft, state$, code, machine, writes, checks, trialCache, conditions, runs, work, origin, replayed$: replayOf(state$, machine) }
}

/** The log counts a snapshot as applied while the store still reads it. */
const replayOf = (state$: ServerStates, { store$, isRestoring }: StoreMachine): Observable<unknown> => {
  const replayed$ = new ReplaySubject<null>(1)
  whenReplayed(state$)
    .pipe(
      concatMap(() =>
        store$.pipe(
          map(() => null),
          first(() => !isRestoring()),
        ),
      ),
    )
    .subscribe(replayed$)
  return replayed$
}

type MachineParts = Pick<ReplicatedStore, 'code' | 'machine' | 'trialCache'> & Pick<WriteOptions, 'timed' | 'reducedHere'>

/** The state machine. It reuses what this server has computed already: a trial of a migration, or a reduced batch. */
const machineOf = (options: ResolvedStore, { createMachine = createStoreMachine }: StoreWiring): MachineParts => {
  const { slices, version, migrations, commandMigrations, codeMonitor, heap, onTrouble, scheduler } = options
  loadPatches() // Programs give the patches of a store to immer's `applyPatches`.
  const code = { rootReducer: new RootReducer(slices), version, migrations, commandMigrations }
  const trialCache = createTrialCache()
  const reducedHere = Object.create(null) as Record<string, ReducedBatch>
  const reduce = refuseEarlyWrites(code)
  const spentMs$ = new Hot<number>()
  const timed = timeReducers(codeMonitor?.watchReducers(reduce) ?? reduce, scheduler, onTrouble, (ms) => spentMs$.next(ms))
  const shortcuts = { migrate: trialCache.finish, reducedHere: (id: string) => reducedHere[id] }
  const machine = createMachine({ ...code, ...shortcuts, heap, reduce: timed.reduce }, scheduler)
  spentMs$.subscribe((ms) => machine.countAsReplay(ms))
  return { code, machine, timed, trialCache, reducedHere }
}
