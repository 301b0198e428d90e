import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Base } from '../../../../src/products/kv/base.js'
import { changesOf, type Edit } from '../../../../src/products/kv/edit.js'
import type { KeyValue } from '../../../../src/products/kv/keyValue.js'
import { nextRevision, revision, type Revision } from '../../../../src/products/kv/ids.js'
import { draftOver, headOf } from '../../../../src/products/kv/head.js'
import { beginLayer } from '../../../../src/products/kv/layers.js'
import type { KvLimits } from '../../../../src/products/kv/limits.js'
import { emptyStore, seal, type KvStore } from '../../../../src/products/kv/store.js'
import { type Term, term } from '../../../../src/raft/ids.js'
import type { BloomFilter } from './bloomFilter.js'
import { compact, HistoryWriter, removeAfter } from './history.js'
import type { Readers } from './readers.js'
import type { StateFile } from './stateFiles.js'
import { writeState } from './stateRow.js'
import { type MemoryTables, readingTables, tablesOf, writeCount, writeTables } from './tables.js'
import { DiskVersions } from './versions.js'
import { WrittenKeys } from './writtenKeys.js'

/** A store as it was at some moment, and the edits that led there from the last one that was written. */
export interface Moment {
  readonly store: KvStore
  readonly tables: MemoryTables
  /** The term of the last command. */
  readonly term: Term
  readonly edits: ReadonlyArray<Edit>
}

export interface Opened {
  readonly written: WrittenStore
  readonly store: KvStore
  readonly term: Term
}

/** The store in a file. Its moments are written one after another, each as a whole. */
export class WrittenStore {
  private readonly versions: DiskVersions
  private readonly history: HistoryWriter
  /** Resolves when the compaction that runs has ended. */
  compacting: Promise<void> | null = null
  private isClosed = false
  /** Older revisions cannot be read any more. */
  private spared: Revision

  private constructor(
    public file: Omit<StateFile, 'state'>,
    private readonly readers: Readers,
    private tables: MemoryTables,
    /** The rows that older revisions need were removed. */
    private compacted: Revision,
    filter?: BloomFilter,
  ) {
    this.spared = compacted
    const note = (at: Revision): void => {
      if (at < this.spared - 1) throw new Error(`revision ${at} was compacted while it was being read: read again, and faster`)
      readers.note(at)
    }
    const keys = new WrittenKeys(filter)
    this.history = new HistoryWriter(file.database, { keys: 0, pastBytes: 0 }, keys)
    this.versions = new DiskVersions(file.database, note, readers.onFailure, keys)
  }

  /** For a new file. An empty filter for its `keys` makes the first write of each key faster. */
  static begin(file: Omit<StateFile, 'state'>, readers: Readers, keys?: BloomFilter): WrittenStore {
    return new WrittenStore(file, readers, tablesOf(emptyStore()), revision(1), keys)
  }

  /** Reads the store in a file: everything but its keys and its history. */
  static async open({ state, ...file }: StateFile, readers: Readers, limits: Partial<KvLimits>): Promise<Opened> {
    const written = WrittenStore.begin(file, readers)
    if (state === null) return { written, store: beginLayer(emptyStore(limits)), term: term(0) }
    const { head, sums, compacted } = state
    written.history.sums = sums
    written.compacted = written.spared = compacted
    await removeAfter(file.database, head.revision)
    const draft = draftOver(head, written.base(head.revision))
    for (const reading = readingTables(file.database, draft); reading.next().done !== true;) await nextTurn()
    const store = seal(draft)
    written.tables = tablesOf(store)
    return { written, store, term: state.term }
  }

  /** Writes versions with which the history begins after revision `upTo`. */
  async writeVersions(kvs: ReadonlyArray<KeyValue>, upTo: Revision): Promise<Base> {
    this.compacted = this.spared = nextRevision(upTo)
    await this.history.versions(kvs, upTo)
    return this.base(upTo)
  }

  /** Writes changes. Without a moment after them they count for nothing. */
  async writeChanges(edits: ReadonlyArray<Edit>, upTo: Revision): Promise<Base> {
    if (edits.length > 0) await this.history.changes(changesOf(edits))
    return this.base(upTo)
  }

  /** Writes a moment, and gives the base that has it. */
  async write({ store, tables, term, edits }: Moment): Promise<Base> {
    const { database } = this.file
    const base = await this.writeChanges(edits, store.revision)
    const others = (): void => {
      writeTables(database, this.tables, tables)
      writeCount(database, tables, store.appliedIndex)
      writeState(database, { head: headOf(store), term, sums: this.history.sums, compacted: this.compacted })
    }
    await database.write([others])
    this.tables = tables
    return base
  }

  /**
   * Removes what the store has forgotten, as far as readers allow. Moments can be written meanwhile. Gives false if
   * some of it is left.
   */
  async compact({ compactRevision: to, alarms }: KvStore): Promise<boolean> {
    const end = this.readers.spared(to, alarms.length > 0 ? 'alarmed' : 'usually')
    if (this.compacting !== null || end <= this.compacted) return this.compacted >= to
    this.spared = end
    const goesOn = (reached: Revision): boolean => {
      this.compacted = reached
      return !this.isClosed
    }
    await (this.compacting = compact(this.file.database, this.versions, { from: this.compacted, to: end, goesOn }).then(() => {
      if (!this.isClosed) this.compacted = end
      this.compacting = null
    }))
    return this.compacted >= to
  }

  close(): Promise<void> {
    this.isClosed = true
    return this.file.database.close()
  }

  private base(upTo: Revision): Base {
    return this.versions.base(upTo, this.history.sums)
  }
}
