import { type AnyRecord, shapeOf } from '../../../values/diff.js'
import { isTable } from '../../../values/tableInternals.js'
import { lookUpRows, valuesAt } from '../table/lookup.js'
import type { Table } from '../../../values/tableTypes.js'
import { marks, trackedBy } from './tracking.js'

/** A value by which items are found, such as the id of a user or of a team. */
export type LookupValue = string | number | boolean | null

type OneOrSome<T> = T | ReadonlyArray<T>

/** The names of the fields that items of this type may have. */
type FieldOf<Item> = Item extends unknown ? keyof Item & string : never

/** The compiler shows this sentence for any other field. */
type NeedsIndex = '`where` needs an index of this one field: add `.index(field)`. For an index of several fields, use `by` in a query.'

/**
 * Returns the items of a list whose field has this value, or is an array that contains it. With several fields or
 * values, one match is enough. Prefer it to `filter` in a view or a query, which then runs again only when a matching
 * item changes. Only with a table does the cost of a change stay constant as the collection grows.
 *
 * @example
 * const todos = [{ text: 'write', owner: 'ann', sharedWith: ['ben'] }, { text: 'read', owner: 'cleo', sharedWith: [] }]
 * console.log(where(todos, ['owner', 'sharedWith'], 'ben').map(({ text }) => text)) // ['write']
 */
export function where<Item>(list: ReadonlyArray<Item>, field: OneOrSome<FieldOf<Item>>, value: OneOrSome<LookupValue>): Item[]
/** Returns the items of a record whose field has this value, or is an array that contains it. */
export function where<Item>(
  map: Readonly<Record<string, Item>>,
  field: OneOrSome<FieldOf<Item>>,
  value: OneOrSome<LookupValue>,
): Record<string, Item>
/**
 * Returns a table of the rows whose field has this value. The table needs an index of each field. Null finds no row.
 */
export function where<Row, Indexes>(
  table: Table<Row, Indexes>,
  field: OneOrSome<FieldOf<Row> & keyof Indexes> | NeedsIndex,
  value: OneOrSome<LookupValue>,
): Table<Row, Indexes>
export function where(collection: object, field: OneOrSome<string>, value: OneOrSome<LookupValue>): object {
  const tracked = trackedBy(collection)
  const items = tracked?.value ?? (collection as AnyRecord)
  const fields = [field].flat()
  const values = [value].flat()
  if (shapeOf(items) === 'leaf' || !fields.every((name) => typeof name === 'string') || !values.every(isLookupValue))
    throw new TypeError('`where` takes a list, a map or a table, the name of a field, and a string, a number, a boolean or null.')
  for (const name of fields) for (const one of values) tracked?.record(marks.lookup, name, one)
  if (isTable(items)) return tracked?.lookUp?.({ fields, values }) ?? lookUpRows(items, { fields, values })
  const index = indexOf(items)
  const found = new Set(fields.flatMap((name) => values.flatMap((one) => index.positions(name, one))))
  const positions = [...found].sort((a, b) => a - b)
  if (Array.isArray(items)) return positions.map((i) => index.items[i])
  return Object.fromEntries(positions.map((i) => [index.keys[i]!, index.items[i]] as const))
}

const isLookupValue = (value: unknown): boolean => value === null || ['string', 'number', 'boolean'].includes(typeof value)

/** The positions of the items of one collection, by the values of their fields. */
class Index {
  readonly keys: ReadonlyArray<string>
  readonly items: ReadonlyArray<unknown>
  private readonly fields = new Map<string, Map<unknown, number[]>>()

  constructor(collection: AnyRecord) {
    this.keys = Array.isArray(collection) ? [] : Object.keys(collection)
    this.items = Array.isArray(collection) ? collection : this.keys.map((key) => collection[key])
  }

  positions(field: string, value: unknown): ReadonlyArray<number> {
    if (!this.fields.has(field)) this.fields.set(field, this.byValue(field))
    return this.fields.get(field)!.get(value) ?? []
  }

  private byValue(field: string): Map<unknown, number[]> {
    const positions = new Map<unknown, number[]>()
    this.items.forEach((item, i) => {
      for (const value of valuesAt(item, field)) if (positions.get(value)?.push(i) === undefined) positions.set(value, [i])
    })
    return positions
  }
}

/** A frozen collection never changes, so all views share its index. */
const indexes = new WeakMap<object, Index>()

const indexOf = (collection: AnyRecord): Index => {
  const index = indexes.get(collection) ?? new Index(collection)
  if (Object.isFrozen(collection)) indexes.set(collection, index)
  return index
}
