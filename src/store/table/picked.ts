import { atOnce } from '../../service/timeSlices.js'
import { filling } from '../rows/contents.js'
import { above } from '../rows/lines.js'
import { headOfValue, type IndexValue, isIndexValue } from '../rows/order.js'
import { sharedChangesBetween } from './changes.js'
import { type AnyTable, inside } from './inside.js'
import { rowLinesIn, spanOf } from './span.js'

/** The rows that have one of these values in one of these fields. */
export interface Lookup {
  readonly fields: ReadonlyArray<string>
  readonly values: ReadonlyArray<unknown>
}

/** The result of a lookup, and the table in which it was made. */
export interface Picked {
  readonly from: AnyTable
  readonly rows: AnyTable
}

/**
 * A table with the rows of a lookup, and with the same indexes. Each field needs an index of its own. With an `earlier`
 * result it costs as much as the changes since, and shares all other rows with that.
 */
export const picked = (table: AnyTable, { fields, values }: Lookup, earlier?: Picked): AnyTable => {
  const wanted = values.filter(isIndexValue)
  const changes = earlier && sharedChangesBetween(earlier.from[inside].contents, table[inside].contents)
  if (earlier === undefined || changes === null || changes === undefined) {
    const lines = new Set(fields.flatMap((field) => wanted.flatMap((value) => linesWith(table, field, value))))
    return table[inside].withContents(atOnce(filling([...lines].sort())))
  }
  const matches = (row: unknown): boolean => fields.some((field) => valuesAt(row, field).some((one) => wanted.includes(one as IndexValue)))
  return changes.rows.reduce((rows, { key, before, after }) => {
    if (matches(after)) return rows[inside].withRow(key, after)
    return matches(before) ? rows[inside].withRow(key, undefined) : rows
  }, earlier.rows)
}

/** The values under which an item is found. */
export const valuesAt = (item: unknown, field: string): ReadonlyArray<unknown> => {
  const value = (item as Readonly<Record<string, unknown>> | null | undefined)?.[field]
  return Array.isArray(value) ? value : [value]
}

const linesWith = (table: AnyTable, field: string, value: IndexValue): ReadonlyArray<string> => {
  const { name } = table[inside].contents.indexes.find(({ fields }) => fields.length === 1 && fields[0] === field) ?? {}
  if (name === undefined)
    throw new TypeError(`\`where\` needs an index of this field: add \`.index('${field}')\` to the table in \`initial\`.`)
  const contents = table[inside].indexed(name)
  const low = headOfValue(value)
  const query = { low, high: above(low), after: null, limit: Infinity, isReversed: false }
  return [
    ...rowLinesIn(
      spanOf(
        contents,
        contents.indexes.find((index) => index.name === name)!,
        query,
      ),
    ),
  ]
}
