import type { either } from 'fp-ts'
import type { KvResult } from '../result.js'
import { crc32 } from '../../../crc32.js'
import { type BadBytes, KvReader, Writer } from '../bytes.js'
import { array, bytes, historyIdCodec, keyCodec, leaseIdCodec, natural, nullable, struct, usedAtCodec } from '../codec.js'
import type { HistoryId, LeaseId, Revision } from '../ids.js'
import type { Key } from '../../service/key.js'
import { keyValueCodec } from '../keyCodec.js'
import type { KeyValue } from '../keyValue.js'
import type { KvLimits } from '../limits.js'
import { limitsCodec } from '../limitsCodec.js'
import type { Part } from '../part.js'
import { resultCodec } from '../resultCodec.js'
import type { RememberedAnswer } from '../../service/sessions.js'
import type { TakeCopy } from './commands.js'
import { type Position, positionCodec } from './state.js'

/** A piece of a copy. It leads the new group from one position to the next. */
export interface Piece {
  readonly from: Position
  readonly to: Position
  /** Keys as they were at the revision of the copy, in order. Only while `from` has a next key. */
  readonly kvs: ReadonlyArray<KeyValue>
  /** The later revisions that changed keys with the prefix, in order. */
  readonly revisions: ReadonlyArray<CopiedRevision>
  /** The leases that these keys name, unless they have ended. */
  readonly leases: ReadonlyArray<{ readonly id: LeaseId; readonly ttlMs: number }>
  /** Idempotency keys, in the order of their use. */
  readonly answers: ReadonlyArray<CopiedAnswer>
  /** Those of the old group, if its log has set any. */
  readonly limits: KvLimits | null
  /** Only the last piece has it. The new group goes on in this history. */
  readonly history: HistoryId | null
}

export interface CopiedRevision {
  readonly revision: Revision
  readonly writes: ReadonlyArray<CopiedWrite>
}

/** A write without a value is a delete. */
export interface CopiedWrite {
  readonly key: Key
  readonly value: Uint8Array | null
  readonly lease: LeaseId | null
}

export interface CopiedAnswer extends RememberedAnswer<KvResult> {
  readonly name: Key
  readonly usedAt: number
}

/** The most revisions of the old group that one piece passes, or the rest. */
export const maxRevisions = 1 << 14

const write = struct<CopiedWrite>({ key: keyCodec, value: nullable(bytes), lease: nullable(leaseIdCodec) })
const codec = struct<Piece>({
  from: positionCodec,
  to: positionCodec,
  kvs: array(keyValueCodec),
  revisions: array(struct<CopiedRevision>({ revision: natural(), writes: array(write) })),
  leases: array(struct<Piece['leases'][number]>({ id: leaseIdCodec, ttlMs: natural() })),
  answers: array(struct<CopiedAnswer>({ name: keyCodec, usedAt: usedAtCodec, hash: natural(), result: resultCodec })),
  limits: nullable(limitsCodec<KvLimits>()),
  history: nullable(historyIdCodec),
})

export const encodePiece = (piece: Piece): Uint8Array => {
  const writer = new Writer()
  codec.write(writer, piece)
  return writer.take()
}

export const decodePiece = (encoded: Uint8Array): either.Either<BadBytes, Piece> => {
  const reader = new KvReader(encoded)
  return reader.done(codec.read(reader))
}

/** The commands that carry a piece, each with at most `maxBytes` of it. One revision may be larger than any command. */
export const commandsOf = ({ prefix, group }: Part, piece: Uint8Array, maxBytes: number): ReadonlyArray<TakeCopy> => {
  const hash = crc32(piece)
  return Array.from({ length: Math.ceil(piece.length / maxBytes) }, (_, i) => {
    const [offset, end] = [i * maxBytes, (i + 1) * maxBytes]
    return { _tag: 'TakeCopy', prefix, group, hash, offset, bytes: piece.subarray(offset, end), isLast: end >= piece.length }
  })
}
