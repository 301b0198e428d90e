import { copyOfBytes, noteBytes } from './bytes.js'
import { isBytes } from './plain.js'
import { formerKey, renameKeys, withPlainKeys } from '../escapedKeys.js'
import { internals, isTable } from './tableInternals.js'
import { isBuffer } from '../platform.js'

/*
 * Values as JSON. A `Uint8Array` is `{ "$bytes": "AQI=" }`, in base64, and a table is the record of its rows. A key of
 * a user that begins with `$` gets one more `$`, so that it cannot be mixed up with these marks.
 *
 * The JSON of a state has two more marks. A `Buffer` has `"$buffer": true`, which older releases ignore. An object
 * without a prototype has `"$bare": true`, which they must not get.
 */

const bytesKey = '$bytes'
const bufferKey = '$buffer'
const bareKey = '$bare'

/** The JSON of a plain value. All bytes in it come back as a `Uint8Array`, and all objects with a prototype. */
export const toJson = (value: unknown): string => JSON.stringify(value, needsNoMark(value) ? undefined : replaceAll)

/** The JSON of a state, or of a part of it. It comes back as it is, but for its tables. */
export const stateToJson = (value: unknown): string => JSON.stringify(value, needsNoMark(value) ? undefined : replaceInState)

/** That JSON as an older release reads it. Inside of a JSON string each quote has a backslash, so no string matches. */
export const withoutBareMarks = (json: string): string => json.replace(/,"\$bare":true|(?<=\{)"\$bare":true,?/g, '')

/** The value in the JSON of `toJson` or `stateToJson`. */
export const fromJson = (text: string): unknown => {
  const json = withPlainKeys(text)
  // JSON is full of quotes, so the search for the rare character comes first.
  return json.includes('$') && json.includes('"$') ? revive(JSON.parse(json)) : JSON.parse(json)
}

/** A deep copy of a plain value, as it would come out of the log. */
export const clonePlain = <T>(value: T): T => (value === undefined ? value : (fromJson(toJson(value)) as T))

/** A value that is written in pieces, down to `depth` levels below it. */
interface Subtree {
  readonly value: unknown
  readonly depth: number
}

/**
 * The same JSON as that of `write`, in short pieces: one for each row of a table, and for each part at most `depth`
 * levels below. So a large value can be written slowly, and one of any depth at all.
 */
export function* jsonPieces(value: unknown, depth = 3, write = stateToJson): Generator<string, void> {
  const open: Iterator<Subtree | string, void>[] = [[{ value, depth }].values()]
  while (open.length > 0) {
    const { done, value: next } = open.at(-1)!.next()
    if (done === true) open.pop()
    else if (typeof next === 'string') yield next
    else if (typeof next.value !== 'object' || next.value === null || isBytes(next.value)) yield write(next.value)
    else if (next.depth > 0 || isTable(next.value)) open.push(childPieces(next.value, next.depth - 1, write))
    else {
      const text = unlessTooLarge(next.value, write)
      if (text === null) open.push(childPieces(next.value, Infinity, write))
      else yield text
    }
  }
}

const unlessTooLarge = (value: unknown, write: typeof stateToJson): string | null => {
  try {
    return write(value)
  } catch {
    return null // It is too deep for the stack, or too long for a string.
  }
}

function* childPieces(value: object, depth: number, write: typeof stateToJson): Generator<Subtree | string, void> {
  const isArray = Array.isArray(value)
  const emptyObject: unknown = Object.getPrototypeOf(value) === null ? Object.create(null) : {}
  const empty = write(isArray ? [] : emptyObject)
  // No piece ends between a mark and its comma, so `withoutBareMarks` can take each piece by itself.
  let opening = empty.slice(0, -1)
  const before = (key?: string): string => {
    const start = opening.length === 1 ? opening : `${opening},`
    opening = ''
    return key === undefined ? start : `${start}${JSON.stringify(escapeKey(key))}:`
  }
  if (isTable(value)) for (const [key, json] of value[internals].texts()) yield before(key) + json
  else if (isArray) for (const item of value as ReadonlyArray<unknown>) yield* [before(), { value: item, depth }]
  else for (const key of Object.keys(value)) yield* [before(key), { value: Reflect.get(value, key) as unknown, depth }]
  yield opening + empty.slice(-1)
}

/** The characters that are written before other work gets a turn. */
const charactersPerChunk = 1 << 16

/** The text of `stateToJson` in parts. It yields after each part; so `inTimeSlices` can write a large value slowly. */
export function* toJsonChunks(value: unknown, depth: number): Generator<void, ReadonlyArray<string>> {
  const parts: string[] = []
  for (const part of joinIntoChunks(jsonPieces(value, depth))) if (parts.push(part) > 1) yield
  return parts
}

/** Short texts as fewer and longer ones. */
export function* joinIntoChunks(pieces: Iterable<string>): Generator<string, void> {
  let part = ''
  for (const piece of pieces) {
    if ((part += piece).length < charactersPerChunk) continue
    yield part
    part = ''
  }
  yield part
}

/** A key of a user, as it stands in the JSON. */
export const escapeKey = (key: string): string => (key.startsWith('$') ? `$${key}` : key)

/** True if a value surely has nothing that a replacer would change. Without one, JSON is several times as fast. */
const needsNoMark = (value: unknown, levels = 8): boolean => {
  if (typeof value !== 'object' || value === null) return typeof value !== 'function'
  if (levels === 0 || 'toJSON' in value) return false
  if (Array.isArray(value)) {
    for (const item of value) if (!needsNoMark(item, levels - 1)) return false
    return true
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false
  // With `for…in`, V8 compiles this function again and again, because the values have many shapes.
  for (const key of Object.keys(value)) if (key.startsWith('$') || !needsNoMark(value[key as keyof object], levels - 1)) return false
  return true
}

/** JSON has asked the `toJSON` of a value already, which a `Buffer` has. So look at the value itself. */
const replacer = (isState: boolean) =>
  function (this: Readonly<Record<string, unknown>>, key: string, given: unknown): unknown {
    const own = this[key]
    if (typeof own !== 'object' || own === null || Array.isArray(own)) return given
    if (isBytes(own)) return { [bytesKey]: own.toBase64(), ...(isState && isBuffer(own) && { [bufferKey]: true }) }
    const value = isTable(own) ? (given as object) : own
    const record = Object.keys(value).some((name) => name.startsWith('$')) ? renameKeys(value, escapeKey) : value
    return isState && Object.getPrototypeOf(value) === null ? { [bareKey]: true, ...record } : record
  }
const replaceAll = replacer(false)
const replaceInState = replacer(true)

/** It changes what was parsed in place, and does not recurse. */
const revive = (parsed: unknown): unknown => {
  const root = { parsed }
  const open: Record<string, unknown>[] = [root]
  for (let parent = open.pop(); parent !== undefined; parent = open.pop())
    for (const [key, part] of Object.entries(parent)) {
      if (typeof part !== 'object' || part === null) continue
      const value = (parent[key] = Array.isArray(part) ? part : decodeMarks(part))
      if (!isBytes(value)) open.push(value as Record<string, unknown>)
    }
  return root.parsed
}

const decodeMarks = (value: object): object => {
  if (bytesKey in value) {
    noteBytes()
    const bytes = Uint8Array.fromBase64(String(Reflect.get(value, bytesKey)))
    return bufferKey in value ? copyOfBytes(bytes, true) : bytes
  }
  if (!Object.keys(value).some((name) => name.startsWith('$'))) return value
  const isBare = bareKey in value && Reflect.deleteProperty(value, bareKey)
  const record = renameKeys(value, (key) => formerKey(key).replace(/^\$/, ''))
  return isBare ? (Object.setPrototypeOf(record, null) as object) : record
}

/** Like `fromJson`, but returns null for a text that is not JSON. */
export const tryParse = (text: string): unknown => {
  try {
    return fromJson(text)
  } catch {
    return null
  }
}
