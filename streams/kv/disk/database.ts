import { setImmediate as nextTurn } from 'node:timers/promises'
import { loadEngine } from './engine.js'
import type { UntilSpace } from './fullDisk.js'

/** A sorted table of the engine. Reads are answered at once. */
export interface Table {
  readonly put: (key: Uint8Array, value: Uint8Array) => void
  readonly remove: (key: Uint8Array) => void
  getBinary(key: Uint8Array): Uint8Array | undefined
  /** The same. The bytes are valid until the next read. */
  getBinaryFast(key: Uint8Array): Uint8Array | undefined
  doesExist(key: Uint8Array): boolean
  getKeys(range: Range): Iterable<Buffer>
  getRange(range: Range): Iterable<{ readonly key: Buffer; readonly value: Buffer }>
  getStats(): Stats
}

interface Range {
  readonly start?: Uint8Array
  readonly end?: Uint8Array
  readonly limit?: number
  readonly reverse?: true
}

interface Stats {
  readonly pageSize: number
  readonly treeBranchPageCount: number
  readonly treeLeafPageCount: number
  readonly overflowPages: number
}

/** A table as the engine has it: its writes are promises. */
type Rows = Omit<Table, 'put' | 'remove'> & {
  readonly put: (key: Uint8Array, value: Uint8Array) => unknown
  readonly remove: (key: Uint8Array) => unknown
}

/** The part of the package `lmdb` that we use. Its own types do not compile in every program. */
interface Engine {
  readonly open: (options: object) => Root
}

interface Root {
  openDB(options: object): Rows
  batch(writes: () => void): Promise<unknown>
  resetReadTxn(): void
  close(): Promise<void>
}

/** The file of a state. A thread of its own writes. */
export interface Database {
  /** All changes, by revision. */
  readonly changes: Table
  /** Where the versions of each key are among the changes. */
  readonly versions: Table
  /** Everything else: a row for the state, and one for each session, idempotency key, lease and key with a lease. */
  readonly others: Table
  /**
   * Executes these batches of writes as a whole. Other work gets a turn between two batches. Resolves when they
   * would survive a power loss. On a full disk it waits for space.
   */
  readonly write: (batches: Iterable<() => void>) => Promise<void>
  /** True while the thread writes to the file. */
  isWriting(): boolean
  /** The bytes that are in use in the file. */
  usedBytes(): number
  close(): Promise<void>
}

/** With `noSync` no write waits for the disk, and a power loss may damage the file. */
export const openDatabase = async (file: string, untilSpace: UntilSpace, { noSync = false } = {}): Promise<Database> => {
  const { open } = (await loadEngine()) as Engine
  /** The writes of the batch that is being gathered. Each returns a promise of the engine. */
  let gathered: (() => unknown)[] = []
  const tableIn = (root: Root, name: string): Table => {
    const rows = root.openDB({ ...binary, name })
    const { put, remove } = rows
    return Object.assign(rows, {
      put: (key: Uint8Array, value: Uint8Array): void => void gathered.push(() => put.call(rows, key, value)),
      remove: (key: Uint8Array): void => void gathered.push(() => remove.call(rows, key)),
    })
  }
  const { root, tables } = await untilSpace(async () => {
    const root = open({ ...binary, ...environment, noSync, path: file })
    try {
      return { root, tables: { changes: tableIn(root, 'changes'), versions: tableIn(root, 'versions'), others: tableIn(root, 'others') } }
    } catch (error) {
      await root.close()
      throw error
    }
  })
  let lost: { readonly reason: unknown } | null = null
  let commits = 0
  const commitUnlessLost = async (batch: typeof gathered): Promise<void> => {
    if (lost !== null) throw lost.reason
    try {
      commits++
      await commit(root, batch)
    } catch (reason) {
      if (!isUsable(root, tables.others)) lost = { reason }
      throw reason
    } finally {
      commits--
    }
  }
  return {
    ...tables,
    write: async (slices) => {
      const batch: typeof gathered = []
      let isFirst = true
      for (const slice of slices) {
        if (!isFirst) await nextTurn()
        isFirst = false
        gathered = batch
        slice()
        gathered = []
      }
      return untilSpace(() => commitUnlessLost(batch))
    },
    isWriting: () => commits > 0,
    usedBytes: () => Object.values(tables).reduce((bytes, one) => bytes + usedBy(one.getStats()), 0),
    close: () => root.close(),
  }
}

const binary = { encoding: 'binary', keyEncoding: 'binary', cache: false }
// With `overlappingSync` a failed sync is not reported. The engine's own batch for each turn would have a promise of
// which we hear nothing. Neighbouring keys have their values anywhere, so reading ahead only makes a read wait longer.
const environment = {
  noSubdir: true,
  noReadAhead: true,
  permissionsMode: 0o600,
  maxDbs: 3,
  overlappingSync: false,
  eventTurnBatching: false,
}

const commit = async (root: Root, writes: ReadonlyArray<() => unknown>): Promise<void> => {
  const promises: unknown[] = []
  promises.push(
    root.batch(() => {
      for (const write of writes) promises.push(write())
    }),
  )
  try {
    await Promise.all(promises)
  } catch (error) {
    throw await reasonOf(error)
  }
  root.resetReadTxn()
}

/** False after a failed write of the file's header. The engine then fails each read, and never answers a write. */
const isUsable = (root: Root, table: Table): boolean => {
  try {
    root.resetReadTxn()
    table.getBinaryFast(Buffer.of(0))
    return true
  } catch {
    return false
  }
}

/** The engine tells why a write has failed in a promise of its own, which always fails. */
const reasonOf = (error: unknown): Promise<unknown> =>
  Promise.resolve((error as { readonly commitError?: unknown }).commitError).then(
    () => error,
    (reason: unknown) => reason,
  )

const usedBy = ({ pageSize, treeBranchPageCount, treeLeafPageCount, overflowPages }: Stats): number =>
  pageSize * (treeBranchPageCount + treeLeafPageCount + overflowPages)
