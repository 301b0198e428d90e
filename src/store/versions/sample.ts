import { isRecord, type State } from '../values/state.js'
import { internals, isTable } from '../values/tableInternals.js'
import { isSameLeaf, memberOf, type Written } from './written.js'

/*
 * A sample is a state in which tables, long arrays and long records have only their written members. So its migration
 * costs about as much as the command. A migration may look up another member, and gets that from the whole state.
 */

/** A shorter array or record stays whole, because it may be a tuple, or have fields that depend on each other. */
const maxMembers = 32

/** The sample of a written value. `ofOther` gives that of each part without a write. */
export const sampleOf = ({ value, parts }: Written, ofOther: (part: unknown) => unknown): unknown => {
  if (parts === null) return value
  const at = (key: string | number, member: unknown): unknown => (parts.has(key) ? sampleOf(parts.get(key)!, ofOther) : ofOther(member))
  if (isTable(value)) {
    const rows = [...parts].map(([key, row]) => [String(key), row.value] as const)
    return withLookups(value[internals].withRows(rows), value, (key) => tableLookups.includes(key))
  }
  if (Array.isArray(value)) {
    if (value.length <= maxMembers) return Object.freeze(value.map((item, i) => at(i, item)))
    const items = [...parts.values()].map((item) => sampleOf(item, ofOther))
    return withLookups(Object.freeze(items), value, (key) => arrayLookups.includes(key))
  }
  if (!isRecord(value)) return value
  const keys = Object.keys(value)
  const isLong = keys.length > maxMembers
  const fields: State = Object.freeze(Object.fromEntries((isLong ? [...parts.keys()] : keys).map((key) => [key, at(key, value[key])])))
  return isLong ? withLookups(fields, value, (key) => !(key in fields)) : fields
}

const tableLookups: ReadonlyArray<PropertyKey> = ['get', 'has', 'by']
const arrayLookups: ReadonlyArray<PropertyKey> = ['find', 'findLast', 'some', 'includes']

const withLookups = (sample: object, whole: object, isLookup: (key: PropertyKey) => boolean): object =>
  new Proxy(sample, {
    get: (_, key): unknown => {
      const source = isLookup(key) ? whole : sample
      const member: unknown = Reflect.get(source, key)
      return typeof member === 'function' && key !== 'constructor' ? member.bind(source) : member
    },
    has: (_, key) => key in sample || (isLookup(key) && key in whole),
  })

/** The next command finds most parts as they were. */
const samples = new WeakMap<object, unknown>()

/** The sample of a part without a write. */
export const sampleOfUnwritten = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null) return value
  if (!samples.has(value)) samples.set(value, sampleOf({ value, parts: new Map() }, sampleOfUnwritten))
  return samples.get(value)
}

/** The path to a written value that the migration of its sample has changed, moved or dropped, or else null. */
export const findChanged = ({ value, parts }: Written, migrated: unknown): ReadonlyArray<string | number> | null => {
  if (isSameLeaf(value, migrated)) return null
  if (parts === null) return []
  for (const [rank, [key, part]] of [...parts].entries()) {
    const places = Array.isArray(value) ? placesOfItem(value, parts.size, Number(key), rank, migrated) : [memberOf(migrated, key)]
    const paths = places.map((place) => findChanged(part, place))
    if (!paths.includes(null)) return [key, ...(paths[0] ?? [])]
  }
  return null
}

/** An item keeps its position in the sample, unless the migration adds or drops items. */
const placesOfItem = (
  items: ReadonlyArray<unknown>,
  written: number,
  at: number,
  rank: number,
  migrated: unknown,
): ReadonlyArray<unknown> => {
  if (!Array.isArray(migrated)) return []
  const [length, position] = items.length <= maxMembers ? [items.length, at] : [written, rank]
  return migrated.length === length ? [migrated[position]] : (migrated as ReadonlyArray<unknown>)
}
