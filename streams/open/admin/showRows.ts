import { buildIndexes, type Contents, type Index, jsonOfLine } from '../../../src/store/rows/contents.js'
import { headOfValueOrNull } from '../../../src/store/rows/entries.js'
import { above } from '../../../src/store/rows/lines.js'
import { headOfKey, headOfLine, keyOfHead } from '../../../src/store/rows/order.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { nextOf, rowLinesIn, type Span, type SpanBounds, spanOf } from '../../../src/store/table/span.js'
import { joinIntoChunks, withoutBareMarks } from '../../../src/store/values/json.js'
import type { Caller } from './answers.js'
import type { Range, Shown } from './protocol.js'

const defaultLimit = 100

/** Writes a line for each row: its key as JSON, a tab, and its JSON. No row is parsed. Throws `InvalidOption`. */
export const showRows = async (contents: Contents, range: Range, write: Caller['write']): Promise<Shown['page']> => {
  const wanted = range.by === undefined ? null : indexBy(contents, range.by, range)
  const query = queryOf(range, wanted)
  const index = wanted === null ? null : await built(contents, wanted, () => write(''))
  const [page, all] = [spanOf(contents, index, query), spanOf(contents, index, { ...query, limit: Infinity })]
  for (const piece of joinIntoChunks(linesIn(page))) await write(piece)
  const next = query.limit === 0 ? null : nextOf(page)
  const mayLackRows = contents.indexes.length === 0 && range.is?.length !== index?.fields.length
  const leftOut = mayLackRows ? (index?.leftOut ?? 0) : 0
  return { count: all.end - all.start, next: next === null ? null : tokenOf(index, next), ...(leftOut > 0 && { leftOut }) }
}

function* linesIn(span: Span): Generator<string, void> {
  for (const line of rowLinesIn(span)) yield `${JSON.stringify(keyOfHead(headOfLine(line)))}\t${withoutBareMarks(jsonOfLine(line))}\n`
}

/** Without the definitions of its indexes, as in an archive, a table knows only their fields. */
export const indexesOf = ({ indexes, counted }: Contents): ReadonlyArray<Index> =>
  indexes.length > 0 ? indexes : counted.indexes.map((fields) => ({ name: fields.join(), fields, entries: null }))

/** The shortest index that begins with these fields, and that has null if the search asks for it. */
const indexBy = (contents: Contents, by: ReadonlyArray<string>, { is, from, to }: Range): Index => {
  const indexes = [...indexesOf(contents)].sort((a, b) => a.fields.length - b.fields.length)
  const fitting = indexes.filter(({ fields }) => by.every((field, i) => field === fields[i]))
  const [shortest] = fitting
  if (shortest === undefined) {
    const known = indexes.map(({ fields }) => fields.join()).join(' or ') || 'the table has none'
    throw new InvalidOption('--by', `takes the first fields of an index: ${known}. For other fields, search the output of --all`)
  }
  const bounds = [is, from, to]
  if (!bounds.some((values) => values?.includes(null))) return shortest
  const found = contents.indexes.length === 0 ? { ...shortest, withNull: true } : fitting.find(({ withNull }) => withNull)
  if (found !== undefined && bounds.every((values) => values?.[0] !== null)) return found
  throw new InvalidOption(
    'null',
    'is found only by an index with `withNull`, after its first field. For the string, write "null" in quotes',
  )
}

const built = async (contents: Contents, index: Index, pause: () => Promise<void>): Promise<Index> => {
  const work = buildIndexes({ ...contents, indexes: [index] })
  for (let step = work.next(); ; step = work.next()) {
    if (step.done === true) return step.value.indexes[0]!
    await pause()
  }
}

const queryOf = (range: Range, index: Index | null): SpanBounds => {
  const { by = ['the key'], after, limit = defaultLimit, reverse = false } = range
  const boundOf = (name: 'is' | 'from' | 'to'): string | null => {
    const values = range[name]
    if (values === undefined) return null
    if (values.length === 0 || values.length > by.length)
      throw new InvalidOption(`--${name}`, `takes a value for ${by.join(', then for ')}, and got ${values.length}`)
    return index === null ? headOfKey(String(values[0])) : values.map(headOfValueOrNull).join('')
  }
  const is = boundOf('is')
  const bounds = is === null ? { low: boundOf('from'), high: boundOf('to') } : { low: is, high: above(is) }
  return { ...bounds, after: after === undefined ? null : afterIn(after, index), limit: limit ?? Infinity, isReversed: reverse }
}

/** A place in a table as a word that any shell passes on. It names its order: in another one it would skip rows. */
const tokenOf = (index: Index | null, after: string): string =>
  Buffer.from(JSON.stringify([after, index?.fields ?? []])).toString('base64url')

const afterIn = (token: string, index: Index | null): string => {
  try {
    const [after] = JSON.parse(Buffer.from(token, 'base64url').toString()) as ReadonlyArray<unknown>
    if (typeof after === 'string' && tokenOf(index, after) === token) return after
  } catch {
    // It is no token at all, which gets the same advice.
  }
  throw new InvalidOption('--after', 'takes the word that the page before has printed, with the same --by. To begin at a key, use --from')
}
