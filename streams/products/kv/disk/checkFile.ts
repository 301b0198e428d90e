import { statSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import type { StoreHead } from '../../../../src/products/kv/head.js'
import { Damage } from './damage.js'
import type { Page } from './page.js'
import { PagesFile, readingPages, type Row } from './pages.js'
import { lendVersionOf, versionOf } from './record.js'
import { checksumBytes, checkVersion, readRow } from './row.js'
import { decodeState, isState } from './stateRow.js'
import { checkingTables } from './tables.js'

/** Identifies a state: it includes everything up to the command at `index`. */
export interface StateSummary extends Pick<StoreHead, 'hashCheck'> {
  readonly index: number
  readonly revision: number
}

/** Hears now and then how many rows were checked. */
export type OnChecked = (rows: number) => void

/** Files that end earlier may have been begun when the power failed. */
const beginningBytes = 1 << 16
const tables = ['changes', 'others', 'versions']
/** So much is checked in a few milliseconds. */
export const perChunk = { rows: 1_024, bytes: 1 << 20 }

/** Reads and checks all of a file. Null if it was not completed. Throws `Damage`. */
export const checkFile = (path: string, onChecked: OnChecked = () => undefined): StateSummary | null => {
  if (isUnfinished(path)) return null
  for (const chunks = checking(path); ;) {
    const { done, value } = chunks.next()
    if (done === true) return value
    onChecked(value)
  }
}

/** True for a file without its headers: LMDB writes them first, and all else counts after the next sync. */
export const isUnfinished = (path: string): boolean => {
  try {
    return readingPages(path, () => false)
  } catch (error) {
    return error instanceof Damage && statSync(path).size < beginningBytes
  }
}

/** Checks all of a file, and yields the number of rows so far after each chunk. */
export function* checking(path: string): Generator<number, StateSummary | null> {
  const file = PagesFile.open(path)
  try {
    const summary = yield* checkingAllButHistory(file, path)
    // Each change has one row in both tables. So these are the same sums, in any order.
    let [sum, rows, bytes] = [0, 0, 0]
    for (const table of historyTables) {
      for (const leaf of file.leavesOf(table)) {
        for (let i = 0; i < leaf.count; i++) {
          sum ^= checkRow(file, table, leaf, i)
          if (++rows % perChunk.rows !== 0 && (bytes += leaf.valueBytes(i)) < perChunk.bytes) continue
          bytes = 0
          yield file.countOf('others') + rows
        }
      }
    }
    if (sum !== 0) throw otherChanges()
    return summary
  } finally {
    file.close()
  }
}

export const historyTables = ['versions', 'changes'] as const

/** Checks a row of the history by itself. Gives the CRC-32 of the row that its change has in `versions`. */
export const checkRow = (file: PagesFile, table: (typeof historyTables)[number], leaf: Page, i: number): number =>
  sumOfUsualRow(table, leaf, i) ?? crc32(checkedVersion(table, { key: leaf.key(i), value: file.valueOf(leaf, i) }))

const checkedVersion = (table: (typeof historyTables)[number], { key, value }: Row): Buffer => {
  if (table === 'versions') {
    checkVersion(key, value)
    return key
  }
  readRow(value)
  return versionOf(key, value)
}

/**
 * The CRC-32 of what `checkedVersion` gives, several times as fast. Null for a row that needs that function: a damaged
 * one, one of a former release, or one with a large value or a long key.
 */
const sumOfUsualRow = (table: (typeof historyTables)[number], leaf: Page, i: number): number | null => {
  const dataAt = leaf.dataAt(i)
  const sumAt = leaf.endOf(i) - checksumBytes
  if (leaf.flags(i) !== 0 || sumAt < dataAt) return null
  const key = leaf.view(leaf.keyAt(i), dataAt)
  const sum = leaf.bytes.readUInt32LE(sumAt)
  if (table === 'versions') return sumAt === dataAt && crc32(key) === sum ? sum : null
  const record = leaf.view(dataAt, sumAt)
  const row = crc32(record) === sum ? lendVersionOf(key, record) : null
  return row && crc32(row)
}

/** Checks what a store reads when it opens. Yields the number of rows so far. */
export function* checkingAllButHistory(file: PagesFile, path: string): Generator<number, StateSummary | null> {
  const others = file.rowsOf('others')
  const { value: first } = others.next()
  const head = first !== undefined && isState(first.key) ? decodeState(first.value, path).head : null
  // The tables are made one after another, before any row.
  const [names, rows] = [file.tableNames(), tables.reduce((sum, name) => sum + file.countOf(name), 0)]
  if (names.some((name) => !tables.includes(name)) || (rows > 0 && names.length < tables.length)) throw new Damage('a table is missing')
  if (head === null && first !== undefined) throw new Damage('the row of its state is missing')
  if (head !== null) yield* checkingTables(others, file.countOf('others') - 1, head.appliedIndex)
  if (file.countOf('changes') !== file.countOf('versions')) throw otherChanges()
  file.checkFreePages()
  return head && { index: head.appliedIndex, revision: head.revision, ...(head.hashCheck && { hashCheck: head.hashCheck }) }
}

const otherChanges = (): Damage => new Damage('its tables do not have the same changes')
