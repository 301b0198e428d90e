import { crc32 } from 'node:zlib'
import { KvReader, type Writer } from '../../../../src/products/kv/bytes.js'
import { Damage } from './damage.js'

export const checksumBytes = 4

/** The written bytes, as the value of a row. It ends with a checksum, because the engine has none. */
export const takeRow = (writer: Writer): Buffer => {
  const body = writer.lend()
  const row = Buffer.allocUnsafe(body.length + checksumBytes)
  row.set(body)
  row.writeUInt32LE(crc32(body), body.length)
  return row
}

/** Reads the value of a row. Throws if it is damaged. */
export const readRow = (row: Uint8Array, Of = KvReader): KvReader => {
  const end = row.length - checksumBytes
  const body = row.subarray(0, Math.max(0, end))
  if (end < 0 || new KvReader(row.subarray(end, end + checksumBytes)).word() !== crc32(body)) throw new Damage('a checksum does not match')
  return new Of(body)
}

/** The value of a row in `versions`: the checksum of its key, which says all about the version. */
export const checksumOf = (key: Buffer): Buffer => {
  const value = Buffer.allocUnsafe(checksumBytes)
  value.writeUInt32LE(crc32(key))
  return value
}

/** Throws if a row of `versions` is damaged. False if it has no checksum, as the rows of former releases. */
export const checkVersion = (key: Buffer, value: Buffer): boolean => {
  if (value.length === 0) return false
  if (value.length !== checksumBytes || value.readUInt32LE() !== crc32(key)) throw new Damage('the checksum of a key does not match')
  return true
}
