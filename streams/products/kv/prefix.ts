import { either } from 'fp-ts'
import { encodeUtf8 } from '../../../src/platform.js'
import { type Key, keyOfBytes } from '../../../src/products/service/key.js'
import { isBinary } from '../../../src/products/kv/shards/checks.js'
import { isText, keyOfText, textOfKey } from './text.js'

/** The prefix that a text stands for: its UTF-8, as for the keys of clients. Left: a sentence. */
export const prefixOfText = (text: string): either.Either<string, Key> =>
  either.mapLeft(({ message }: { readonly message: string }) => message)(keyOfText(text))

/** The prefix that a program names: text, bytes, or a `Key` that has the UTF-8 of a text already. Left: a sentence. */
export const prefixOf = (given: unknown): either.Either<string, Key> => {
  if (given instanceof Uint8Array) return either.right(keyOfBytes(given))
  if (typeof given !== 'string') return either.left('A prefix is a string or a Uint8Array.')
  return isBinary(given) && isText(given) ? either.right(given) : prefixOfText(given)
}

/** A prefix for people. One that is not UTF-8 has its bytes beyond ASCII as `\xfc`, so it looks like no text. */
export const prefixText = (prefix: string): string => {
  if (!isBinary(prefix)) return prefix
  return isText(prefix) ? textOfKey(prefix) : prefix.replace(/[\x80-\xff]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16)}`)
}

/** The prefix that `prefixText` was given. */
export const prefixFrom = (text: string): Key => {
  const bytes = text.replace(/\\x([89a-f][\da-f])/g, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
  return bytes !== text && prefixText(bytes) === text ? (bytes as Key) : keyOfBytes(encodeUtf8(text))
}
