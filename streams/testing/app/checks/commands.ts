import type { StoreCommand } from '../../../../src/store/log/entry.js'
import { outdated } from '../../../../src/store/dispatch/outbox.js'
import type { DispatchEvent } from '../../../store/dispatch/dispatch.js'
import type { Converting } from '../../../../src/store/reduce/conversions.js'
import { commandText, type Story } from '../story.js'
import { canonical, type History, type Moment } from './history.js'

/** Names a command by its user and type, and the same with its payload. */
const keysOf = ({ type, payload }: StoreCommand, user: string | null | undefined): readonly [kind: string, exact: string] => [
  canonical([user, type]),
  canonical([user, type, payload]),
]

const add = (counts: Map<string, number>, key: string, more: number): void => void counts.set(key, (counts.get(key) ?? 0) + more)

/** Checks that the log has each acknowledged command once, an indeterminate one at most once, and no other. */
export class Commands {
  /** The number of dispatches that may be in the log, and the number of commands there. */
  private readonly allowed = new Map<string, number>()
  private readonly found = new Map<string, number>()
  private readonly serials = new Set<string>()
  private readonly acknowledged = new WeakSet<Moment>()

  constructor(
    private readonly histories: ReadonlyArray<History>,
    private readonly code: Converting & { readonly version?: number },
    private readonly story: Story,
  ) {}

  beginHistory(): void {
    this.found.clear()
    this.serials.clear()
  }

  /** Returns the function that judges its end. That gives the history which has the command, if it was acknowledged. */
  dispatched(given: StoreCommand, user: string | null, version?: number): (end: DispatchEvent) => History | null {
    const command = this.meaningOf(given, version)
    const key = keysOf(command, user)[this.isLoggedAsGiven(command) ? 1 : 0]
    const firstHistory = this.histories.length - 1
    add(this.allowed, key, 1)
    return (end) => {
      if ('index' in end) {
        const isIt = (moment: Moment): boolean =>
          moment.command !== null &&
          !this.acknowledged.has(moment) &&
          (moment.problem === null) === (end._tag === 'Reduced') &&
          keysOf(this.meaningIn(moment), moment.command.user).includes(key)
        const history = this.histories.slice(firstHistory).findLast((one) => one.within(end.index).some(isIt))
        if (history === undefined) return this.fail(command, user, `ended as ${end._tag}, and entry ${end.index} does not have it.`)
        this.acknowledged.add(history.within(end.index).find(isIt)!)
        history.seenIndex = Math.max(history.seenIndex, end.index)
        return history
      }
      if (end._tag !== 'Indeterminate' && !(end._tag === 'Overloaded' && end.limit === 'maxStateBytes')) add(this.allowed, key, -1)
      return this.isTooOften(command, user) ? this.fail(command, user, `ended as ${end._tag}, and the log has it.`) : null
    }
  }

  logged(moment: Moment): void {
    if (moment.command === null || moment.problem === outdated) return
    const { index, session, serial } = moment
    const [command, user = null] = [this.meaningIn(moment), moment.command.user]
    add(this.found, keysOf(command, user)[1], 1)
    if (this.serials.has(`${session} ${serial}`) || this.isTooOften(command, user))
      this.fail(command, user, 'is in the log more often than its dispatches allow.')
    this.serials.add(`${session} ${serial}`)
    // An index names a session. Its serials may have meant other commands in the entries that are lost.
    const { inheritedIndex } = this.histories.at(-1)!
    if (session !== null && session <= inheritedIndex && index > inheritedIndex)
      this.fail(command, user, 'is reduced under a session of the former history.')
  }

  /** A command of this version in the terms of the application. So one that is reduced as another version's differs. */
  private meaningOf({ type, payload }: StoreCommand, version: number | undefined): StoreCommand {
    const { version: newest = 1, commandMigrations } = this.code
    if (version === undefined || version >= newest) return { type, payload }
    const converted = commandMigrations?.[version + 1]?.({ type, payload }) ?? null
    return converted === null ? { type: `${type} of version ${version}`, payload } : this.meaningOf(converted, version + 1)
  }

  private meaningIn({ command, version }: Moment): StoreCommand {
    return this.meaningOf(command!, command!.version && version)
  }

  /** Jobs of the store dispatch by themselves, without a user. */
  private isTooOften(command: StoreCommand, user: string | null): boolean {
    const [kind, exact] = keysOf(command, user)
    return user !== null && (this.found.get(exact) ?? 0) > (this.allowed.get(exact) ?? 0) + (this.allowed.get(kind) ?? 0)
  }

  /** A schema may change a payload, also by a clock. Then only the type and the user are compared. */
  private isLoggedAsGiven(command: StoreCommand): boolean {
    try {
      return canonical(this.code.reducing.checked(command).command.payload) === canonical(command.payload)
    } catch {
      return false // It is a command of the previous release.
    }
  }

  private fail(command: StoreCommand, user: string | null, what: string): null {
    this.story.fail('each command once', `${commandText(command)}${user === null ? '' : ` of ${user}`} ${what}`)
    return null
  }
}
