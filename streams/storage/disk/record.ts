import { crc32 } from 'node:zlib'
import { writeU32 } from '../../wire/bytes.js'

/*
 * The log is a row of records, little-endian:
 *
 *   checksum u32 | length u32 | write u48 | kind u8 | payload, `length` bytes
 *
 *  - `write` is the number of the physical write that the record is part of. A write begins only after the one before
 *    it was synced. So a good record proves that every earlier write was on disk.
 *  - The highest bit of `kind` marks the last record of its write.
 *  - The checksum (CRC-32) covers everything after it. Its start value comes from the record's offset and from the
 *    file's origin, a number made of cluster, server, incarnation and file. So a record from another position, file or
 *    server is not good.
 */

export type RecordKind =
  'segment' | 'hardState' | 'truncation' | 'entries' | 'commit' | 'vote' | 'pointer' | 'snapshot' | 'block' | 'runs' | 'identity'

/** The numbers of the kinds on disk. 0 is not used, so zeros are never a record. */
const kinds: ReadonlyArray<RecordKind | null> = [
  null,
  'segment',
  'hardState',
  'truncation',
  'entries',
  'commit',
  'vote',
  'pointer',
  'snapshot',
  'block',
  'runs',
  'identity',
]

export const recordHeaderBytes = 15
export const u48Bytes = 6
const endsWrite = 0x80

export interface LogRecord {
  readonly kind: RecordKind
  readonly write: number
  /** True if this is the last record of its write. */
  readonly last: boolean
  /** A view of the bytes that the record was read from. */
  readonly payload: Buffer
  /** The offset after the record. */
  readonly end: number
}

/** The start value for the checksums of a file. `owner` are the names that the file belongs to. */
export const originOf = (owner: ReadonlyArray<string>): number => crc32(owner.join('\n'))

export interface Seal {
  readonly kind: RecordKind
  readonly write: number
  readonly last: boolean
  readonly origin: number
  /** The offset of `target` in the file. */
  readonly targetAt: number
}

/** Makes a record of the payload in `target` from `at + recordHeaderBytes` to `end`. */
export const sealRecord = (target: Buffer, at: number, end: number, { kind, write, last, origin, targetAt }: Seal): void => {
  writeU32(end - at - recordHeaderBytes, target, at + 4)
  target.writeUIntLE(write, at + 8, u48Bytes)
  target[at + 14] = kinds.indexOf(kind) | (last ? endsWrite : 0)
  writeU32(crc32(target.subarray(at + 4, end), begin(origin, targetAt + at)), target, at)
}

/**
 * The operator takes the lower 32 bits of an offset. Only snapshots have positions that are 4 GiB apart, and there
 * `write` differs.
 */
const begin = (origin: number, offset: number): number => (origin ^ offset) >>> 0

/**
 * The record in `file` at `at`; null if there is none that is complete and undamaged. `fileAt` is the offset of these
 * bytes in the file.
 */
export const readRecord = (file: Buffer, at: number, origin: number, fileAt = 0): LogRecord | null => {
  const payloadAt = at + recordHeaderBytes
  if (payloadAt > file.length) return null
  const end = payloadAt + file.readUInt32LE(at + 4)
  const kind = kinds[file[at + 14]! & ~endsWrite]
  if (kind === undefined || kind === null || end > file.length) return null
  if (crc32(file.subarray(at + 4, end), begin(origin, fileAt + at)) !== file.readUInt32LE(at)) return null
  return {
    kind,
    write: file.readUIntLE(at + 8, u48Bytes),
    last: (file[at + 14]! & endsWrite) !== 0,
    payload: file.subarray(payloadAt, end),
    end,
  }
}

/**
 * The offset of the first good record of a write after `write`; null if there is none. The search begins at `from` and
 * tries every byte, because lengths may be damaged.
 */
export const findLaterWrite = (file: Buffer, from: number, origin: number, write: number): number | null => {
  const atMost = write + file.length // Every write has at least one record.
  for (let at = from; at + recordHeaderBytes <= file.length; at++) {
    const claimed = file.readUIntLE(at + 8, u48Bytes)
    if (claimed > write && claimed <= atMost && readRecord(file, at, origin) !== null) return at
  }
  return null
}
