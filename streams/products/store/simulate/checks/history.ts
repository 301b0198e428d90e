import type { State } from '../../../../../src/values/state.js'
import { wholeStateChange } from '../../../../../src/products/store/log/replica.js'
import { toJson } from '../../../../../src/values/json.js'
import type { StoreChange } from '../../read/storeReader.js'
import { statePosition } from '../../../../server/changes/position.js'
import { allChecks } from '../../../../testing/checkers/all.js'
import { Checks } from '../../../../testing/checkers/checker.js'

/** A change of the store, as the first replica has applied it. */
export interface Change extends Omit<StoreChange, 'patches'> {
  readonly now: number | null
  /** The idempotency key of its command, with the user. */
  readonly key?: string | undefined
  /** The state after it. */
  readonly state: State
  /** The version of that state. */
  readonly version: number
}

/** The record of one log. A restore and a recovery begin another history. */
export class History {
  /** In the order of the log. The first one stands for the empty log. */
  readonly changes: Change[]
  /** The answer or the reason that the reducer of a change gave. A change is absent if no replica has shown that. */
  readonly replies = new Map<Change, unknown>()
  /** Raft's checkers, which see each step of the replicas of this history. */
  readonly raftChecks = new Checks(allChecks)
  /** The newest index that a command or a read has shown to anyone. */
  seenIndex = 0
  /** The newest index that any replica has applied. */
  appliedIndex = 0

  /** It has the entries up to `inheritedIndex` from the former history. */
  constructor(
    initial: State,
    readonly inheritedIndex: number,
  ) {
    this.changes = [{ ...wholeStateChange(0, null, initial), position: statePosition(0, null), state: initial, version: 0 }]
  }

  get last(): Change {
    return this.changes.at(-1)!
  }

  /** The number of changes up to this index of the log. */
  countUpTo(index: number): number {
    return this.changes.findLastIndex((change) => change.index <= index) + 1
  }

  /** The changes of one entry. */
  changesAt(index: number): ReadonlyArray<Change> {
    return this.changes.slice(this.countUpTo(index - 1), this.countUpTo(index))
  }

  stateAt(index: number): State {
    return this.changes[this.countUpTo(index) - 1]!.state
  }
}

/** The same text for equal values, whatever the order of their keys. */
export const canonical = (value: unknown): string =>
  JSON.stringify(JSON.parse(toJson(value ?? null)), (_, part: unknown) =>
    typeof part !== 'object' || part === null || Array.isArray(part)
      ? part
      : Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))),
  )
