import { crc32 } from '../../../src/crc32.js'
import { logIndex, term } from '../../../src/raft/ids.js'
import { utf8 } from '../../raft/wire/codec.js'
import { applyEntries, emptyReplica, type ReplicaState, type Rules, type StoreResult } from '../../../src/store/log/replica.js'
import { Reducing, type State } from '../../../src/store/reduce/reducing.js'
import { textOf } from '../../../src/store/values/text.js'
import type { WorkloadModel } from '../simulate/workload.js'
import { migrationsTo, slices } from './journal.js'

/** A change in few bytes. `command` is null where the whole state is replaced. `state` is a checksum. */
export interface ChangeSummary {
  readonly index: number
  readonly command: string | null
  readonly state: number
}

export const summaryOf = (
  index: number,
  of: { readonly command: { readonly payload?: unknown }; readonly outcome: string } | null,
  state: unknown,
): ChangeSummary => ({
  index,
  command: of && `${String(of.command.payload)} ${of.outcome}`,
  state: crc32(utf8.encode(textOf(state))),
})

/** What the log says about the store: one replica that reduces all that is committed, and never crashes. */
export class StoreTruth implements WorkloadModel<Uint8Array, StoreResult> {
  /** The newest release that ran on any machine. */
  release = 1
  private readonly reducing = new Reducing(slices)
  private replica: ReplicaState = emptyReplica(this.reducing)
  /** The indexes in the log where a command was reduced, by its token. */
  private readonly indexes = new Map<unknown, number[]>()

  /** The number of each command among all that were reduced, by its token. Its reducer answers with that. */
  readonly numbers = new Map<unknown, number>()

  /** All changes, in order. */
  readonly changes: ChangeSummary[] = []

  private readonly onChange: Required<Rules>['onChange'] = ({ index, command }, { state }) => {
    const outcome = command?.type === 'journal/failed' ? 'Threw' : command?.type === 'journal/declined' ? 'Declined' : 'Reduced'
    this.changes.push(summaryOf(index, command && { command, outcome }, state))
  }

  apply(index: number, command: Uint8Array): StoreResult {
    const { reducing, release: version } = this
    const rules = { reducing, version, migrations: migrationsTo(version), onChange: this.onChange }
    const { store, results } = applyEntries(rules, this.replica, [{ index: logIndex(index), term: term(0), command }])
    this.replica = store
    for (const { command: reduced, problem } of store.changes) {
      if (reduced === null || problem !== null) continue
      this.indexes.set(reduced.payload, [...this.indexesOf(reduced.payload), index])
      this.numbers.set(reduced.payload, this.numbers.size + 1)
    }
    return results[0]!
  }

  get state(): State {
    return this.replica.state
  }

  get stateBytes(): number {
    return this.replica.stateBytes
  }

  indexesOf(token: unknown): ReadonlyArray<number> {
    return this.indexes.get(token) ?? []
  }
}
