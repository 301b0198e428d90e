import { classOf, isBytes } from '../options/kind.js'
import { temporalText } from '../options/temporal.js'
import { isObjectLiteral, partAt, type PlainRecord, unfrozenCopy } from '../records.js'

type List = ReadonlyArray<unknown>

const mark = '\0'

/** States share most of their parts, so each part is converted only once. */
const known = new WeakMap<object, unknown>()
let instances = 0

/**
 * A decoded state as JSON, for a diff. Each part that JSON lacks, such as a `Date`, becomes a text. Two such texts are
 * equal only if the parts are. What two states share stays shared. If `previous` was converted before, the unchanged
 * items of its lists need no lookup.
 */
export const comparable = (value: unknown, previous?: unknown): unknown => {
  if (typeof value === 'string') return value.startsWith(mark) ? mark + value : value
  if (value === null || typeof value === 'boolean' || Number.isFinite(value)) return value
  if (typeof value !== 'object' && typeof value !== 'function') return `${mark}${typeof value} ${String(value as bigint)}`
  const converted = known.get(value)
  if (converted !== undefined) return converted
  if (isBytes(value)) return value
  if (classOf(value) === 'Date') return `${mark}Date ${Number(value)}`
  // An instance may hide its fields, so it equals only itself. That number also ends a cycle.
  known.set(value, instances++)
  const content = contentOf(value, previous) ?? `${mark}instance ${known.get(value) as number}`
  known.set(value, content)
  return content
}

/** Undefined if the content of this value is not known. */
const contentOf = (value: object, previous: unknown): unknown => {
  if (Array.isArray(value)) return comparableItems(value, Array.isArray(previous) ? previous : [])
  if (isObjectLiteral(value)) return comparableFields(value, previous)
  const name = classOf(value)
  if (name === 'Map' || name === 'Set')
    return `${mark}${name} ${JSON.stringify(Array.from(value as Iterable<unknown>, (part) => comparable(part)))}`
  const text = temporalText(value)
  return text === undefined ? undefined : mark + text
}

const comparableItems = (list: List, previous: List): List => {
  const converted: unknown = known.get(previous)
  const former: List = Array.isArray(converted) ? converted : []
  const items: List = list.map((item, i) => (Object.is(item, previous[i]) ? former[i] : undefined) ?? comparable(item, previous[i]))
  return items.every((item, i) => Object.is(item, list[i])) ? list : items
}

const comparableFields = (record: PlainRecord, previous: unknown): unknown => {
  let copy: Record<string, unknown> | undefined
  for (const key of Object.keys(record)) {
    const part = comparable(record[key], partAt(previous, key))
    // The copy has each key as its own, so not even `__proto__` reaches a setter.
    if (part !== record[key]) (copy ??= unfrozenCopy<Record<string, unknown>>(record))[key] = part
  }
  return copy ?? record
}
