import type { Subscription } from 'rxjs'
import { changesFrom, versionsFrom } from './checkedRows.js'
import { perChunk } from './checkFile.js'
import { Damage } from './damage.js'
import type { Database } from './database.js'
import { type EngineFile, type RowWrite, type TableName, tableNames } from './engineFile.js'
import type { Row } from './pages.js'
import { readRow } from './row.js'

type RowName = Pick<RowWrite, 'table' | 'key'>

const lowestKey = Buffer.of(0)
/** For each chunk that is copied, half a chunk may be written. Writes may be ahead of that by some chunks. */
const pace = { perChunk: 1 / 2, ahead: 4 }

/**
 * Copies a database into an empty file, while it is being read and written. The rows go in the order of their keys, so
 * they fill their pages. A row that changes after it was copied is copied again.
 *
 * The engine's own copy would keep pages that are half empty, and would lack all that is written meanwhile.
 */
export class LiveCopy {
  /** The last row that was copied. Null after the last table. */
  private reached: { readonly table: TableName; readonly key?: Buffer } | null = { table: tableNames[0] }
  private changed: RowName[] = []
  /** By how many chunks the writes are ahead of their pace. */
  private lag = 0
  private readonly following: Subscription

  constructor(
    private readonly source: Database,
    private readonly target: EngineFile,
  ) {
    this.following = source.written$.subscribe((writes) => {
      for (const { table, key, value } of writes) {
        this.changed.push({ table, key })
        this.lag += 1 / perChunk.rows + (value?.length ?? 0) / perChunk.bytes
      }
    })
  }

  /** True if writes must wait. Else the end of the tables could move away faster than the copy comes near. */
  isBehind(): boolean {
    return this.lag > pace.ahead
  }

  /** Copies what has changed, and the next rows. Gives false after the last ones. Throws `Damage`. */
  async step(): Promise<boolean> {
    await this.catchUp()
    if (this.reached === null) return false
    const { table, key: after } = this.reached
    const writes: RowWrite[] = []
    let bytes = 0
    this.reached = tableAfter(table)
    for (const { key, value } of this.rowsFrom(table, after ?? lowestKey)) {
      if (after?.equals(key) === true) continue
      if (table === 'changes') readRow(value) // The search has not looked at the checksum of its value.
      if (writes.push({ table, key, value }) < perChunk.rows && (bytes += value.length) < perChunk.bytes) continue
      this.reached = { table, key }
      break
    }
    await this.target.commit(writes)
    this.lag = Math.max(0, this.lag - pace.perChunk)
    return true
  }

  /** Copies the last changes. Nothing may be written meanwhile. Throws `Damage` if a row was not found. */
  async finish(): Promise<void> {
    await this.catchUp()
    const [expected, found] = [this.source.size().rows, this.target.size().rows]
    if (found !== expected) throw new Damage(`its tables have ${found} of their ${expected} rows`)
  }

  end(): void {
    this.following.unsubscribe()
  }

  private async catchUp(): Promise<void> {
    const { changed } = this
    this.changed = []
    for (let at = 0; at < changed.length;) {
      const writes: RowWrite[] = []
      for (let bytes = 0; at < changed.length && writes.length < perChunk.rows && bytes < perChunk.bytes; at++) {
        const { table, key } = changed[at]!
        if (!this.wasPassed(table, key)) continue
        const value = this.source[table].getBinary(key) ?? null
        writes.push({ table, key, value })
        bytes += value?.length ?? 0
      }
      if (writes.length > 0) await this.target.commit(writes)
    }
  }

  private wasPassed(table: TableName, key: Uint8Array): boolean {
    const { reached } = this
    if (reached === null || table !== reached.table)
      return reached === null || tableNames.indexOf(table) < tableNames.indexOf(reached.table)
    return reached.key !== undefined && reached.key.compare(key) >= 0
  }

  private rowsFrom(table: TableName, start: Buffer): Iterable<Row> {
    if (table === 'others') return this.source.others.getRange({ start })
    return (table === 'versions' ? versionsFrom : changesFrom)(this.source, start)
  }
}

const tableAfter = (table: TableName): { readonly table: TableName } | null => {
  const next = tableNames[tableNames.indexOf(table) + 1]
  return next === undefined ? null : { table: next }
}
