import { isBuiltInProblem } from '../../../../../src/products/store/format/problems.js'
import type { StoreCommand } from '../../../../../src/products/store/format/command.js'
import type { DispatchEnding, DispatchOptions } from '../../dispatch/dispatch.js'
import { commandText, type StoreStory } from '../story.js'
import { type Code, type CommandKeys, keyOfDispatch, keysOfChange, keysOfDispatch } from './commandKeys.js'
import { canonical, type Change, type History } from './history.js'
import type { Acknowledged, KeyCheck } from './keys.js'

class Counts extends Map<string, number> {
  of(key: string): number {
    return this.get(key) ?? 0
  }

  add(key: string, more: number): void {
    this.set(key, this.of(key) + more)
  }
}

/**
 * Checks that the log has each acknowledged command once, an indeterminate one at most once, and no other. Commands
 * have no ids, so it counts equal ones: the log never has more of them than their dispatches allow.
 */
export class CommandCheck {
  /** The dispatches that may be in the log, by their keys. */
  private readonly allowed = new Counts()
  /** The commands in the log of the present history, by their keys. */
  private readonly inLog = new Counts()
  /** The session and the serial of each of those. */
  private readonly serials = new Set<string>()
  /** The changes for which a dispatch has got its end. No second one may claim them. */
  private readonly acknowledged = new WeakSet<Change>()

  constructor(
    private readonly histories: ReadonlyArray<History>,
    private readonly code: Code,
    private readonly story: StoreStory,
    private readonly idempotencyKeys: KeyCheck,
  ) {}

  beginHistory(): void {
    this.inLog.clear()
    this.serials.clear()
  }

  /** Returns the check of the command's end. That gives the history of an acknowledged command, or null. */
  dispatched(command: StoreCommand, options: DispatchOptions = {}): (end: DispatchEnding) => History | null {
    const { user = null, version, idempotencyKey } = options
    const byKey = idempotencyKey === undefined ? null : this.idempotencyKeys.dispatched(command, idempotencyKey, options)
    const key = keyOfDispatch(this.code, command, user, version)
    const firstHistory = this.histories.length - 1
    this.allowed.add(key, 1)
    return (end) => {
      const fail = (what: string): void => this.fail(command, user, `ended as ${end._tag}, and ${what}`)
      const ofKey = byKey?.(end)
      if ('index' in end) {
        const history = ofKey === undefined ? this.acknowledge(key, end, this.histories.slice(firstHistory)) : ofKey
        if (history !== null) history.seenIndex = Math.max(history.seenIndex, end.index)
        else if (byKey === null) fail(`entry ${end.index} does not have it.`)
        return history
      }
      if (end._tag !== 'Indeterminate') this.allowed.add(key, -1)
      if (this.isTooOften(keysOfDispatch(this.code, command, user, version), user)) fail('the log has it.')
      return null
    }
  }

  /** The present history has got a change. */
  logged(change: Change): void {
    const { command, problem, index, session, serial } = change
    this.idempotencyKeys.logged(change)
    // The leader logs its own refusals too. Their dispatches end without an index.
    if (command === null || (problem !== null && isBuiltInProblem(problem))) return
    const user = command.user ?? null
    const keys = keysOfChange(this.code, change)
    this.inLog.add(keys.ofPayload, 1)
    const isRepeated = this.serials.has(`${session} ${serial}`)
    this.serials.add(`${session} ${serial}`)
    if (isRepeated || this.isTooOften(keys, user)) this.fail(command, user, 'is in the log more often than its dispatches allow.')

    // An index names a session. Its serials may have meant other commands in the entries that are lost.
    const { inheritedIndex } = this.histories.at(-1)!
    const hasFormerSession = session !== null && session <= inheritedIndex
    if (hasFormerSession && index > inheritedIndex) this.fail(command, user, 'is reduced under a session of the former history.')
  }

  /** Marks the change that an end names, in the newest history that has it. Null if none has it. */
  private acknowledge(key: string, end: Acknowledged, histories: ReadonlyArray<History>): History | null {
    for (const history of histories.toReversed()) {
      const fitting = history.changesAt(end.index).filter((one) => this.fits(one, key, end))
      if (fitting.length === 0) continue
      const change = 'isExpired' in end ? fitting[0]! : this.withReply(fitting, end, history)
      this.acknowledged.add(change)
      return history
    }
    return null
  }

  /** The one of some equal commands whose reducer gave the reply that the end has. */
  private withReply(changes: ReadonlyArray<Change>, end: Acknowledged, { replies }: History): Change {
    const reply = canonical(end._tag === 'Reduced' ? end.answer : end._tag === 'Declined' ? end.reason : undefined)
    const found = changes.find((change) => !replies.has(change) || canonical(replies.get(change)) === reply)
    if (found !== undefined) return found
    const [first] = changes as [Change]
    const logged = canonical(replies.get(first))
    this.story.fail('the past stays', `${commandText(first.command!)} got the reply ${reply}, and entry ${end.index} has ${logged}.`)
    return first
  }

  private fits(change: Change, key: string, end: Acknowledged): boolean {
    if (change.command === null || change.key !== undefined) return false
    if (this.acknowledged.has(change)) return false
    const isReduced = change.problem === null
    if (isReduced !== (end._tag === 'Reduced')) return false
    const { ofType, ofPayload } = keysOfChange(this.code, change)
    return key === ofPayload || key === ofType
  }

  private isTooOften({ ofType, ofPayload }: CommandKeys, user: string | null): boolean {
    if (user === null) return false // Jobs of the store dispatch by themselves, without a user.
    return this.inLog.of(ofPayload) > this.allowed.of(ofPayload) + this.allowed.of(ofType)
  }

  private fail(command: StoreCommand, user: string | null, what: string): void {
    this.story.fail('each command once', `${commandText(command, user)} ${what}`)
  }
}
