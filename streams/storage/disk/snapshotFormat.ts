import * as t from 'io-ts'
import { Incarnation, NodeId, SnapshotRef } from '../../../src/raft/ids.js'
import type { LogBase } from '../../../src/raft/state/log.js'
import { formatOf, Group, madeLater, presentFormat } from './formats.js'
import { type Identity, namesOf } from './identity.js'
import { Base, decodeJson } from './payload.js'
import { originOf, readRecord, recordHeaderBytes, sealRecord } from './record.js'

/*
 * A snapshot is a file of records (record.ts): a header, then its bytes in blocks of 64 KiB. The last block is shorter,
 * or empty.
 *
 *   snapshot | block 1 | block 2 | … | block n, marked as the last
 *
 * `write` is the number of the block. The position of a block follows from its number, and each block has its own
 * checksum. So a range can be read and checked without the rest.
 */

export const blockBytes = 1 << 16
const blockStride = recordHeaderBytes + blockBytes

/** The number of blocks that one call writes or reads. */
export const blocksAtOnce = 16

export const SnapshotHeader = t.readonly(
  t.strict({
    format: formatOf('snapshot'),
    group: Group,
    id: NodeId,
    clusterId: t.string,
    incarnation: Incarnation,
    ref: SnapshotRef,
    base: Base,
  }),
  'SnapshotHeader',
)
export type SnapshotHeader = t.TypeOf<typeof SnapshotHeader>

/** The checksum of the header does not depend on the server, so the header can be read before its server is known. */
const headerOrigin = originOf(['rxraft snapshot'])

export const blockOrigin = (identity: Identity, ref: SnapshotRef): number => originOf(['snapshot', ...namesOf(identity), String(ref)])

/** The offset of block `number`, counted from 1, after a header of `headerBytes`. */
export const blockOffset = (headerBytes: number, number: number): number => headerBytes + (number - 1) * blockStride

/** The number of blocks for `size` bytes. There is at least one, because one must be marked as the last. */
export const blocksOf = (size: number): number => Math.max(1, Math.ceil(size / blockBytes))

/** The size of the file for a snapshot of `size` bytes. */
export const fileBytes = (headerBytes: number, size: number): number => headerBytes + blocksOf(size) * recordHeaderBytes + size

export const encodeHeader = (
  { id, clusterId, incarnation, group = 0 }: Identity,
  ref: SnapshotRef,
  { index, term, configuration }: LogBase,
): Buffer => {
  const header: SnapshotHeader = {
    format: `rxraft snapshot ${presentFormat}`,
    group,
    id,
    clusterId,
    incarnation,
    ref,
    base: { index, term, configuration },
  }
  const payload = Buffer.from(JSON.stringify(SnapshotHeader.encode(header)), 'latin1')
  const record = Buffer.concat([Buffer.alloc(recordHeaderBytes), payload])
  sealRecord(record, 0, record.length, { kind: 'snapshot', write: 0, last: false, origin: headerOrigin, targetAt: 0 })
  return record
}

/** The header at the start of `file` and the offset after it; null if there is none that is complete and undamaged. */
export const readHeader = (file: Buffer): { readonly header: SnapshotHeader; readonly end: number } | null => {
  const record = readRecord(file, 0, headerOrigin)
  const header = record?.kind === 'snapshot' && record.write === 0 && !record.last ? decodeJson(SnapshotHeader, record.payload) : null
  return record === null || header === null ? null : { header, end: record.end }
}

/** Why `file` needs a later build of rxraft; null if it does not, or if the header is incomplete. */
export const snapshotMadeLater = (file: Buffer): string | null => {
  const record = readRecord(file, 0, headerOrigin)
  return record?.kind === 'snapshot' ? madeLater(record.payload, 'snapshot') : null
}

export interface BlockPosition {
  readonly origin: number
  readonly number: number
  readonly last: boolean
  /** The offset of the header in the file. */
  readonly fileAt: number
}

/** Makes a block of the bytes in `target` from `at + recordHeaderBytes` to `end`. */
export const sealBlock = (target: Buffer, at: number, end: number, { origin, number, last, fileAt }: BlockPosition): void =>
  sealRecord(target, at, end, { kind: 'block', write: number, last, origin, targetAt: fileAt - at })

/**
 * The bytes of the block in `bytes` at `at`; null if another block is there, or if it is damaged. `length` is the
 * expected number of bytes.
 */
export const readBlock = (bytes: Buffer, at: number, length: number, { origin, number, last, fileAt }: BlockPosition): Buffer | null => {
  const record = readRecord(bytes, at, origin, fileAt - at)
  const isIt = record?.kind === 'block' && record.write === number && record.last === last && record.payload.length === length
  return isIt ? record.payload : null
}
