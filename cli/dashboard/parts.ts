import * as t from 'io-ts'
import { formerKey, withPlainKeys } from '../../src/escapedKeys.js'
import { printable } from '../../streams/base/text/printable.js'
import type { Branch, Fields, Leaf, Path, Rows, TableSummary } from '../../streams/replica/admin/dashboard.js'
import { shorten } from '../archive/values.js'
import { counted } from '../view/format.js'

/* Turns a replica's JSON, with its marks, into short texts for the page. */

const maxFields = 500
const maxColumns = 8
const maxLineLength = 60

const TableMark = t.type({ $table: t.type({ rows: t.number, indexes: t.array(t.string) }) })
const MoreMark = t.type({ $more: t.number })
const LargeMark = t.type({ $large: t.boolean })

const parse = (json: string): unknown => JSON.parse(withPlainKeys(json))

const jsonOf = (value: unknown): string =>
  JSON.stringify(value).replace(/(?<=[{,])"(\$#[\d,]+)":/g, (_, key: string) => `${JSON.stringify(formerKey(key))}:`)

/** The fields or items of a value under the keys of a path. A single `$` begins a mark, and a user's `$` is doubled. */
const childrenOf = (value: unknown): ReadonlyArray<readonly [key: string, child: unknown]> =>
  Object.entries(typeof value === 'object' && value !== null ? value : {})
    .map(([key, child]: [string, unknown]) => [formerKey(key), child] as const)
    .filter(([key, child]) => (Array.isArray(value) ? !MoreMark.is(child) : !/^\$(?!\$)/.test(key)))
    .map(([key, child]) => [key.replace(/^\$/, ''), child])

const tablesIn = (value: unknown, path: Path, depth: number): ReadonlyArray<TableSummary> => {
  if (TableMark.is(value)) return [{ path, ...value.$table }]
  return depth === 0 ? [] : childrenOf(value).flatMap(([key, child]) => tablesIn(child, [...path, key], depth - 1))
}

const previewOf = (value: unknown): string => {
  if (TableMark.is(value)) return `a table of ${counted(value.$table.rows, 'row')}`
  if (LargeMark.is(value)) return 'a large value'
  if (tablesIn(value, [], 1).length === 0) return shorten(jsonOf(value))
  return shorten(
    fieldsOf(value)
      .map((field) => field.join(': '))
      .join(' · '),
  )
}

const fieldsOf = (value: unknown, textOf = previewOf): Fields =>
  childrenOf(value)
    .slice(0, maxFields)
    .map(([key, child]) => [key, textOf(child)])

const isRecord = (value: unknown): boolean => !Array.isArray(value) && childrenOf(value).length > 0

/** A long record, or a long list of records, gets a line for each of its parts. */
const outlineOf = (value: unknown): string => {
  const preview = previewOf(value)
  const hasLines = isRecord(value) || (Array.isArray(value) && value.some(isRecord))
  if (!hasLines || preview.length <= maxLineLength) return preview
  const lines = fieldsOf(value).map(([key, text]) => (Array.isArray(value) ? text : `${printable(key)}: ${text}`))
  return shorten(lines.join('\n'))
}

/** Records count as one kind if all have the first field of the first one. */
const rowsIn = (value: unknown): Branch['rows'] => {
  const children = childrenOf(value).slice(0, maxFields)
  const rows = children.map(([key, child]) => ({ key, fields: isRecord(child) ? fieldsOf(child) : [] }))
  const [column] = rows[0]?.fields[0] ?? []
  const areAlike = rows.length > 1 && rows.every(({ fields }) => fields.some(([name]) => name === column))
  return areAlike ? withFirstColumns(rows) : null
}

/** Reads a line of a table. A row that is not a record has the one field `value`. */
export const rowIn = (line: string): Rows['rows'][number] => {
  const [key = '', json = ''] = line.split('\t')
  const fields = json.startsWith('{') ? fieldsOf(parse(json)) : []
  return { key: JSON.parse(key) as string, fields: fields.length > 0 ? fields : [['value', shorten(json)]] }
}

/** All rows keep the same columns, because an empty cell says that its row lacks the field. */
export const withFirstColumns = (rows: Rows['rows']): Rows['rows'] => {
  const columns = [...new Set(rows.flatMap(({ fields }) => fields.map(([name]) => name)))].slice(0, maxColumns)
  return rows.map(({ key, fields }) => ({ key, fields: fields.filter(([name]) => columns.includes(name)) }))
}

export const valueIn = (json: string, path: Path): Branch | Leaf => {
  const value = parse(json)
  const fields = fieldsOf(value, outlineOf)
  if (fields.length === 0) return { _tag: 'Leaf', text: json }
  const end: unknown = Array.isArray(value) ? value.at(-1) : value
  const more = MoreMark.is(end) ? end.$more : childrenOf(value).length - fields.length
  const tables = tablesIn(value, path, 2)
  return { _tag: 'Branch', fields, more, rows: tables.length === 0 ? rowsIn(value) : null, tables }
}
