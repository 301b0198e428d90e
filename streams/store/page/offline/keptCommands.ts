import { firstValueFrom } from 'rxjs'
import { type Change, type Records, remove } from '../../../raft/storage/records/records.js'
import type { BatchId, Pending } from '../../outbox.js'
import { commandKey, commandsOf, once, put, removeKey, tabKey, write } from './database.js'

/**
 * The pending commands of one tab in the database. One of its asynchronous methods may run at a time. Guarantees:
 *
 *  1. after `mark` has resolved, each of its commands is stored with its batch, or is not stored at all. So a later
 *     page never sends it under another serial;
 *  2. the commands of a batch are marked together, and deleted together.
 */
export class KeptCommands {
  /** Pending commands whose record is missing or out of date. */
  readonly unsaved = new Set<Pending>()
  /** The key of each command that was ever written, and has not been deleted as ended. */
  private readonly keys = new Map<Pending, string>()
  private readonly stored = new Set<Pending>()
  private readonly marks = new Map<Pending, BatchId>()
  private readonly ended = new Set<Pending>()
  private count = 0

  constructor(
    private readonly name: string,
    private readonly tab: string,
  ) {}

  has(item: Pending): boolean {
    return this.stored.has(item)
  }

  /** The next `deleteEnded` deletes its record. */
  end(item: Pending): void {
    this.unsaved.delete(item)
    this.marks.delete(item)
    if (this.keys.has(item)) this.ended.add(item)
  }

  /** Apart from `save`, because a full database still lets it happen. */
  async deleteEnded(records: Records): Promise<void> {
    const items = [...this.ended]
    await this.delete(records, items)
    for (const item of items) {
      this.ended.delete(item)
      this.keys.delete(item)
    }
  }

  async save(records: Records): Promise<void> {
    for (const [item, batch] of this.marks) {
      if (item.batch === batch) continue
      this.marks.delete(item)
      this.unsaved.add(item)
    }
    if (this.unsaved.size > 0) await this.put(records, [...this.unsaved], [])
  }

  /**
   * Stores the commands with their batch. If that fails, it calls `onError` and deletes them. Rejects if that fails
   * too.
   */
  async mark(records: Records, given: ReadonlyArray<Pending>, onError: (error: unknown) => void): Promise<void> {
    const items = given.filter((item) => item.batch !== null && !this.ended.has(item) && (this.keys.has(item) || this.unsaved.has(item)))
    for (const item of items) {
      if (this.marks.get(item) !== item.batch) this.unsaved.add(item)
      this.marks.set(item, item.batch!)
    }
    try {
      await this.save(records)
    } catch (error) {
      onError(error)
      await this.delete(
        records,
        items.filter((item) => this.unsaved.has(item)),
      )
    }
  }

  /** Moves the commands that `choose` makes of the records of a closed tab to this one, in one transaction. */
  async takeFrom(
    records: Records,
    tab: string,
    choose: (found: ReadonlyArray<unknown>) => ReadonlyArray<Pending>,
  ): Promise<ReadonlyArray<Pending>> {
    const items = choose(await firstValueFrom(records.within(commandsOf(tab))))
    for (const item of items) if (item.batch !== null) this.marks.set(item, item.batch)
    try {
      await this.put(records, items, [remove(commandsOf(tab)), removeKey(tabKey(tab))])
    } catch (error) {
      for (const item of items) this.end(item)
      throw error
    }
    return items
  }

  private async put(records: Records, items: ReadonlyArray<Pending>, others: ReadonlyArray<Change>): Promise<void> {
    for (const item of items) if (!this.keys.has(item)) this.keys.set(item, commandKey(this.tab, this.count++))
    const puts = items.map((item) => put(this.keys.get(item)!, { text: item.text, batch: this.marks.get(item) ?? null }))
    await write(records, [...others, ...puts, ...(items.length > 0 ? [put(tabKey(this.tab), this.tab)] : [])])
    for (const item of items) {
      this.stored.add(item)
      this.unsaved.delete(item)
    }
  }

  /** The browser may have closed the connection and kept the data. So a second try has a new one. */
  private async delete(records: Records, given: ReadonlyArray<Pending>): Promise<void> {
    const items = given.filter((item) => this.stored.has(item))
    if (items.length === 0) return
    const changes = items.map((item) => removeKey(this.keys.get(item)!))
    await write(records, changes).catch(() => once(this.name, (anew) => anew.change(changes)))
    for (const item of items) this.stored.delete(item)
  }
}
