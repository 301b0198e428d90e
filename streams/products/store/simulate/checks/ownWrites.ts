import { partAt, tablesIn } from '../../../../../src/values/state.js'
import { internals, isTable } from '../../../../../src/values/tableInternals.js'
import type { PendingCommand } from '../../dispatch/outbox.js'
import { commandText, type StoreStory } from '../story.js'
import type { Sight } from './results.js'

/**
 * Checks the queries of a page that has pending commands. Guarantees:
 *
 *  1. a new result is not live before it has the commands that were dispatched before the page asked for it;
 *  2. while a command is pending, only a server takes a row out of the page's tables.
 */
export class OwnWrites {
  /** By query key: the commands that were pending when the page asked for it. */
  private readonly earlier = new Map<string, ReadonlyArray<PendingCommand>>()
  /** The last check, and the oldest command of that time. Null if the page has talked to a server since. */
  private last: { readonly sight: Sight; readonly command: PendingCommand } | null = null

  constructor(
    private readonly name: string,
    private readonly story: StoreStory,
    private readonly unapplied: () => ReadonlyArray<PendingCommand>,
  ) {}

  onNewQuery(key: string): void {
    this.earlier.set(key, this.unapplied())
  }

  onMessage(): void {
    this.last = null
  }

  check(sight: Sight): void {
    const [command] = this.unapplied()
    const { last } = this
    this.last = command === undefined ? null : { sight, command }
    // A command that has ended as `Indeterminate` may return from the database. No query has waited for it meanwhile.
    if (command === undefined) return this.earlier.clear()
    const fail = (fault: string): void =>
      this.story.fail('pages show their queries', `The page of ${this.name} ${fault}, and its ${commandText(command.sent)} is pending.`)
    const early = sight.results.find(({ key, result }) => result._tag === 'Live' && this.earlier.get(key)?.includes(command))
    if (early !== undefined) return fail(`shows ${early.key.slice(1)} as live`)
    const lost = last?.command === command && last.sight.page === sight.page ? lostRow(last.sight, sight) : undefined
    if (lost !== undefined) fail(`drops the row ${JSON.stringify(lost)}`)
  }
}

const lostRow = (before: Sight, after: Sight): string | undefined =>
  tablesIn(before.state).flatMap(({ path, table }) => {
    const next = partAt(after.state, path)
    return [...table].flatMap(([key]) => (isTable(next) && next[internals].rowAt(key) !== undefined ? [] : [key]))
  })[0]
