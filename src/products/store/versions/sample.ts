import { forReaders } from '../../../values/forReaders.js'
import { isRecord, type State } from '../../../values/state.js'
import { internals, isTable } from '../../../values/tableInternals.js'
import { areBothEmpty, isSameLeaf, memberOf, type Written } from './written.js'

/*
 * A sample is a state in which tables, long arrays and long records have only their written members. So its migration
 * costs about as much as the command. A migration may look up another member, and gets that from the whole state.
 * Its bytes are copies, because a migration may write into them.
 */

/** How much of the state a sample has. */
export interface Extent {
  /** A longer list or table is cut. A short one stays whole, because its members may depend on each other. */
  readonly maxItems: number
  /** The same for a record. */
  readonly maxFields: number
  /** The sample of a part without a write. */
  readonly ofOther: (part: unknown) => unknown
}

/** The sample of a written value. */
export const sampleOf = ({ value, parts }: Written, extent: Extent): unknown => {
  const { maxItems, maxFields, ofOther } = extent
  if (parts === null) return forReaders(value)
  const at = (key: string | number, member: unknown): unknown => (parts.has(key) ? sampleOf(parts.get(key)!, extent) : ofOther(member))
  if (isTable(value)) {
    const rows = [...parts].map(([key, row]) => [String(key), row.value] as const)
    // `mapRows` reads the internals, and always gets only the written rows.
    const isLookup = (key: PropertyKey): boolean => tableLookups.includes(key) || (value.size <= maxItems && key !== internals)
    return withLookups(value[internals].withRows(rows), value, isLookup)
  }
  if (Array.isArray(value)) {
    if (value.length <= maxItems) return Object.freeze(value.map((item, i) => at(i, item)))
    const items = [...parts.values()].map((item) => sampleOf(item, extent))
    return withLookups(Object.freeze(items), value, (key) => arrayLookups.includes(key) || !(key in items))
  }
  if (!isRecord(value)) return forReaders(value)
  const keys = Object.keys(value)
  const isLong = keys.length > maxFields
  const fields: State = Object.freeze(Object.fromEntries((isLong ? [...parts.keys()] : keys).map((key) => [key, at(key, value[key])])))
  return isLong ? withLookups(fields, value, (key) => !(key in fields)) : fields
}

const tableLookups: ReadonlyArray<PropertyKey> = ['get', 'has', 'by', 'size']
const arrayLookups: ReadonlyArray<PropertyKey> = ['find', 'findLast', 'some', 'includes']

const withLookups = (sample: object, whole: object, isLookup: (key: PropertyKey) => boolean): object =>
  new Proxy(sample, {
    get: (_, key): unknown => {
      const source = isLookup(key) ? forReaders(whole) : sample
      const member: unknown = Reflect.get(source, key)
      return typeof member === 'function' && key !== 'constructor' ? member.bind(source) : member
    },
    has: (_, key) => key in sample || (isLookup(key) && key in whole),
  })

/** A record of up to so many fields may be one object, which a migration needs as a whole. */
const maxFields = 32

const cutAbove = (maxItems: number): Extent => {
  // The next command finds most parts as they were.
  const samples = new WeakMap<object, unknown>()
  const ofOther = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value
    if (!samples.has(value)) samples.set(value, sampleOf({ value, parts: new Map() }, extent))
    return samples.get(value)
  }
  const extent: Extent = { maxItems, maxFields, ofOther }
  return extent
}

export const briefExtent = /* @__PURE__ */ cutAbove(32)

/** For a migration that needs more than a brief sample, or that clones it. */
export const wholeExtent: Extent = { maxItems: Infinity, maxFields: Infinity, ofOther: forReaders }

/** For a migration that fails at a row which the command has not written. */
export const writtenExtent = /* @__PURE__ */ cutAbove(0)

/** The path to a written value that the migration of its sample has changed, moved or dropped, or else null. */
export const findChanged = ({ value, parts }: Written, migrated: unknown, extent: Extent): ReadonlyArray<string | number> | null => {
  if (isSameLeaf(value, migrated)) return null
  if (parts === null) return []
  if (parts.size === 0) return areBothEmpty(value, migrated) ? null : []
  const placesOf = (key: string | number, rank: number): ReadonlyArray<unknown> => {
    if (!Array.isArray(value)) return [memberOf(migrated, key)]
    return value.length > extent.maxItems ? placesOfItem(parts.size, rank, migrated) : placesOfItem(value.length, Number(key), migrated)
  }
  for (const [rank, [key, part]] of [...parts].entries()) {
    const paths = placesOf(key, rank).map((place) => findChanged(part, place, extent))
    if (!paths.includes(null)) return [key, ...(paths[0] ?? [])]
  }
  return null
}

/** An item keeps its position in the sample, unless the migration adds or drops items. */
const placesOfItem = (length: number, position: number, migrated: unknown): ReadonlyArray<unknown> => {
  if (!Array.isArray(migrated)) return []
  return migrated.length === length ? [migrated[position]] : (migrated as ReadonlyArray<unknown>)
}
