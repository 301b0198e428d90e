import { either } from 'fp-ts'
import * as t from 'io-ts'
import { crc32 } from '../../../src/crc32.js'
import { Incarnation, LogIndex, NodeId, SnapshotRef, Term } from '../../../src/raft/ids.js'
import { Configuration } from '../../../src/raft/state/configuration.js'
import { WithStarts } from '../../../src/raft/state/termStarts.js'
import { writeU32, writeU64, WireReader } from '../../wire/bytes.js'
import { json, utf8 } from '../../wire/codec.js'
import type { RecordWrite } from './records.js'

/*
 * Each record is bytes:
 *
 *   checksum u32 | write u64 | payload
 *
 * `write` is the number of the write that it came with. The checksum is CRC-32 over what follows it. It does not begin
 * at zero, but at the CRC-32 of the key: `state`. So a record under another key is not a good record.
 */

const headerBytes = 12

export interface Sealed {
  readonly write: number
  readonly payload: Uint8Array
}

const checksum = (key: string, bytes: Uint8Array): number => crc32(bytes.subarray(4), crc32(utf8.encode(key)))

export const put = (key: string, { write, payload }: Sealed): RecordWrite => {
  const record = new Uint8Array(headerBytes + payload.length)
  writeU64(write, record, 4)
  record.set(payload, headerBytes)
  writeU32(checksum(key, record), record, 0)
  return { _tag: 'Put', key, record }
}

/** Null if it is not what was written there. */
export const unseal = (key: string, value: unknown): Sealed | null => {
  if (!(value instanceof Uint8Array) || value.length < headerBytes) return null
  const reader = new WireReader(value)
  if (reader.u32() !== checksum(key, value)) return null
  return { write: reader.u64(), payload: value.subarray(headerBytes) }
}

/** The state other than the entries. It is written with each write. */
export const State = t.strict({
  format: t.literal(1),
  incarnation: Incarnation,
  /** The number of openings so far. */
  run: t.number,
  currentTerm: Term,
  votedFor: t.union([NodeId, t.null]),
  base: t.exact(t.intersection([t.type({ index: LogIndex, term: Term, configuration: Configuration }), WithStarts])),
  lastIndex: LogIndex,
  commitIndex: LogIndex,
  snapshot: t.union([t.strict({ ref: SnapshotRef, size: t.number }), t.null]),
})
export type State = t.TypeOf<typeof State>

const asJson = json<unknown>()

export const putJson = (key: string, write: number, value: unknown): RecordWrite => put(key, { write, payload: asJson.encode(value) })

/** The JSON value at `key`, if `codec` knows it; else null. */
export const unsealJson = <A>(
  key: string,
  value: unknown,
  codec: t.Decoder<unknown, A>,
): { readonly write: number; readonly value: A } | null => {
  const sealed = unseal(key, value)
  if (sealed === null) return null
  const decoded = codec.decode(asJson.decode(sealed.payload))
  return either.isLeft(decoded) ? null : { write: sealed.write, value: decoded.right }
}
