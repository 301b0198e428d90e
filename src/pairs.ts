import { isObjectLiteral, lacks, partAt, type PlainRecord } from './records.js'

/* A state, its stored JSON and what a codec makes of them mostly have one form, so their objects can be paired. */

export type Change = (own: PlainRecord, other: PlainRecord, depth: number) => PlainRecord

/**
 * Changes each object of `value` that has an object of `other` at its place. All other parts keep their identity.
 * `areSameRow` may deny that two items at one index belong together.
 */
export const mapPairs = (value: unknown, other: unknown, change: Change, areSameRow?: (a: unknown, b: unknown) => boolean): unknown => {
  const visit = (own: unknown, paired: unknown, depth: number): unknown => {
    if (typeof own !== 'object' || own === paired) return own
    if (Array.isArray(own) && Array.isArray(paired) && own.length === paired.length)
      return mapItems(own, (item, i) => (areSameRow?.(item, paired[i]) === false ? item : visit(item, paired[i], depth + 1)))
    if (!isObjectLiteral(own) || !isObjectLiteral(paired)) return own
    return change(
      mapFields(own, (part, key) => visit(part, partAt(paired, key), depth + 1)),
      paired,
      depth,
    )
  }
  return visit(value, other, 0)
}

/** The list itself if no item changes. */
export const mapItems = (list: ReadonlyArray<unknown>, project: (item: unknown, i: number) => unknown): ReadonlyArray<unknown> => {
  const items = list.map(project)
  return items.every((item, i) => Object.is(item, list[i])) ? list : items
}

/** The record itself if no field changes. A copy keeps its symbols. */
export const mapFields = (record: PlainRecord, project: (part: unknown, key: string) => unknown): PlainRecord => {
  const fields = Object.keys(record).map((key) => [key, project(record[key], key)] as const)
  return fields.every(([key, part]) => Object.is(part, record[key])) ? record : { ...record, ...Object.fromEntries(fields) }
}

/** The keys of `whole` that `part` lacks. */
export const missingIn = (part: unknown, whole: PlainRecord): ReadonlyArray<string> => Object.keys(whole).filter((key) => lacks(part, key))

/** The record itself if there is no key to leave out. */
export const without = (record: PlainRecord, keys: ReadonlyArray<PropertyKey>): PlainRecord => {
  if (keys.length === 0) return record
  const copy = { ...record }
  for (const key of keys) Reflect.deleteProperty(copy, key)
  return copy
}

/** `value` with the fields that only `other` has. `fill` gives the value of each, or undefined to leave it out. */
export const withFilledFields = (value: unknown, other: unknown, fill: Fill = (part) => part): unknown =>
  mapPairs(value, other, (own, whole, depth) => {
    const filled = missingIn(own, whole).flatMap((key) => {
      const part = whole[key] === undefined ? undefined : fill(whole[key], `${depth} ${key}`)
      return part === undefined ? [] : [[key, part] as const]
    })
    return filled.length === 0 ? own : { ...own, ...Object.fromEntries(filled) }
  })

/** `name` is the depth and the key of the field, so it is the same in all rows. */
type Fill = (part: unknown, name: string) => unknown
