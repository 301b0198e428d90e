import { classOf, isBytes } from '../options/kind.js'
import { temporalText } from '../options/temporal.js'
import { isObjectLiteral, type PlainRecord, unfrozenCopy } from '../records.js'

const mark = '\0'

/** States share most of their parts, so each part is converted only once. */
const known = new WeakMap<object, unknown>()
let instances = 0

/**
 * A decoded state as JSON, for a diff. Each part that JSON lacks, such as a `Date`, becomes a text. Two such texts are
 * equal only if the parts are. What two states share stays shared.
 */
export const comparable = (value: unknown): unknown => {
  if (typeof value === 'string') return value.startsWith(mark) ? mark + value : value
  if (value === null || typeof value === 'boolean' || Number.isFinite(value)) return value
  if (typeof value !== 'object' && typeof value !== 'function') return `${mark}${typeof value} ${String(value as bigint)}`
  const converted = known.get(value)
  if (converted !== undefined) return converted
  if (isBytes(value)) return value
  if (classOf(value) === 'Date') return `${mark}Date ${Number(value)}`
  // An instance may hide its fields, so it equals only itself. That number also ends a cycle.
  known.set(value, instances++)
  const content = contentOf(value) ?? `${mark}instance ${known.get(value) as number}`
  known.set(value, content)
  return content
}

/** Undefined if the content of this value is not known. */
const contentOf = (value: object): unknown => {
  if (Array.isArray(value)) {
    const items = value.map(comparable)
    return items.every((item, i) => item === value[i]) ? value : items
  }
  if (isObjectLiteral(value)) return comparableFields(value)
  const name = classOf(value)
  if (name === 'Map' || name === 'Set') return `${mark}${name} ${JSON.stringify([...(value as Iterable<unknown>)].map(comparable))}`
  const text = temporalText(value)
  return text === undefined ? undefined : mark + text
}

const comparableFields = (record: PlainRecord): unknown => {
  let copy: Record<string, unknown> | undefined
  for (const key of Object.keys(record)) {
    const part = comparable(record[key])
    // The copy has each key as its own, so not even `__proto__` reaches a setter.
    if (part !== record[key]) (copy ??= unfrozenCopy<Record<string, unknown>>(record))[key] = part
  }
  return copy ?? record
}
