import type { State } from '../../../../src/store/reduce/reducing.js'
import { replaced } from '../../../../src/store/log/replica.js'
import { textOf } from '../../../../src/store/values/text.js'
import type { StoreChange } from '../../../store/read/views.js'
import { statePosition } from '../../../raft/server/position.js'

/** A change, with the state after it. */
export interface Moment extends Omit<StoreChange, 'patches'> {
  readonly state: State
  readonly version: number
}

/** The changes of one log. A restore and a recovery begin another history. */
export class History {
  readonly moments: Moment[]
  /** The newest index that a command or a read has shown to anyone. */
  seenIndex = 0
  /** The newest index that any replica has applied. */
  appliedIndex = 0

  /** It has the entries up to `inheritedIndex` from the former history. */
  constructor(
    initial: State,
    readonly inheritedIndex: number,
  ) {
    this.moments = [{ ...replaced(0, null, initial), position: statePosition(0, null), state: initial, version: 0 }]
  }

  get last(): Moment {
    return this.moments.at(-1)!
  }

  /** The number of moments up to this index of the log. */
  countUpTo(index: number): number {
    return this.moments.findLastIndex((moment) => moment.index <= index) + 1
  }

  /** The commands of one entry. */
  within(index: number): ReadonlyArray<Moment> {
    return this.moments.slice(this.countUpTo(index - 1), this.countUpTo(index))
  }

  stateAt(index: number): State {
    return this.moments[this.countUpTo(index) - 1]!.state
  }
}

/** The same text for equal values, whatever the order of their keys. */
export const canonical = (value: unknown): string =>
  JSON.stringify(JSON.parse(textOf(value ?? null)), (_, part: unknown) =>
    typeof part !== 'object' || part === null || Array.isArray(part)
      ? part
      : Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))),
  )
