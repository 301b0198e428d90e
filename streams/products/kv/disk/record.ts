import { KvReader, Writer } from '../../../../src/products/kv/bytes.js'
import type { Key } from '../../../../src/products/service/key.js'
import { keyValueCodec, readLease } from '../../../../src/products/kv/keyCodec.js'
import type { KeyValue, Write } from '../../../../src/products/kv/keyValue.js'
import { lendRow, rowOf } from './rowKeys.js'
import { readRow, takeRow } from './row.js'

/** Sums over all changes before one of them. */
export interface Sums {
  /** The number of keys. */
  readonly keys: number
  /** The sum of `pastSizeOf`. */
  readonly pastBytes: number
}

/** A change, as `changes` has it. The version that it replaced is a record of its own. */
export interface ChangeRecord {
  readonly before: Sums
  readonly key: Key
  readonly kv: KeyValue | null
}

const writer = new Writer()

export const encodeRecord = ({ key, kv }: Write, { keys, pastBytes }: Sums): Buffer => {
  writer.number(keys)
  writer.number(pastBytes)
  writer.flag(kv !== null)
  if (kv === null) writer.key(key)
  else keyValueCodec.write(writer, kv)
  return takeRow(writer)
}

/** Throws if the row is damaged, as `readRecord` does. */
export const readSums = (row: Uint8Array): Sums => sumsIn(readRow(row))

const sumsIn = (reader: KvReader): Sums => ({ keys: reader.number(), pastBytes: reader.number() })

export const readRecord = (row: Uint8Array): ChangeRecord => recordIn(readRow(row))

/** The same without a copy of the value, which keeps the row in memory. */
export const lendRecord = (row: Uint8Array): ChangeRecord => recordIn(readRow(row, Lending))

const recordIn = (reader: KvReader): ChangeRecord => {
  const before = sumsIn(reader)
  if (!reader.flag()) return { before, key: reader.key(), kv: null }
  const kv = keyValueCodec.read(reader)
  return { before, key: kv.key, kv }
}

/** The row that the change at `position` has in `versions`. It copies no value, and reads no checksum. */
export const versionOf = (position: Buffer, row: Uint8Array): Buffer => {
  const { key, kv } = recordIn(new Lending(row))
  return rowOf(key, position, kv !== null)
}

/** The same without a text for the key. It is valid until the next call. Null for a long key, or for no record. */
export const lendVersionOf = (position: Uint8Array, record: Uint8Array): Uint8Array | null => {
  const reader = new KvReader(record)
  sumsIn(reader)
  const isThere = reader.flag()
  if (isThere) readLease(reader)
  const length = reader.passBytes()
  return reader.sound ? lendRow(record, reader.offset - length, reader.offset, position, isThere) : null
}

class Lending extends KvReader {
  override bytes(): Uint8Array {
    return this.view()
  }
}
