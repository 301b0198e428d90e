import { buildIndexes, type Contents, type Index, jsonOfLine } from '../../../../src/values/rows/contents.js'
import { headOfValueOrNull } from '../../../../src/values/rows/entries.js'
import { above } from '../../../../src/values/rows/lines.js'
import { requiredBy } from '../../../../src/values/rows/nulls.js'
import { headOfKey, headOfLine, keyOfHead } from '../../../../src/values/rows/order.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { nextOf, rowLinesIn, type Span, type SpanBounds, spanOf } from '../../../../src/products/store/table/span.js'
import { joinIntoChunks, withoutBareMarks } from '../../../../src/values/json.js'
import type { Caller } from '../../../replica/admin/answers.js'
import type { AdminRange, Shown } from '../../../replica/admin/protocol.js'

const defaultLimit = 100

/** Writes a line for each row: its key as JSON, a tab, and its JSON. No row is parsed. Throws `InvalidOption`. */
export const showRows = async (contents: Contents, range: AdminRange, write: Caller['write']): Promise<Shown['page']> => {
  const wanted = range.by === undefined ? null : indexBy(contents, range.by)
  const query = queryOf(range, wanted)
  const index = wanted === null ? null : await built(contents, wanted, () => write(''))
  const page = spanOf(contents, index, query)
  const all = spanOf(contents, index, { ...query, limit: Infinity })
  for (const piece of joinIntoChunks(linesIn(page))) await write(piece)
  const next = query.limit === 0 ? null : nextOf(page)
  return { count: all.size, next: next === null ? null : tokenOf(index, next) }
}

function* linesIn(span: Span): Generator<string, void> {
  for (const line of rowLinesIn(span)) yield `${JSON.stringify(keyOfHead(headOfLine(line)))}\t${withoutBareMarks(jsonOfLine(line))}\n`
}

/** Without the definitions of its indexes, as in a backup, a table knows only their fields. */
export const indexesOf = ({ indexes, counted }: Contents): ReadonlyArray<Index> =>
  indexes.length > 0 ? indexes : counted.indexes.map((fields) => ({ name: fields.join(), fields, entries: null }))

/** The shortest index that begins with these fields. */
const indexBy = (contents: Contents, by: ReadonlyArray<string>): Index => {
  const indexes = [...indexesOf(contents)].sort((a, b) => a.fields.length - b.fields.length)
  const shortest = indexes.find(({ fields }) => by.every((field, i) => field === fields[i]))
  if (shortest !== undefined) return shortest
  const known = indexes.map(({ fields }) => fields.join()).join(' or ') || 'the table has none'
  throw new InvalidOption('--by', `takes the first fields of an index: ${known}. For other fields, search the output of --all`)
}

const built = async (contents: Contents, index: Index, pause: () => Promise<void>): Promise<Index> => {
  const work = buildIndexes({ ...contents, indexes: [index] })
  for (let step = work.next(); ; step = work.next()) {
    if (step.done === true) return step.value.indexes[0]!
    await pause()
  }
}

const queryOf = (range: AdminRange, index: Index | null): SpanBounds => {
  const { by = ['the key'], after, limit = defaultLimit, reverse = false } = range
  const boundOf = (name: 'is' | 'from' | 'to'): string | null => {
    const values = range[name]
    if (values === undefined) return null
    if (values.length === 0 || values.length > by.length)
      throw new InvalidOption(`--${name}`, `takes a value for ${by.join(', then for ')}, and got ${values.length}`)
    if (index !== null && values[0] === null)
      throw new InvalidOption('null', 'is found only after the first field of an index. For the string, write "null" in quotes')
    return index === null ? headOfKey(String(values[0])) : values.map(headOfValueOrNull).join('')
  }
  const is = boundOf('is')
  const [low, high] = is === null ? [boundOf('from'), boundOf('to')] : [is, above(is)]
  const bounds = { low, high, required: is === null ? requiredBy(low, high) : [] }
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
