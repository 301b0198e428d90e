import { classOf, isBytes } from '../options/kind.js'
import { temporalText } from '../options/temporal.js'
import { isObjectLiteral, unfrozenCopy } from '../records.js'

/**
 * Makes a function that turns decoded states into JSON for a diff. Each part that JSON lacks, such as a `Date`, becomes
 * a text. Two such texts are equal only if the parts are. What two states share stays shared.
 */
export const comparables = (): ((state: unknown) => unknown) => {
  const known = new Map<unknown, unknown>()
  const comparable = (value: unknown): unknown => {
    if (typeof value === 'string') return value.startsWith(mark) ? mark + value : value
    if (value === null || typeof value === 'boolean' || Number.isFinite(value) || isBytes(value)) return value
    if (typeof value === 'bigint' || typeof value === 'number' || value === undefined) return `${mark}${typeof value} ${value}`
    // An instance may hide its fields, so it equals only itself.
    if (!known.has(value)) known.set(value, `${mark}instance ${known.size}`).set(value, contentOf(value, comparable) ?? known.get(value))
    return known.get(value)
  }
  return comparable
}

const mark = '\0'

/** Undefined if the content of this value is not known. */
const contentOf = (value: unknown, comparable: (part: unknown) => unknown): unknown => {
  if (Array.isArray(value) || isObjectLiteral(value)) {
    const changed = Object.entries(value).flatMap(([key, part]) =>
      comparable(part) === part ? [] : [[key, { value: comparable(part) }] as const],
    )
    return changed.length === 0 ? value : Object.defineProperties(unfrozenCopy(value), Object.fromEntries(changed))
  }
  const name = classOf(value)
  if (name === 'Date') return `${mark}Date ${Number(value)}`
  if (name === 'Map' || name === 'Set') return `${mark}${name} ${JSON.stringify([...(value as Iterable<unknown>)].map(comparable))}`
  const text = temporalText(value)
  return text === undefined ? undefined : mark + text
}
