import type { TimeSliced } from '../../../timeSlices.js'
import { buildContents, type Contents, withIndexes } from '../../../values/rows/contents.js'
import { above, linesIn } from '../../../values/rows/lines.js'
import { headOfValue, type IndexValue, isIndexValue } from '../../../values/rows/order.js'
import { sortLines } from '../../../values/rows/sorting.js'
import { sharedChangesBetween } from './changes.js'
import { type AnyTable, internals } from '../../../values/tableInternals.js'
import { rowLinesIn, type Span, spanOf } from './span.js'
import { tableOf } from './table.js'

/* The implementation of `where` for tables. */

/** The rows that have one of these values in one of these fields. */
export interface Lookup {
  readonly fields: ReadonlyArray<string>
  readonly values: ReadonlyArray<unknown>
}

/** The result of a lookup, and the table in which it was made. */
export interface LookupResult {
  readonly from: AnyTable
  readonly rows: AnyTable
}

/**
 * A table with the rows of a lookup, and with the same indexes. Each field needs an index of its own. With an `earlier`
 * result it costs as much as the changes since, and shares all other rows with that. Its rows are made when they are
 * first needed, which may be in time slices.
 */
export const lookUpRows = (table: AnyTable, { fields, values }: Lookup, earlier?: LookupResult): AnyTable => {
  const wanted = values.filter(isIndexValue)
  const changes =
    earlier?.rows[internals].isMade === true ? sharedChangesBetween(earlier.from[internals].contents, table[internals].contents) : null
  if (earlier === undefined || changes === null) {
    const spans = fields.flatMap((field) => wanted.map((value) => spanWith(table, field, value)))
    return tableOf(function* () {
      return withIndexes(yield* collectSpans(spans), table[internals].contents.indexes)
    })
  }
  const matches = (row: unknown): boolean => fields.some((field) => valuesAt(row, field).some((one) => wanted.includes(one as IndexValue)))
  return tableOf(function* () {
    let { rows } = earlier
    for (const [i, { key, before, after }] of changes.rows.entries()) {
      if (matches(after)) rows = rows[internals].withRow(key, after)
      else if (matches(before)) rows = rows[internals].withRow(key, undefined)
      if ((i + 1) % changesPerStep === 0) yield
    }
    return rows[internals].contents
  })
}

const changesPerStep = 256

/** A row may be in several spans. */
function* collectSpans(spans: ReadonlyArray<Span>): TimeSliced<Contents> {
  function* found(): Generator<string, void> {
    for (const span of spans) yield* rowLinesIn(span)
  }
  const sorted = yield* sortLines(found(), (line) => [line])
  function* distinct(): Generator<string, void> {
    let last = ''
    for (const line of linesIn(sorted)) if (line !== last) yield (last = line)
  }
  return yield* buildContents(distinct())
}

/** The values under which an item is found. */
export const valuesAt = (item: unknown, field: string): ReadonlyArray<unknown> => {
  const value = (item as Readonly<Record<string, unknown>> | null | undefined)?.[field]
  return Array.isArray(value) ? value : [value]
}

const spanWith = (table: AnyTable, field: string, value: IndexValue): Span => {
  const { name } = table[internals].contents.indexes.find(({ fields }) => fields.length === 1 && fields[0] === field) ?? {}
  if (name === undefined)
    throw new TypeError(`\`where\` needs an index of this field: add \`.index('${field}')\` to the table in \`initial\`.`)
  const contents = table[internals].indexed(name)
  const low = headOfValue(value)
  const index = contents.indexes.find((one) => one.name === name)!
  return spanOf(contents, index, { low, high: above(low), after: null, limit: Infinity, isReversed: false })
}
