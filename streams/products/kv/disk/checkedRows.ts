import { Damage } from './damage.js'
import type { Database, Table } from './database.js'
import type { Row } from './pages.js'
import { positionIn } from './rowKeys.js'
import { versionOf } from './record.js'
import { checkVersion } from './row.js'

/*
 * Searches in the tables of the history. A changed bit in a key hides its row, or leads the search to another position.
 * So a search also checks the row before its start. If both are as they were written, no row belongs between them.
 */

type History = Pick<Database, 'changes' | 'versions'>

/** The rows of `versions` from `start` on. Throws `Damage`. Read one row beyond a range, to know that it ends there. */
export const versionsFrom = ({ changes, versions }: History, start: Buffer): Iterable<Row> =>
  rowsFrom(versions, start, false, ({ key, value }) => {
    if (checkVersion(key, value)) return true
    // Without a checksum, its change must say the same.
    const position = positionIn(key)
    const record = changes.getBinaryFast(position)
    return record !== undefined && versionOf(position, record).equals(key)
  })

/** The same for `changes`. The checksum of a record does not include its position, but its row in `versions` does. */
export const changesFrom = ({ changes, versions }: History, start: Buffer): Iterable<Row> =>
  rowsFrom(changes, start, changes.doesExist(start), ({ key, value }) => versions.getBinaryFast(versionOf(key, value)) !== undefined)

/** With `isRow` there is a row at `start`, so none before it can matter. */
function* rowsFrom(table: Table, start: Buffer, isRow: boolean, isSound: (row: Row) => boolean): Generator<Row, void> {
  const [before] = isRow ? [] : table.getRange({ start, reverse: true, limit: 1 })
  if (before !== undefined && (before.key.compare(start) > 0 || !isSound(before))) throw misplaced()
  let last: Buffer | undefined
  for (const row of table.getRange({ start })) {
    if (!(last === undefined ? row.key.compare(start) >= 0 : row.key.compare(last) > 0) || !isSound(row)) throw misplaced()
    // At a row that it cannot read, the engine may end as if the table did.
    if (last === undefined && before === undefined && !isRow) checkEnd(table, row.key, {})
    last = row.key
    yield row
  }
  checkEnd(table, last ?? before?.key, { reverse: true })
}

/** Checks that a key is the first of a table, or the last. Without a key, the table must be empty. */
const checkEnd = (table: Table, key: Buffer | undefined, direction: { readonly reverse?: true }): void => {
  const [end] = table.getKeys({ ...direction, limit: 1 })
  if (end === undefined ? key !== undefined : key === undefined || !end.equals(key)) throw misplaced()
}

const misplaced = (): Damage => new Damage('a row is not where it was written')
