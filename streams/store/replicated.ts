import { replicatedService } from '../service/replicatedService.js'
import type { createRaft } from '../raft/server/createRaft.js'
import type { Raft } from '../raft/server/createRaft.js'
import { machineOf, type StoreMachine } from './log/machine.js'
import type { tunedStore } from './options.js'
import { Reducing } from '../../src/store/reduce/rootReducer.js'
import type { Made, StoreResult } from '../../src/store/log/replica.js'
import { streamedSnapshotOf } from './log/snapshots.js'
import { type StateChecks, stateChecks } from './log/stateChecks.js'
import { watchingBranches } from './versions/branches.js'
import { type HeadStart, newHeadStart } from './versions/trialCache.js'
import { firstLimitOf, timed } from './log/warnings.js'
import { type Writes, writesOf } from './writes.js'
import type { Code } from '../../src/store/versions/migration.js'

/** A Raft server with the state machine of a store, the way of its writes, and its hash checks. */
export interface Replicated {
  readonly raft: Raft<Uint8Array, StoreResult>
  readonly rules: Code
  readonly machine: StoreMachine
  readonly writes: Writes
  readonly checks: StateChecks
  readonly headStart: HeadStart
}

export const replicated = (
  makeRaft: typeof createRaft<Uint8Array, StoreResult>,
  options: ReturnType<typeof tunedStore> & { readonly maxCommandBytes: number },
): Replicated => {
  const { slices, version, migrations, commandMigrations, scheduler, snapshots, onTrouble, heap } = options
  const rules = { reducing: new Reducing(slices), version, migrations, commandMigrations }
  const headStart = newHeadStart()
  const madeHere = new Map<string, Made>()
  const timing = timed(watchingBranches(rules, onTrouble), scheduler, onTrouble)
  const shortcuts = { migrate: headStart.finish, madeHere: (id: string) => madeHere.get(id) }
  const machine = machineOf({ ...rules, ...shortcuts, heap, reduce: timing.reduce }, scheduler)
  const { stateMachine, store$, take, check, isRestoring } = machine
  const firstLimit = firstLimitOf(heap)
  const leading = { ...timing, reduce: machine.countedAsReplay(timing.reduce) }
  const writes: Writes = writesOf({ ...options, ...rules, firstLimit, raft: () => raft, machine, madeHere, timed: leading })
  const { raft, checks } = replicatedService(
    { ...options, ...writes.hooks, stateMachineVersion: version, stateMachine, snapshots: { ...snapshots, take, check } },
    {
      makeRaft,
      snapshot: () => streamedSnapshotOf(store$.value, scheduler),
      checksOf: (service) => stateChecks({ ...options, ...service, store$, isRestoring }),
    },
  )
  return { raft, rules, machine, writes, checks, headStart }
}
