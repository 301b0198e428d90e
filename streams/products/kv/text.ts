import { either } from 'fp-ts'
import { decodeUtf8, decodeUtf8Strictly, encodeUtf8 } from '../../../src/platform.js'
import { type Key, key, keyOfBytes, bytesOfKey } from '../../../src/products/service/key.js'

const isAscii = (text: string): boolean => {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false
  return true
}

/** Why a text is not a key. */
export interface NotUtf8 {
  readonly _tag: 'KeyNotUtf8'
  readonly message: string
}

const notUtf8: NotUtf8 = { _tag: 'KeyNotUtf8', message: 'A key is UTF-8 text, and this one has half of a surrogate pair: repair the text.' }

/** The key with this text, as UTF-8. */
export const keyOfText = (text: string): either.Either<NotUtf8, Key> => {
  if (isAscii(text)) return either.right(key(text))
  return text.isWellFormed() ? either.right(keyOfBytes(encodeUtf8(text))) : either.left(notUtf8)
}

/** The name of a user or of a role as the store has it. Half of a surrogate pair becomes U+FFFD. */
export const keyOfName = (name: string): Key => keyOfBytes(encodeUtf8(name))

/** The text of a key. Only other clients can make keys that are not UTF-8; their invalid bytes become U+FFFD. */
export const textOfKey = (k: Key): string => (isAscii(k) ? k : decodeUtf8(bytesOfKey(k)))

/** True if `textOfKey` keeps all of the key. */
export const isText = (k: Key): boolean => {
  if (isAscii(k)) return true
  try {
    decodeUtf8Strictly(bytesOfKey(k))
    return true
  } catch {
    return false
  }
}

export const bytesOfValue = (value: string | Uint8Array): Uint8Array => (typeof value === 'string' ? encodeUtf8(value) : value)
