interface KeyBrand {
  readonly Key: unique symbol
}

/**
 * A key: any bytes, kept as a *binary string*, one UTF-16 unit (0–255) per byte. Then `<` compares bytes, `===`
 * compares keys, a `Map` and a tree can hold them, and V8 stores one byte per unit.
 *
 * Text becomes a key at the border: `keyOfBytes(new TextEncoder().encode(text))`. Text there, such as an HTTP path,
 * must be UTF-8. The store itself takes all bytes.
 *
 * @example
 * const ada: Key = kv.key('users/ada')
 * const zoe: Key = kv.keyOfBytes(new TextEncoder().encode('users/zoë'))
 * const isBefore = ada < zoe // true
 */
export type Key = string & KeyBrand

/**
 * `binary` as a key. Nothing is checked: every unit must be below 256.
 *
 * @example
 * key('users/ada') // text beyond ASCII: keyOfBytes
 */
export const key = (binary: string): Key => binary as Key

// Each byte becomes an argument of a call, and the arguments of a call take stack.
const bytesAtOnce = 4096

/**
 * The key with these bytes.
 *
 * @example
 * keyOfBytes(new TextEncoder().encode('ü')) // '\u00c3\u00bc': two bytes
 */
export const keyOfBytes = (bytes: Uint8Array): Key => {
  if (bytes.length <= bytesAtOnce) return key(String.fromCharCode.apply(null, bytes as unknown as number[]))
  let binary = ''
  for (let at = 0; at < bytes.length; at += bytesAtOnce) binary += keyOfBytes(bytes.subarray(at, at + bytesAtOnce))
  return key(binary)
}

/** The bytes of a key. */
export const bytesOfKey = (k: Key): Uint8Array => {
  const bytes = new Uint8Array(k.length)
  for (let i = 0; i < k.length; i++) bytes[i] = k.charCodeAt(i)
  return bytes
}

/**
 * The keys from `start` to the last one before `end`. A null `end` means the end of the store.
 *
 * @example
 * const users: KeyRange = { start: key('users/'), end: key('users0') } // withPrefix(key('users/')) makes the same
 */
export interface KeyRange {
  readonly start: Key
  readonly end: Key | null
}

/**
 * This key alone. The range ends at the same key with a zero byte after it, and no other key is in between.
 *
 * @example
 * single(key('a')) // has 'a', but not 'ab'
 */
export const single = (k: Key): KeyRange => ({ start: k, end: key(k + '\0') })

/**
 * All keys that begin with `prefix`; the empty prefix means all keys.
 *
 * @example
 * withPrefix(key('users/')) // { start: 'users/', end: 'users0' }
 */
export const withPrefix = (prefix: Key): KeyRange => ({ start: prefix, end: endOfPrefix(prefix) })

/**
 * The keys from `start` to the last one before `end`.
 *
 * @example
 * between(key('a'), key('c')) // has 'b', but not 'c'
 */
export const between = (start: Key, end: Key): KeyRange => ({ start, end })

/**
 * The keys from `start` to the end of the store.
 *
 * @example
 * from(key('m')) // has 'm' and 'z'
 */
export const from = (start: Key): KeyRange => ({ start, end: null })

/**
 * All keys.
 *
 * @example
 * range(kvServer.store(), everything, { limit: 10 }) // the first ten keys of the store
 */
export const everything: KeyRange = from(key(''))

/** True if a key is in a range. */
export const contains = ({ start, end }: KeyRange, k: Key): boolean => start <= k && (end === null || k < end)

/** True if a range can hold only one key. */
export const isSingle = ({ start, end }: KeyRange): boolean => end !== null && end.length === start.length + 1 && end === start + '\0'

/** The first key after all keys with this prefix. It raises the last byte that is not 255. */
const endOfPrefix = (prefix: Key): Key | null => {
  let last = prefix.length - 1
  while (last >= 0 && prefix.charCodeAt(last) === 0xff) last--
  return last < 0 ? null : key(prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1))
}

/** The keys that are in both ranges. */
export const overlap = (a: KeyRange, b: KeyRange): KeyRange => ({
  start: a.start > b.start ? a.start : b.start,
  end: a.end === null || (b.end !== null && b.end < a.end) ? b.end : a.end,
})
