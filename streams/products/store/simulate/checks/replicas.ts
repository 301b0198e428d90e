import { outlineOf } from '../../../../../src/idempotency/table.js'
import { isAlarmed } from '../../../../../src/products/service/hashCheck/hashCheck.js'
import { serial, sessionId } from '../../../../../src/products/service/ids.js'
import { expiredProblem } from '../../../../../src/products/store/format/problems.js'
import type { BatchAnswer, ReplicaChange, ReplicaState } from '../../../../../src/products/store/log/replica.js'
import type { State } from '../../../../../src/values/state.js'
import { applyPatches } from '../../../../../src/values/applyPatches.js'
import { positionText } from '../../../../server/changes/position.js'
import { cut } from '../../../../testing/runtime/story.js'
import { commandText, type StoreStory } from '../story.js'
import { differenceText } from './difference.js'
import { isEqual } from './fingerprint.js'
import { canonical, type Change, type History } from './history.js'

const callOf = (number: number) => ({ session: sessionId(number), serial: serial(number) })

/** The answers that the sessions of a replica keep for retries, each with the first serial of its batch. */
const answersOf = ({ clients }: ReplicaState): ReadonlyArray<readonly [number, BatchAnswer]> => {
  const answers: [number, BatchAnswer][] = []
  clients.answers.forRange(callOf(1), callOf(Number.MAX_SAFE_INTEGER), true, (call, { result }) => void answers.push([call.serial, result]))
  return answers
}

const hasExpired = ({ problems, replies = [] }: BatchAnswer): boolean =>
  problems.includes(expiredProblem) || replies.some((reply) => reply?.isExpired === true)

const endText = ({ command, problem }: Pick<Change, 'command' | 'problem'>): string =>
  command === null ? 'a whole state' : `${commandText(command, command.user)}${problem === null ? '' : ` (${problem})`}`

/**
 * Writes a history from the first replica that applies each entry. It compares all later ones with it: other replicas,
 * the same one after a restart or a snapshot, and one that was restored from a backup.
 */
export class ReplicaCheck {
  /** The size of the state after an entry, by its index. */
  private readonly sizes = new Map<number, number>()
  /** The outline of the idempotency keys after an entry, by its index. */
  private readonly keys = new Map<number, string>()
  /** The ends of the commands of an entry as text, by its index. */
  private readonly ends = new Map<number, string>()
  private readonly comparedAnswers = new WeakSet<BatchAnswer>()

  constructor(
    private readonly history: History,
    /** The history from which this one has its first entries. */
    private readonly former: History | undefined,
    private readonly story: StoreStory,
    private readonly onRecorded: (change: Change) => void,
  ) {}

  /** A replica has applied some entries, or a snapshot. */
  applied(id: string, before: ReplicaState, after: ReplicaState): void {
    const knownIndex = this.history.appliedIndex
    this.record(before, after)
    const hasBegun = after.version > 0
    if (!hasBegun) return
    for (const change of after.changes) if (change.index <= knownIndex) this.compareChange(id, change)
    this.compareState(id, after)
    this.compareAnswers(id, after)
    this.compareKeys(id, after)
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
      this.compareWithFormer(history.last)
      this.onRecorded(history.last)
    }
  }

  /** A backup or a recovered log gives the states that they gave in the former history. */
  private compareWithFormer({ index, term, position, state }: Change): void {
    const { former, history } = this
    if (former === undefined || index > history.inheritedIndex) return
    // A recovered log may end with entries that the former history has replaced.
    const expected =
      term === null ? former.stateAt(index) : former.changesAt(index).find((one) => one.position === position && one.term === term)?.state
    if (expected === undefined || isEqual(state, expected)) return
    this.story.fail('the past stays', `The new history differs after entry ${index}:\n${differenceText(expected, state)}`)
  }

  private compareChange(id: string, change: ReplicaChange): void {
    const isSnapshot = change.term === null
    if (isSnapshot) return
    const position = positionText(change)
    const first = this.history.changesAt(change.index).find((one) => one.position === position)
    if (first !== undefined && endText(first) === endText(change)) return
    this.fail(id, change.index, `It has ${endText(change)}, and the first replica had ${first === undefined ? 'nothing' : endText(first)}.`)
  }

  private compareState(id: string, { appliedIndex: index, state, stateBytes, hashCheck }: ReplicaState): void {
    const expected: State = this.history.stateAt(index)
    const expectedBytes = this.sizes.get(index) ?? stateBytes
    this.sizes.set(index, expectedBytes)
    if (!isEqual(state, expected)) this.fail(id, index, `From the first replica to ${id}:\n${differenceText(expected, state)}`)
    if (stateBytes !== expectedBytes) this.fail(id, index, `It counts ${stateBytes} bytes, and the first replica ${expectedBytes}.`)
    if (isAlarmed(hashCheck)) this.story.fail('equal replicas', `The hash check at ${id} raises an alarm: ${JSON.stringify(hashCheck)}`)
  }

  private compareAnswers(id: string, replica: ReplicaState): void {
    for (const [firstSerial, answer] of answersOf(replica)) {
      if (this.comparedAnswers.has(answer) || hasExpired(answer)) continue
      this.comparedAnswers.add(answer)
      const { index, problems, replies = [] } = answer
      const text = canonical([problems, replies])
      const expected = this.ends.get(index) ?? text
      if (text !== expected)
        return this.fail(id, index, `It would answer a retry with ${cut(text, 300)}, and not with ${cut(expected, 300)}.`)
      this.ends.set(index, text)
      for (const change of this.history.changesAt(index))
        if (change.serial !== null) this.history.replies.set(change, replies[change.serial - firstSerial]?.value)
    }
  }

  private compareKeys(id: string, { appliedIndex: index, keys }: ReplicaState): void {
    const text = JSON.stringify(outlineOf(keys))
    const expected = this.keys.getOrInsert(index, text)
    if (text !== expected) this.fail(id, index, `Its idempotency keys are ${cut(text, 300)}, and not ${cut(expected, 300)}.`)
  }

  private fail(id: string, index: number, how: string): void {
    const wasSeen = index <= this.history.seenIndex
    this.story.fail(wasSeen ? 'the past stays' : 'equal replicas', `${id} differs at entry ${index}. ${how}`)
  }
}
