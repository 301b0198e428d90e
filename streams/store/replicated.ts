import { enablePatches } from 'immer'
import { replicatedService } from '../service/replicatedService.js'
import type { createRaft } from '../raft/server/createRaft.js'
import type { Raft } from '../raft/server/createRaft.js'
import type { Conditions } from '../raft/server/conditions.js'
import type { HandOverOptions } from '../raft/server/handOver.js'
import { rankByClock, wrongClockCondition } from './lead/wrongClock.js'
import { createStoreMachine, type StoreMachine } from './log/machine.js'
import type { tunedStore } from './options.js'
import { RootReducer } from '../../src/store/reduce/rootReducer.js'
import type { ReducedBatch, StoreResult } from '../../src/store/log/replica.js'
import { keepCursorsCompatible } from '../../src/store/log/former/cursors.js'
import { type StateChecks, stateChecks } from './log/stateChecks.js'
import { warnOfMissingBranches } from './versions/branches.js'
import { createTrialCache, type TrialCache } from './versions/trialCache.js'
import { defaultStateLimit, timeReducers } from './log/warnings.js'
import { createWritePath, type WritePath } from './writes.js'
import type { AppCode } from '../../src/store/versions/migration.js'

/** A Raft server with the state machine of a store, its write path, and its hash checks. */
export interface ReplicatedStore {
  readonly raft: Raft<Uint8Array, StoreResult>
  readonly code: AppCode
  readonly machine: StoreMachine
  readonly writes: WritePath
  readonly checks: StateChecks
  readonly trialCache: TrialCache
}

export const createReplicatedStore = (
  makeRaft: typeof createRaft<Uint8Array, StoreResult>,
  options: ReturnType<typeof tunedStore> & {
    readonly maxCommandBytes: number
    readonly createMachine?: typeof createStoreMachine
  },
  forHandOver: HandOverOptions & { readonly conditions: Conditions },
): ReplicatedStore => {
  const { slices, version, migrations, commandMigrations, scheduler, snapshots, onTrouble, heap } = options
  enablePatches() // Programs give the patches of a store to immer's `applyPatches`.
  const code = { rootReducer: new RootReducer(slices), version, migrations, commandMigrations }
  const trialCache = createTrialCache()
  const reducedHere = Object.create(null) as Record<string, ReducedBatch>
  const reduce = warnOfMissingBranches(code, onTrouble)
  const timing = timeReducers(options.codeMonitor?.watchReducers(reduce) ?? reduce, scheduler, onTrouble, (ms) => machine.countAsReplay(ms))
  const shortcuts = { migrate: trialCache.finish, reducedHere: (id: string) => reducedHere[id] }
  const { createMachine = createStoreMachine } = options
  const machine = createMachine({ ...code, ...shortcuts, heap, reduce: timing.reduce }, scheduler)
  const { stateMachine, store$, take, check, readStored, isRestoring, mayHash$ } = machine
  store$.subscribe(keepCursorsCompatible)
  const defaultMaxStateBytes = defaultStateLimit(heap)
  const writes: WritePath = createWritePath({
    ...options,
    ...code,
    defaultMaxStateBytes,
    raft: () => raft,
    machine,
    reducedHere,
    timed: timing,
    reduces$: forHandOver.conditions.reduces$,
  })
  const { raft, checks } = replicatedService(
    {
      ...options,
      ...writes.hooks,
      isStore: true,
      stateMachineVersion: version,
      stateMachine,
      snapshots: { ...snapshots, take, check, readStored },
    },
    {
      ...forHandOver,
      observedRank: (id) => rankByClock(writes.clock, id),
      makeRaft,
      snapshot: () => machine.write(store$.value, scheduler),
      checksOf: (service) => stateChecks({ ...options, ...service, store$, isRestoring, mayHash$ }),
    },
  )
  forHandOver.conditions.follow(wrongClockCondition(raft, writes.clock))
  return { raft, code, machine, writes, checks, trialCache }
}
