import { concatBytes } from '../bytes.js'
import { encodeUtf8 } from '../platform.js'
import type { TimeSliced } from '../timeSlices.js'
import { keysOf } from '../values/changedParts.js'
import { minJsonLength } from '../values/plain.js'
import type { State } from '../values/state.js'
import type { Forms } from './code.js'
import { withoutRows } from './partialState.js'
import { isObjectLiteral, partAt } from '../records.js'
import type { Layout } from './layout.js'

/* Work on a whole state, in slices. A state is frozen, so the server can go on between two of them. */

/** The characters of JSON in one slice. A schema takes a few milliseconds for them. */
const sliceLength = 1 << 12

type Key = string | number
type Row = readonly [key: Key, forms: Forms]
type Convert = (forms: Forms) => Forms

const isLonger = (json: unknown, length: number): boolean =>
  (Array.isArray(json) || isObjectLiteral(json)) && minJsonLength(json, length) > length

const keysIn = (container: unknown): Iterable<Key> => (Array.isArray(container) ? container.keys() : keysOf(container as State))

const formsAt = ({ state, stored }: Forms, key: Key): Forms => ({ state: partAt(state, key), stored: partAt(stored, key) })

/** The same as `convert(forms)`. Each call of `convert` gets the state with only a few of its rows. */
export function* convertInSlices(layout: Layout, forms: Forms, convert: Convert, length = sliceLength): TimeSliced<Forms> {
  if (layout === null || !isLonger(forms.stored, length)) return convert(forms)
  return yield* 'rows' in layout ? convertRows(layout.rows, forms, convert, length) : convertFields(layout, forms, convert, length)
}

function* convertFields(layout: Extract<Layout, { fields: unknown }>, forms: Forms, convert: Convert, length: number): TimeSliced<Forms> {
  const frame = { state: withoutRows(layout, forms.state), stored: withoutRows(layout, forms.stored) }
  // Each slice repeats the frame, so its rows must outweigh that.
  const room = length + minJsonLength(frame.stored, Infinity)
  let whole = convert(frame)
  for (const [key, inner] of layout.fields) {
    if (partAt(forms.stored, key) === undefined) continue
    const part = yield* convertInSlices(inner, formsAt(forms, key), (slice) => formsAt(convert(withField(frame, key, slice)), key), room)
    whole = withField(whole, key, part)
  }
  return keepingIdentity(forms, whole)
}

const withField = ({ state, stored }: Forms, key: string, part: Forms): Forms => ({
  state: { ...(state as State), [key]: part.state },
  stored: { ...(stored as State), [key]: part.stored },
})

function* convertRows(layout: Layout, forms: Forms, convert: Convert, length: number): TimeSliced<Forms> {
  const isList = Array.isArray(forms.stored)
  const collect = (rows: ReadonlyArray<Row>, form: keyof Forms): unknown =>
    isList ? rows.map(([, row]) => row[form]) : Object.fromEntries(rows.map(([key, row]) => [key, row[form]]))
  const collectionOf = (rows: ReadonlyArray<Row>): Forms => ({ state: collect(rows, 'state'), stored: collect(rows, 'stored') })
  const convertAll = (rows: ReadonlyArray<Row>): ReadonlyArray<Row> => {
    const converted = convert(collectionOf(rows))
    return rows.map(([key], i) => [key, formsAt(converted, isList ? i : key)])
  }
  const done: Row[] = []
  for (const rows of rowsInSlices(forms, length)) {
    const [key, row] = rows[0]!
    if (rows.length > 1) done.push(...convertAll(rows))
    else done.push([key, yield* convertInSlices(layout, row, (slice) => convertAll([[key, slice]])[0]![1], length)])
    yield
  }
  return keepingIdentity(forms, collectionOf(done))
}

/** A long row has a slice of its own. */
function* rowsInSlices(forms: Forms, room: number): Generator<ReadonlyArray<Row>, void> {
  let rows: Row[] = []
  let length = 0
  for (const key of keysIn(forms.stored)) {
    const row = formsAt(forms, key)
    const rowLength = String(key).length + minJsonLength(row.stored, room)
    if (rows.length > 0 && length + rowLength > room) {
      yield rows
      rows = []
      length = 0
    }
    rows.push([key, row])
    length += rowLength
  }
  yield rows
}

/** A container stays the same object if its parts do, and one object serves both forms if they have the same parts. */
const keepingIdentity = (before: Forms, after: Forms): Forms => {
  const state = hasSameParts(before.state, after.state) ? before.state : Object.freeze(after.state)
  return { state, stored: [state, before.stored].find((other) => hasSameParts(other, after.stored)) ?? Object.freeze(after.stored) }
}

const hasSameParts = (a: unknown, b: unknown): boolean => {
  if (Array.isArray(b)) return Array.isArray(a) && a.length === b.length && b.every((item, i) => Object.is(item, a[i]))
  if (!isObjectLiteral(a)) return false
  const [ours, theirs] = [Reflect.ownKeys(a), Reflect.ownKeys(b as State)]
  return (
    ours.length === theirs.length &&
    ours.every((key, i) => key === theirs[i] && Object.is(Reflect.get(a, key), Reflect.get(b as State, key)))
  )
}

/** `JSON.stringify` is far quicker than a schema. */
const writtenSliceLength = 32 * sliceLength

export const isLongJson = (json: unknown): boolean => isLonger(json, writtenSliceLength)

/** The bytes of `JSON.stringify`, for a value that `isLongJson`. */
export function* jsonInSlices(root: unknown): TimeSliced<Uint8Array> {
  const slices: Uint8Array[] = []
  let text = ''
  function* write(container: unknown): TimeSliced<void> {
    const isList = Array.isArray(container)
    let separator = ''
    text += isList ? '[' : '{'
    for (const key of keysIn(container)) {
      const part = partAt(container, key)
      text += isList ? separator : `${separator}${JSON.stringify(key)}:`
      separator = ','
      if (isLongJson(part)) yield* write(part)
      else text += JSON.stringify(part)
      if (text.length < writtenSliceLength) continue
      slices.push(encodeUtf8(text))
      text = ''
      yield
    }
    text += isList ? ']' : '}'
  }
  yield* write(root)
  return concatBytes([...slices, encodeUtf8(text)])
}
