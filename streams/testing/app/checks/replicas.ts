import { isAlarmed } from '../../../../src/service/hashCheck/hashCheck.js'
import { digestOf } from '../../../../src/store/log/digest.js'
import type { ReplicaState } from '../../../../src/store/log/replica.js'
import type { State } from '../../../../src/store/reduce/reducing.js'
import { applyPatches } from '../../../../src/store/values/patched.js'
import { stateTextOf } from '../../../../src/store/values/text.js'
import { positionText } from '../../../raft/server/position.js'
import type { Story } from '../story.js'
import { differenceText } from './difference.js'
import type { Change, History } from './history.js'

const fingerprints = new WeakMap<State, string>()

/** The same text for equal states. A table gives only its hash. */
export const fingerprintOf = (state: State): string => {
  if (!fingerprints.has(state)) fingerprints.set(state, stateTextOf(digestOf(state)))
  return fingerprints.get(state)!
}

const isEqual = (a: State, b: State): boolean => fingerprintOf(a) === fingerprintOf(b)

/** Writes a history from the first replica that applies each entry, and compares all later ones with it. */
export class ReplicaCheck {
  /** The size of the state after an entry, by its index. */
  private readonly sizes = new Map<number, number>()

  constructor(
    private readonly history: History,
    private readonly story: Story,
    private readonly onRecorded: (change: Change) => void,
  ) {}

  /** A replica has applied some entries, or a snapshot. */
  applied(id: string, before: ReplicaState, after: ReplicaState): void {
    this.record(before, after)
    const hasBegun = after.version > 0
    if (hasBegun) this.compare(id, after)
  }

  private record(before: ReplicaState, after: ReplicaState): void {
    const { history } = this
    const { changes } = after
    const knownIndex = history.appliedIndex
    history.appliedIndex = Math.max(knownIndex, after.appliedIndex)
    // The version changes only where the whole state is replaced.
    const replacedAt = changes.findLastIndex(({ command }) => command === null)
    for (const [i, change] of changes.entries()) {
      if (change.index <= knownIndex) continue
      // A snapshot has news only at the beginning of a history.
      const isSnapshot = change.term === null
      if (isSnapshot && knownIndex > 0) continue
      const patched = applyPatches(history.last.state, change.patches())
      const isLast = i === changes.length - 1
      if (isLast && !isEqual(patched, after.state))
        this.story.fail(
          'changes without a gap',
          `The patches of entry ${change.index} do not give its state:\n${differenceText(patched, after.state)}`,
        )
      const { version } = i < replacedAt ? before : after
      history.changes.push({ ...change, position: positionText(change), state: isLast ? after.state : patched, version })
      this.onRecorded(history.last)
    }
  }

  private compare(id: string, { appliedIndex: index, state, stateBytes, hashCheck }: ReplicaState): void {
    const fail = (how: string): void => this.story.fail('equal replicas', `${id} differs after entry ${index}. ${how}`)
    const expected = this.history.stateAt(index)
    const expectedBytes = this.sizes.get(index) ?? stateBytes
    this.sizes.set(index, expectedBytes)
    if (!isEqual(state, expected))
      fail(
        `A reducer may use only its draft, its payload and its context.\nFrom another replica to ${id}:\n${differenceText(expected, state)}`,
      )
    if (stateBytes !== expectedBytes) fail(`It counts ${stateBytes} bytes, and another one ${expectedBytes}.`)
    if (isAlarmed(hashCheck)) fail(`The hash check raises an alarm: ${JSON.stringify(hashCheck)}`)
  }
}
