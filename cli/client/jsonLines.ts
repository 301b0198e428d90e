import { either } from 'fp-ts'
import * as t from 'io-ts'
import { bytesOfKey, type Key } from '../../src/products/service/key.js'
import type { KeyValue } from '../../src/products/kv/keyValue.js'
import type { KvEntry } from '../../streams/kv.js'
import { type Line, UnfitLine } from './lineReader.js'

/* Keys and values as lines of JSON, which people and other programs can read and write. */

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Null if the bytes are not text. */
const textIn = (bytes: Uint8Array): string | null =>
  either.getOrElse<unknown, string | null>(() => null)(
    either.tryCatch(
      () => utf8.decode(bytes),
      () => null,
    ),
  )

/** `{"key":"a","value":"1"}`; a value that is not text is `base64`. Null if the key is not text. */
export const lineOf = ({ key, value }: Pick<KeyValue, 'key' | 'value'>): string | null => {
  const name = nameOf(key)
  const text = textIn(value)
  return name === null ? null : JSON.stringify({ key: name, ...(text === null ? { base64: value.toBase64() } : { value: text }) })
}

const nameOf = (key: Key): string | null => textIn(bytesOfKey(key))

const Entry = t.intersection([t.type({ key: t.string }), t.union([t.type({ value: t.string }), t.type({ base64: t.string })])])

/** The entry in a line. Throws `UnfitLine`. */
export const entryIn = ({ number, text }: Line): KvEntry => {
  const entry = either.tryCatch(
    () => JSON.parse(text) as unknown,
    () => null,
  )
  if (either.isLeft(entry) || !Entry.is(entry.right))
    throw new UnfitLine(`line ${number} is not {"key":"…","value":"…"}, or {"key":"…","base64":"…"}: correct it`)
  const { right } = entry
  // Node would drop or replace what it cannot read, and store the rest.
  if ('value' in right ? !right.value.isWellFormed() : !/^[\w+/-]*={0,2}$/.test(right.base64.replace(/\s/g, '')))
    throw new UnfitLine(`line ${number} has ${'value' in right ? 'half of a surrogate pair' : 'a value that is not base64'}: correct it`)
  return { key: right.key, value: 'value' in right ? right.value : Buffer.from(right.base64, 'base64') }
}
