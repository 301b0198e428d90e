import type { OutboxBatch, BatchId, RestoredCommands } from '../../../../../src/products/store/dispatch/outbox.js'
import { toJson } from '../../../../../src/values/json.js'
import { Unanswered } from '../../../../storage/indexedDb/browser.js'
import { type RecordWrite, type Records, remove } from '../../../../storage/records/records.js'
import type { PendingCommand } from '../../dispatch/outbox.js'
import { commandKey, commandsOf, put, removeKey, tabKey, write } from './database.js'

export const commandsIn = ({ batches, waiting }: RestoredCommands<PendingCommand>): ReadonlyArray<PendingCommand> => [
  ...batches.flatMap(({ commands }) => commands),
  ...waiting,
]

/**
 * The pending commands of one tab in the database. One of its asynchronous methods may run at a time. The commands of a
 * batch are written together, and deleted together.
 */
export class CommandRecords {
  /** Pending commands whose record is missing or out of date. */
  readonly unsaved = new Set<PendingCommand>()
  /** The batch of each pending command. */
  private readonly wanted = new Map<PendingCommand, BatchId | null>()
  /** The batch in each record that the database has, or may have. */
  private readonly stored = new Map<PendingCommand, BatchId | null>()
  private readonly keys = new WeakMap<PendingCommand, string>()
  private readonly times = new WeakMap<PendingCommand, number>()
  private latest = 0
  private count = 0

  constructor(private readonly tab: string) {}

  /** True if a later page may find the command. */
  has(command: PendingCommand): boolean {
    return this.stored.has(command)
  }

  /** True if a later page would send the command under another serial. Then this page must not send it. */
  isStale(command: PendingCommand): boolean {
    return this.has(command) && this.stored.get(command) !== this.wanted.get(command)
  }

  /** Notes the time of a dispatch. No pending command has a later time, even if the clock was set back. */
  stamp(command: PendingCommand, now: number): void {
    this.latest = Math.max(this.latest, now)
    this.times.set(command, this.latest)
  }

  timeOf(command: PendingCommand): number {
    return this.times.get(command) ?? 0
  }

  /** The pending commands, oldest first. Two commands never change their order. */
  inOrder(): ReadonlyArray<PendingCommand> {
    return [...this.wanted.keys()].sort((a, b) => this.timeOf(a) - this.timeOf(b))
  }

  get isEmpty(): boolean {
    return this.wanted.size === 0
  }

  /** False if no page can have sent this batch. */
  hasSerials({ id, commands }: OutboxBatch<PendingCommand>): boolean {
    return this.wanted.get(commands[0]!) === id
  }

  set(commands: ReadonlyArray<PendingCommand>, batch: BatchId | null): void {
    for (const command of commands) {
      if (this.wanted.get(command) !== batch) this.unsaved.add(command)
      this.wanted.set(command, batch)
    }
  }

  end(command: PendingCommand): void {
    this.unsaved.delete(command)
    this.wanted.delete(command)
    if (this.isEmpty) this.latest = 0
  }

  /** The database may have lost its records. */
  invalidate(): void {
    for (const command of this.wanted.keys()) this.unsaved.add(command)
  }

  async save(records: Records): Promise<void> {
    if (this.unsaved.size > 0) await this.put(records, [...this.unsaved], [])
  }

  /** Separate from `save`, because a full database still lets it happen. */
  deleteEnded(records: Records): Promise<void> {
    return this.delete(records, (command) => !this.wanted.has(command))
  }

  /** Lets a batch go out whose commands cannot be saved. */
  deleteStale(records: Records): Promise<void> {
    return this.delete(records, (command) => this.wanted.get(command) !== null && this.isStale(command))
  }

  /** Moves the commands of a closed tab to this one, in one transaction. If that fails, a later page finds them. */
  async takeFrom(
    records: Records,
    tab: string,
    restored: RestoredCommands<PendingCommand>,
    times: ReadonlyMap<PendingCommand, number>,
  ): Promise<void> {
    for (const [command, time] of times) {
      this.times.set(command, time)
      this.latest = Math.max(this.latest, time)
    }
    for (const { id, commands } of restored.batches) this.set(commands, id)
    this.set(restored.waiting, null)
    const all = commandsIn(restored)
    try {
      await this.put(records, all, [remove(commandsOf(tab)), removeKey(tabKey(tab))])
    } catch (error) {
      for (const command of all) {
        this.end(command)
        this.stored.delete(command)
      }
      throw error
    }
  }

  private async put(records: Records, commands: ReadonlyArray<PendingCommand>, others: ReadonlyArray<RecordWrite>): Promise<void> {
    for (const command of commands) if (!this.keys.has(command)) this.keys.set(command, commandKey(this.tab, this.count++))
    const written = commands.map((command) => [command, this.wanted.get(command) ?? null] as const)
    const puts = written.map(([command, batch]) =>
      put(this.keys.get(command)!, { text: toJson(command.sent), batch, at: this.timeOf(command), tab: this.tab }),
    )
    try {
      await write(records, [...others, ...puts, ...(puts.length > 0 ? [put(tabKey(this.tab), this.tab)] : [])])
    } catch (error) {
      if (error instanceof Unanswered && error.mayCommit)
        for (const [command, batch] of written) if (!this.has(command)) this.stored.set(command, batch)
      throw error
    }
    for (const [command, batch] of written) {
      this.stored.set(command, batch)
      if (!this.isStale(command)) this.unsaved.delete(command)
    }
  }

  private async delete(records: Records, isDue: (command: PendingCommand) => boolean): Promise<void> {
    const commands = [...this.stored.keys()].filter(isDue)
    const changes = commands.map((command) => removeKey(this.keys.get(command)!))
    if (changes.length > 0) await write(records, changes)
    for (const command of commands) this.stored.delete(command)
  }
}
