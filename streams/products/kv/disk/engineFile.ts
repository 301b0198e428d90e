import { statSync } from 'node:fs'
import { loadEngine } from './engine.js'

export const tableNames = ['others', 'versions', 'changes'] as const
export type TableName = (typeof tableNames)[number]

/** A sorted table of the engine. Reads are answered at once. */
export interface Rows {
  getBinary(key: Uint8Array): Uint8Array | undefined
  /** The same. The bytes are valid until the next read. */
  getBinaryFast(key: Uint8Array): Uint8Array | undefined
  doesExist(key: Uint8Array): boolean
  getKeys(range: Range): Iterable<Buffer>
  getRange(range: Range): Iterable<{ readonly key: Buffer; readonly value: Buffer }>
}

interface Range {
  readonly start?: Uint8Array
  readonly end?: Uint8Array
  readonly limit?: number
  readonly reverse?: true
}

/** A change of a row. Null removes it. */
export interface RowWrite {
  readonly table: TableName
  readonly key: Uint8Array
  readonly value: Uint8Array | null
}

/** A file that the engine has open. A thread of its own writes. */
export interface EngineFile {
  readonly tables: Readonly<Record<TableName, Rows>>
  /** Executes these writes as a whole. */
  commit(writes: ReadonlyArray<RowWrite>): Promise<void>
  size(): FileSize
  readonly pageBytes: number
  /** Keeps the present pages as they are, until `release`. Later writes use other pages. */
  pin(): Pinned
  close(): Promise<void>
}

export interface Pinned {
  readonly path: string
  readonly release: () => void
}

export interface FileSize {
  /** The length of the file. The engine never shortens it. */
  readonly fileBytes: number
  /** The bytes of the pages that have rows. */
  readonly usedBytes: number
  readonly rows: number
}

interface Stats {
  readonly entryCount: number
  readonly pageSize: number
  readonly treeBranchPageCount: number
  readonly treeLeafPageCount: number
  readonly overflowPages: number
}

/** A table as the engine has it: its writes are promises. */
interface EngineTable extends Rows {
  put(key: Uint8Array, value: Uint8Array): unknown
  remove(key: Uint8Array): unknown
  getStats(): Stats
}

/** The part of the package `lmdb` that we use. Its own types do not compile in every program. */
interface Engine {
  readonly open: (options: object) => Root
}

interface Root {
  openDB(options: object): EngineTable
  batch(writes: () => void): Promise<unknown>
  resetReadTxn(): void
  useReadTransaction(): { done(): void }
  close(): Promise<void>
}

/** With `noSync` no write waits for the disk, and a power loss may damage the file. */
export const openEngineFile = async (path: string, { noSync = false } = {}): Promise<EngineFile> => {
  const { open } = (await loadEngine()) as Engine
  const root = open({ ...binary, ...environment, noSync, path })
  try {
    return fileOver(root, path)
  } catch (error) {
    await root.close()
    throw error
  }
}

const fileOver = (root: Root, path: string): EngineFile => {
  const table = (name: TableName): EngineTable => root.openDB({ ...binary, name })
  const tables = { changes: table('changes'), versions: table('versions'), others: table('others') }
  const length = (): number => statSync(path, { throwIfNoEntry: false })?.size ?? 0
  let fileBytes = length()
  let lost: { readonly reason: unknown } | null = null
  const releases = new Set<() => void>()
  return {
    tables,
    pageBytes: tables.others.getStats().pageSize,
    pin: () => {
      const transaction = root.useReadTransaction()
      const release = (): void => {
        if (releases.delete(release)) transaction.done()
      }
      releases.add(release)
      return { path, release }
    },
    commit: async (writes) => {
      if (lost !== null) throw lost.reason
      try {
        await commit(root, tables, writes)
      } catch (reason) {
        if (!isUsable(root, tables.others)) lost = { reason }
        throw reason
      }
      fileBytes = length()
    },
    size: () => {
      const all = lost === null ? tableNames.map((name) => tables[name].getStats()) : []
      const sum = (of: (stats: Stats) => number): number => all.reduce((total, stats) => total + of(stats), 0)
      return { fileBytes, usedBytes: sum(usedBy), rows: sum(({ entryCount }) => entryCount) }
    },
    close: () => {
      for (const release of releases) release()
      return root.close()
    },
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

const commit = async (root: Root, tables: Readonly<Record<TableName, EngineTable>>, writes: ReadonlyArray<RowWrite>): Promise<void> => {
  // Most writes of a batch give the same promise.
  const promises = new Set<unknown>()
  promises.add(
    root.batch(() => {
      for (const { table, key, value } of writes) promises.add(value === null ? tables[table].remove(key) : tables[table].put(key, value))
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
const isUsable = (root: Root, table: Rows): boolean => {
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
