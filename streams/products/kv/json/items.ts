import { bytesOfKey, type Key } from '../../../../src/products/service/key.js'
import type { KeyValue, Write } from '../../../../src/products/kv/keyValue.js'
import type { KvAnswer } from '../../../../src/products/kv/result.js'
import { jsonOfParts } from './events.js'
import { isText, textOfKey } from '../text.js'
import { commaSeparated, chunkBytes } from '../../../base/http/chunks.js'

/* Keys and values as JSON. A value is base64. A key is text; a key that is not UTF-8 is base64 under another name. */

type Json = Readonly<Record<string, string | number>>

export const base64 = (bytes: Uint8Array): string => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64')

export const bytesOf = (base64: string): Uint8Array => new Uint8Array(Buffer.from(base64, 'base64'))

const keyIn = (key: Key): Json => (isText(key) ? { key: textOfKey(key) } : { keyBase64: base64(bytesOfKey(key)) })

export const jsonOfKeyValue = ({ key, value, ...about }: KeyValue): Json => ({ ...keyIn(key), value: base64(value), ...about })

export const jsonOfChange = ({ key, kv }: Write): Json =>
  kv === null ? { type: 'delete', ...keyIn(key) } : { type: 'put', ...jsonOfKeyValue(kv) }

/**
 * The bytes of a value that are encoded at once. Base64 makes four characters of three bytes, so a multiple of three
 * lets the pieces join.
 */
const encodedBytes = (chunkBytes / 4) * 3

/** `JSON.stringify` of a value among other fields, in pieces. */
function* fields(before: Json, { key: _, value, ...about }: KeyValue): Generator<string> {
  yield `${JSON.stringify(before).slice(0, -1)},"value":"`
  for (let at = 0; at < value.length; at += encodedBytes) yield base64(value.subarray(at, at + encodedBytes))
  yield `",${JSON.stringify(about).slice(1)}`
}

/** `JSON.stringify(jsonOfKeyValue(kv))`, in pieces. */
export const piecesOfKeyValue = (kv: KeyValue): Iterable<string> =>
  kv.value.length <= encodedBytes ? [JSON.stringify(jsonOfKeyValue(kv))] : fields(keyIn(kv.key), kv)

type Ranged = Extract<KvAnswer, { readonly _tag: 'Ranged' }>

/** A range as JSON, in pieces. */
export function* piecesOfRange({ revision, kvs, more, count, parts }: Ranged): Generator<string> {
  yield `{"revision":${revision},"kvs":[`
  yield* commaSeparated(kvs, piecesOfKeyValue)
  yield `],"more":${more}${count === null ? '' : `,"count":${count}`}${parts === undefined ? '' : `,"parts":${jsonOfParts({ parts })}`}}`
}

/** `JSON.stringify(jsonOfChange(change))`, in pieces. */
export const piecesOfChange = (change: Write): Iterable<string> =>
  change.kv === null || change.kv.value.length <= encodedBytes
    ? [JSON.stringify(jsonOfChange(change))]
    : fields({ type: 'put', ...keyIn(change.key) }, change.kv)
