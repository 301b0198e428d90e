import { setImmediate as nextTurn } from 'node:timers/promises'
import { Subject } from 'rxjs'
import { type EngineFile, type FileSize, openEngineFile, type Pinned, type Rows, type RowWrite, type TableName } from './engineFile.js'
import type { UntilSpace } from './fullDisk.js'

/** A table of a database. Its writes belong into a batch of `write`. */
export interface Table extends Rows {
  readonly put: (key: Uint8Array, value: Uint8Array) => void
  readonly remove: (key: Uint8Array) => void
}

/** The tables of a state. They may move to another file between two turns, so no read may last longer than its turn. */
export class Database {
  /** All changes, by revision. */
  readonly changes = this.table('changes')
  /** Where the versions of each key are among the changes. */
  readonly versions = this.table('versions')
  /** Everything else: a row for the state, and one for each session, idempotency key, lease and key with a lease. */
  readonly others = this.table('others')
  /** Emits the writes of each transaction when it has ended, even if it has failed. */
  readonly written$ = new Subject<ReadonlyArray<RowWrite>>()
  /** The number of rows that it was told to remove. */
  removals = 0
  /** The writes of the batch that is being gathered. */
  private gathered: RowWrite[] = []
  private readonly commits = new Set<Promise<void>>()
  /** Writes wait for this. */
  private held: Promise<unknown> | null = null

  constructor(
    private file: EngineFile,
    private readonly untilSpace: UntilSpace,
  ) {}

  /**
   * Executes these batches of writes as a whole. Other work gets a turn between two batches. Resolves when they
   * would survive a power loss. On a full disk it waits for space.
   */
  async write(batches: Iterable<() => void>): Promise<void> {
    const writes: RowWrite[] = []
    let isFirst = true
    for (const batch of batches) {
      if (!isFirst) await nextTurn()
      isFirst = false
      this.gathered = writes
      batch()
      this.gathered = []
    }
    return this.untilSpace(() => this.commit(writes))
  }

  /** True while the thread writes to the file. */
  isWriting(): boolean {
    return this.commits.size > 0
  }

  size(): FileSize {
    return this.file.size()
  }

  get pageBytes(): number {
    return this.file.pageBytes
  }

  /** Calls `use` between two writes, when the headers of the file stand still. It gets the pages of that moment. */
  async pin<A>(use: (pinned: Pinned) => A): Promise<A> {
    while (this.isWriting()) await Promise.allSettled(this.commits)
    return use(this.file.pin())
  }

  /** No write begins while `work` runs. Reads go on. */
  async holdWrites(work: () => Promise<void>): Promise<void> {
    const working = work().finally(() => (this.held = null))
    this.held = working.catch(() => undefined)
    return working
  }

  /**
   * Goes on in the file that `next` gives, which must have the same rows. Nothing is written while `next` runs, and
   * reads go on. If it gives null, the database stays in its file. If it fails, all later writes fail too: it is
   * unknown then which of the files counts.
   */
  async moveTo(next: () => Promise<EngineFile | null>): Promise<void> {
    const former = this.file
    const move = async (): Promise<void> => {
      await Promise.allSettled(this.commits)
      this.file = (await next()) ?? former
      this.held = null
    }
    await (this.held = move())
    if (this.file !== former) await former.close()
  }

  close(): Promise<void> {
    return this.file.close()
  }

  private async commit(writes: ReadonlyArray<RowWrite>): Promise<void> {
    while (this.held !== null) await this.held
    const commit = this.file.commit(writes).finally(() => {
      this.commits.delete(commit)
      this.written$.next(writes)
    })
    this.commits.add(commit)
    return commit
  }

  private table(table: TableName): Table {
    return {
      put: (key, value) => void this.gathered.push({ table, key, value }),
      remove: (key) => {
        this.removals++
        this.gathered.push({ table, key, value: null })
      },
      getBinary: (key) => this.file.tables[table].getBinary(key),
      getBinaryFast: (key) => this.file.tables[table].getBinaryFast(key),
      doesExist: (key) => this.file.tables[table].doesExist(key),
      getKeys: (range) => this.file.tables[table].getKeys(range),
      getRange: (range) => this.file.tables[table].getRange(range),
    }
  }
}

/** With `noSync` no write waits for the disk, and a power loss may damage the file. */
export const openDatabase = async (path: string, untilSpace: UntilSpace, { noSync = false } = {}): Promise<Database> =>
  new Database(await untilSpace(() => openEngineFile(path, { noSync })), untilSpace)
