import { classOf } from './options/kind.js'
import { bytesOfBytes, bytesOfText, containerBytes, scalarBytes } from './values/size.js'
import { isObjectLiteral } from './records.js'

/** A field has a name beside its value, and a large object keeps both in a hash table with free places. */
const fieldBytes = 6 * scalarBytes

/** A part of a value, and what stands at its place in the other value. */
type Pair = readonly [part: unknown, other: unknown]

/**
 * Estimates the memory that `value` holds beyond what it shares with `other`. Two states share their unchanged parts,
 * so this costs as much as their difference.
 */
export const unsharedBytes = (value: unknown, other: unknown): number => {
  const seen = new Set<object>()
  const pending: Pair[] = [[value, other]]
  let bytes = 0
  for (const [part, counterpart] of pending) {
    if (part === counterpart) continue
    // The width of a text is not worth a pass over it.
    if (typeof part === 'string') bytes += bytesOfText(part, 2)
    if (typeof part !== 'object' || part === null || seen.has(part)) continue
    seen.add(part)
    bytes += ArrayBuffer.isView(part) ? bytesOfBytes({ length: part.byteLength }) : containerBytes + addParts(pending, part, counterpart)
  }
  return bytes
}

/** Adds the parts that may differ, and returns the bytes of the places for all parts. */
const addParts = (pending: Pair[], value: object, other: unknown): number => {
  if (Array.isArray(value)) return addItems(pending, value, Array.isArray(other) ? other : []) * scalarBytes
  if (!isObjectLiteral(value))
    return addItems(pending, itemsOf(value), classOf(other) === classOf(value) ? itemsOf(other) : []) * fieldBytes
  const others = isObjectLiteral(other) ? other : {}
  const keys = Object.keys(value)
  for (const key of keys) if (value[key] !== others[key]) pending.push([value[key], others[key]])
  return keys.length * fieldBytes
}

/** An item that has only moved is shared too. Returns the number of items. */
const addItems = (pending: Pair[], items: ReadonlyArray<unknown>, others: ReadonlyArray<unknown>): number => {
  const shift = others.length - items.length
  let head = 0
  let end = items.length
  while (head < end && items[head] === others[head]) head++
  while (head < end && items[end - 1] === others[end - 1 + shift]) end--
  const moved = new Set(others.slice(head, end + shift))
  for (let i = head; i < end; i++) if (!moved.has(items[i])) pending.push([items[i], others[i]])
  return items.length
}

/** The values in a `Map` or a `Set`, or the fields of an instance. None of its getters runs. */
const itemsOf = (value: unknown): ReadonlyArray<unknown> =>
  ['Map', 'Set'].includes(classOf(value))
    ? [...(value as ReadonlySet<unknown>).values()]
    : Object.values(Object.getOwnPropertyDescriptors(value)).map((field): unknown => field.value)
