import { isBytes } from '../../src/store/plain.js'
import { base64Of, bytesOfBase64 } from '../raft/wire/base64.js'

/*
 * Values as JSON. A `Uint8Array` is `{ "$bytes": "AQI=" }`, in base64. A key of a user that begins with `$` gets one
 * more `$`, so that the two cannot be mixed up. Only a reducer can put a `Buffer` into a state. That one has
 * `"$buffer": true` too, which older releases ignore.
 */

const bytesKey = '$bytes'
const bufferKey = '$buffer'

/** Browsers have none. */
const NodeBuffer = Reflect.get(globalThis, 'Buffer') as { isBuffer(value: unknown): boolean; alloc(size: number): Uint8Array } | undefined

/** The same bytes in memory of their own. A `Buffer` stays one, and any other kind becomes a `Uint8Array`. */
export const copyOfBytes = (bytes: Uint8Array, isBuffer = NodeBuffer?.isBuffer(bytes)): Uint8Array => {
  const copy = (isBuffer === true ? NodeBuffer?.alloc(bytes.length) : undefined) ?? new Uint8Array(bytes.length)
  copy.set(bytes)
  return copy
}

/** The JSON of a plain value. All bytes in it come back as a `Uint8Array`. */
export const textOf = (value: unknown): string => JSON.stringify(value, replaceAll)

/** The JSON of a state, or of a part of it. A `Buffer` in it comes back as one. */
export const stateTextOf = (value: unknown): string => JSON.stringify(value, replaceInState)

/** The value in the JSON of `textOf` or `stateTextOf`. */
export const valueOf = (text: string): unknown => JSON.parse(text, text.includes('"$') ? revive : undefined) as unknown

/**
 * The same text as that of `write`, in short pieces: one for each part at most `depth` levels below. So a large value
 * can be written slowly.
 */
export function* piecesOf(value: unknown, depth = 3, write = stateTextOf): Generator<string, void> {
  if (depth === 0 || typeof value !== 'object' || value === null || isBytes(value)) {
    yield write(value)
    return
  }
  let separator = ''
  if (Array.isArray(value)) {
    yield '['
    for (const item of value as ReadonlyArray<unknown>) {
      yield separator
      yield* piecesOf(item, depth - 1, write)
      separator = ','
    }
    yield ']'
    return
  }
  yield '{'
  for (const [key, item] of Object.entries(value)) {
    yield `${separator}${JSON.stringify(escaped(key))}:`
    yield* piecesOf(item, depth - 1, write)
    separator = ','
  }
  yield '}'
}

/** The characters that are written before other work gets a turn. */
const charactersPerPart = 1 << 16

/** The text of `stateTextOf` in parts. It yields after each part; so `inTimeSlices` can write a large value slowly. */
export function* partsOf(value: unknown, depth: number): Generator<void, ReadonlyArray<string>> {
  const parts: string[] = []
  let part = ''
  for (const piece of piecesOf(value, depth)) {
    part += piece
    if (part.length < charactersPerPart) continue
    parts.push(part)
    part = ''
    yield
  }
  return [...parts, part]
}

const escaped = (key: string): string => (key.startsWith('$') ? `$${key}` : key)

/** JSON has asked the `toJSON` of a value already, which a `Buffer` has. So look at the value itself. */
const replacer = (keepsBuffers: boolean) =>
  function (this: Readonly<Record<string, unknown>>, key: string, given: unknown): unknown {
    const value = this[key]
    if (isBytes(value)) return { [bytesKey]: base64Of(value), ...(keepsBuffers && NodeBuffer?.isBuffer(value) && { [bufferKey]: true }) }
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return given
    const keys = Object.keys(value)
    return keys.some((name) => name.startsWith('$')) ? renamed(value, escaped) : value
  }
const replaceAll = replacer(false)
const replaceInState = replacer(true)

const revive = (_: string, value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  if (bytesKey in value) {
    const bytes = bytesOfBase64(String(value[bytesKey]))
    return bufferKey in value ? copyOfBytes(bytes, true) : bytes
  }
  return Object.keys(value).some((name) => name.startsWith('$')) ? renamed(value, (key) => key.replace(/^\$/, '')) : value
}

const renamed = (value: object, rename: (key: string) => string): object =>
  Object.fromEntries(Object.entries(value).map(([key, item]) => [rename(key), item as unknown]))
