import { createHash } from 'node:crypto'
import type { Revision } from '../../../../src/products/kv/ids.js'
import type { Key } from '../../../../src/products/service/key.js'
import { afterEveryKey } from '../../../../src/products/kv/tree.js'

/*
 * The keys of the two tables that hold the history. LMDB sorts them byte by byte, and takes at most 1,978 bytes.
 *
 * `changes` is sorted by position: a revision in 6 bytes, and in 4 the number of a change within it.
 *
 * `versions` is sorted by key, and then by position, the newest one first. So the version at a revision is the first
 * row from there on. A row ends with a byte of flags:
 *
 *   the key, with 0 255 for a 0    0 0               the position, bits inverted     1: the key is there
 *   its first 900 bytes likewise   0 1  128 bits     the position, bits inverted     2: the key is longer
 *                                       of SHA-256
 */

const positionBytes = 10
const tailBytes = positionBytes + 1
const longBytes = 900
const hashBytes = 16
const afterEveryRow = Buffer.alloc(longBytes + 1, 0xff)
const flags = { isThere: 1, isLong: 2 }

/** The position of change `n` of a revision. */
export const positionOf = (revision: Revision, n: number): Buffer => {
  const position = Buffer.allocUnsafe(positionBytes)
  position.writeUIntBE(revision, 0, 6)
  position.writeUInt32BE(n, 6)
  return position
}

export const revisionIn = (position: Buffer): Revision => position.readUIntBE(0, 6) as Revision

export const numberIn = (position: Buffer): number => position.readUInt32BE(6)

/** Changes of the same revision are numbered from here on if their order does not count. */
export const unordered = 2 ** 31
/** The keys that a division copies are numbered from here on. They keep the revisions of their former group. */
export const copied = 2 ** 30

export const isCopied = (position: Buffer): boolean => numberIn(position) >= copied && numberIn(position) < unordered

export const isLongKey = (key: Key): boolean => key.length > longBytes

/** The beginning of all rows of a key in `versions`. No name is the beginning of another one. */
export const nameOf = (key: Key): Buffer => {
  const isLong = isLongKey(key)
  const whole = isLong ? key.slice(0, longBytes) : key
  const escaped = whole.includes('\0') ? whole.replaceAll('\0', '\0\xff') : whole
  const end = escaped.length + 2
  const name = Buffer.allocUnsafe(isLong ? end + hashBytes : end)
  name.write(escaped, 'latin1')
  name[end - 2] = 0
  name[end - 1] = isLong ? 1 : 0
  if (isLong) createHash('sha256').update(key, 'latin1').digest().copy(name, end, 0, hashBytes)
  return name
}

/** Where the rows of a key begin. Long keys that begin alike are in no order: all of them come before it, or none. */
export const boundOf = (key: Key, isEnd: boolean): Buffer => {
  if (key === afterEveryKey) return afterEveryRow
  const name = nameOf(key)
  if (!isLongKey(key)) return name
  const group = name.subarray(0, -hashBytes)
  return isEnd ? endOfGroup(group) : group
}

/** Where the rows of the long keys with this common prefix end. */
export const endOfGroup = (group: Buffer): Buffer => Buffer.concat([group.subarray(0, -1), Buffer.of(2)])

/** The lowest key that such a group can have. */
export const lowestOfGroup = (group: Buffer): Key => `${unescaped(group, group.length - 2)}\0` as Key

const unescaped = (name: Buffer, end: number): string => name.toString('latin1', 0, end).replaceAll('\0\xff', '\0')

/** The row of a version. */
export const rowOf = (key: Key, position: Buffer, isThere: boolean): Buffer => {
  const row = rowsFrom(nameOf(key), position)
  row[row.length - 1] = (isThere ? flags.isThere : 0) | (isLongKey(key) ? flags.isLong : 0)
  return row
}

const lent = new Uint8Array(2 * longBytes + 2 + tailBytes)
/** The beginnings of `lent`, by their lengths. */
const lentRows: Uint8Array[] = []

/** The same for the key from `start` to `end` of some bytes. It is valid until the next call. Null for a long key. */
export const lendRow = (bytes: Uint8Array, start: number, end: number, position: Uint8Array, isThere: boolean): Uint8Array | null => {
  if (end - start > longBytes || position.length !== positionBytes) return null
  let length = 0
  for (let at = start; at < end; at++) {
    lent[length++] = bytes[at]!
    if (bytes[at] === 0) lent[length++] = 0xff
  }
  lent[length++] = 0
  lent[length++] = 0
  for (let i = 0; i < positionBytes; i++) lent[length++] = position[i]! ^ 0xff
  lent[length++] = isThere ? flags.isThere : 0
  return (lentRows[length] ??= lent.subarray(0, length))
}

/** Where the versions of a name begin that are not newer than `position`. */
export const rowsFrom = (name: Uint8Array, position: Buffer): Buffer => {
  const row = Buffer.allocUnsafe(name.length + tailBytes)
  row.set(name)
  for (let i = 0; i < positionBytes; i++) row[name.length + i] = position[i]! ^ 0xff
  row[row.length - 1] = 0
  return row
}

/** Where the rows of a name end. */
export const endOf = (name: Uint8Array): Buffer => {
  const end = Buffer.alloc(name.length + tailBytes, 0xff)
  end.set(name)
  return end
}

export const nameIn = (row: Buffer): Buffer => row.subarray(0, -tailBytes)

/** The key of a row that is not long. */
export const keyIn = (row: Buffer): Key => unescaped(row, row.length - tailBytes - 2) as Key

/** True if two rows are versions of the same key. */
export const haveSameName = (a: Buffer, b: Buffer): boolean => {
  if (a.length !== b.length) return false
  for (let i = a.length - tailBytes - 1; i >= 0; i--) if (a[i] !== b[i]) return false
  return true
}

/** The revision of the version in a row. */
export const revisionOf = (row: Buffer): number => 2 ** 48 - 1 - row.readUIntBE(row.length - tailBytes, 6)

export const positionIn = (row: Buffer): Buffer => {
  const position = Buffer.allocUnsafe(positionBytes)
  for (let i = 0, at = row.length - tailBytes; i < positionBytes; i++) position[i] = row[at + i]! ^ 0xff
  return position
}

export const isThere = (row: Buffer): boolean => (row.at(-1)! & flags.isThere) !== 0
/** True for a key that stands beside others in no order: the value has all of it. */
export const isLong = (row: Buffer): boolean => (row.at(-1)! & flags.isLong) !== 0
/** The common prefix of long keys that begin alike. */
export const groupIn = (row: Buffer): Buffer => nameIn(row).subarray(0, -hashBytes)
