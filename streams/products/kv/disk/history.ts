import { nextRevision, type Revision } from '../../../../src/products/kv/ids.js'
import type { Key } from '../../../../src/products/service/key.js'
import { type KeyChange, type KeyValue, pastSizeOf, type Write } from '../../../../src/products/kv/keyValue.js'
import type { Pages } from '../../../../src/timeSlices.js'
import { changesFrom } from './checkedRows.js'
import type { Database } from './database.js'
import { copied, positionIn, positionOf, revisionIn, rowOf, unordered } from './rowKeys.js'
import { encodeRecord, readRecord, type Sums } from './record.js'
import { checksumOf } from './row.js'
import { before, type DiskVersions } from './versions.js'
import type { WrittenKeys } from './writtenKeys.js'

/** So many changes are encoded at once: a few milliseconds of work. */
const changesPerChunk = 256
/** A transaction ends after so many changes or bytes. The more it has, the more of them share a page of the file. */
const changesPerWrite = 8_192
const bytesPerWrite = 16 << 20
/** Each of them takes a search. */
const changesPerRemoval = 256

/** Adds changes to the history, in order. Nothing of them counts before the state says that it has their revisions. */
export class HistoryWriter {
  /** The position of the last change. A revision may come in several calls. */
  private revision = 0
  private n = 0

  constructor(
    private readonly database: Database,
    /** Those after the last change. */
    public sums: Sums,
    /** Gets each key that is written. */
    private readonly written: WrittenKeys,
  ) {}

  changes(pages: Pages<KeyChange>): Promise<void> {
    return this.write(pages, (change) => {
      const { revision, kv, prevKv } = change
      const { keys, pastBytes } = this.sums
      this.n = revision === this.revision ? this.n + 1 : 0
      this.revision = revision
      const bytes = this.put(positionOf(revision, kv === null || kv.modRevision === revision ? this.n : copied + this.n), change)
      this.sums = { keys: keys + (kv === null ? 0 : 1) - (prevKv === null ? 0 : 1), pastBytes: pastBytes + pastSizeOf(change) }
      return bytes
    })
  }

  /** Writes the versions with which a history begins after revision `upTo`. They may have any order. */
  versions(kvs: ReadonlyArray<KeyValue>, upTo: Revision): Promise<void> {
    return this.write([kvs], (kv) => {
      const { keys, pastBytes } = this.sums
      const isOwn = kv.modRevision <= upTo
      const position = isOwn ? positionOf(kv.modRevision, unordered + (keys % unordered)) : positionOf(upTo, copied + (keys % copied))
      const bytes = this.put(position, { key: kv.key, kv })
      this.sums = { keys: keys + 1, pastBytes }
      return bytes
    })
  }

  /** Gives the length of the record. */
  private put(position: Buffer, write: Write): number {
    const record = encodeRecord(write, this.sums)
    this.database.changes.put(position, record)
    this.written.add(write.key, position)
    const row = rowOf(write.key, position, write.kv !== null)
    this.database.versions.put(row, checksumOf(row))
    return record.length
  }

  private async write<T>(pages: Pages<T>, put: (value: T) => number): Promise<void> {
    const chunks = chunksOf(pages)
    let next = chunks.next()
    function* transaction(): Generator<() => void, void> {
      let [count, bytes] = [0, 0]
      for (; next.done !== true && count < changesPerWrite && bytes < bytesPerWrite; next = chunks.next()) {
        const chunk = next.value
        count += chunk.length
        yield () => chunk.forEach((value) => (bytes += put(value)))
      }
    }
    while (next.done !== true) await this.database.write(transaction())
  }
}

function* chunksOf<T>(pages: Pages<T>): Generator<ReadonlyArray<T>, void> {
  for (const page of pages) for (let at = 0; at === 0 || at < page.length; at += changesPerChunk) yield page.slice(at, at + changesPerChunk)
}

/**
 * Removes the versions that were replaced or deleted from revision `from` on and before revision `to`. Other writes go
 * on meanwhile. After a crash it may begin anew where `goesOn` was last called: there it may also be ended.
 */
export const compact = (
  database: Database,
  versions: DiskVersions,
  { from, to, goesOn }: { readonly from: Revision; readonly to: Revision; readonly goesOn: (reached: Revision) => boolean },
): Promise<void> => {
  const removeAt = (key: Key, row: Buffer | null): void => {
    if (row === null) return
    database.versions.remove(row)
    database.changes.remove(positionIn(row))
  }
  return forEachChange(database, { from, end: positionOf(to, 0) }, goesOn, (position, key, isDelete) => {
    removeAt(key, versions.newest(key, before(position)))
    if (isDelete) removeAt(key, rowOf(key, position, false))
  })
}

/** Removes what a crash left behind: changes after the last revision of the state. */
export const removeAfter = (database: Database, revision: Revision): Promise<void> =>
  forEachChange(
    database,
    { from: nextRevision(revision) },
    () => true,
    (position, key, isDelete) => {
      database.versions.remove(rowOf(key, position, !isDelete))
      database.changes.remove(position)
    },
  )

const forEachChange = async (
  database: Database,
  { from, end }: { readonly from: Revision; readonly end?: Buffer },
  goesOn: (reached: Revision) => boolean,
  act: (position: Buffer, key: Key, isDelete: boolean) => void,
): Promise<void> => {
  for (let start: Buffer | null = positionOf(from, 0); start !== null;) {
    const rows: Parameters<typeof act>[] = []
    for (const { key: position, value } of changesFrom(database, start)) {
      if (end !== undefined && position.compare(end) >= 0) break
      const { key, kv } = readRecord(value)
      if (rows.push([position, key, kv === null]) === changesPerRemoval) break
    }
    await database.write([() => rows.forEach((row) => act(...row))])
    const last: Buffer | undefined = rows.at(-1)?.[0]
    const isOver = last === undefined || rows.length < changesPerRemoval || !goesOn(revisionIn(last))
    start = isOver ? null : Buffer.concat([last, Buffer.of(0)])
  }
}
