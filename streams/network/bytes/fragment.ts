import { NodeId } from '../../../src/raft/ids.js'

/*
 * The bytes of one `send`:
 *
 *   "rx" | format u8 | cluster | from | to | nonce of the run, 16 bytes | number u64 | index u32 | count u32 | body
 *   '------------------------- link -----------------------------------'
 *
 * A name is its length as u8, and its characters. The fragments of a run have rising numbers. This is fragment
 * `index` of a message with `count` fragments, whose numbers follow each other. In the format 2 the body is sealed
 * (seal.ts), and in the format 1 it is not.
 */

const magic = 'rx'
const formats = { plain: 1, sealed: 2 }
export const nonceBytes = 16
const placeBytes = 16
/** The numbers of a run rise by at least this much in each second. */
export const numbersPerSecond = 1_000_000
/** No message begins with a fragment once one of its link has arrived whose number is higher by this much. */
export const maxLateness = 5 * numbersPerSecond

/** The way from one run of a server to another server. */
export interface ByteLink {
  readonly isSealed: boolean
  readonly cluster: string
  readonly from: NodeId
  readonly to: NodeId
}

/** The place of a fragment in its run. */
export interface FragmentPlace {
  readonly number: number
  readonly index: number
  readonly count: number
}

export interface Fragment extends ByteLink, FragmentPlace {
  /** The first bytes of the header, which all fragments of a link share. */
  readonly link: Buffer
  readonly header: Buffer
  readonly body: Buffer
}

export const linkBytes = ({ isSealed, cluster, from, to }: ByteLink, nonce: Uint8Array): Buffer => {
  const names = [cluster, from, to].map((name) => String.fromCharCode(name.length) + name)
  return Buffer.concat([
    Buffer.from(magic + String.fromCharCode(isSealed ? formats.sealed : formats.plain) + names.join(''), 'latin1'),
    nonce,
  ])
}

export const headerLength = (link: Buffer): number => link.length + placeBytes

export const headerOf = (link: Buffer, { number, index, count }: FragmentPlace): Buffer => {
  const header = Buffer.allocUnsafe(headerLength(link))
  const at = header.writeBigUInt64BE(BigInt(number), link.copy(header))
  header.writeUInt32BE(count, header.writeUInt32BE(index, at))
  return header
}

/** Null if the bytes are not a fragment. Nothing in the result is proved yet. */
export const fragmentIn = ({ buffer, byteOffset, length }: Uint8Array): Fragment | null => {
  const bytes = Buffer.from(buffer, byteOffset, length)
  const format = bytes[magic.length]
  if (bytes.toString('latin1', 0, magic.length) !== magic || (format !== formats.plain && format !== formats.sealed)) return null
  let at = magic.length + 1
  const name = (): string => bytes.toString('latin1', at + 1, (at += 1 + (bytes[at] ?? 0)))
  const [cluster, from, to] = [name(), name(), name()]
  at += nonceBytes
  if (length < at + placeBytes || !NodeId.is(from) || !NodeId.is(to)) return null
  const place = { number: Number(bytes.readBigUInt64BE(at)), index: bytes.readUInt32BE(at + 8), count: bytes.readUInt32BE(at + 12) }
  if (!Number.isSafeInteger(place.number) || place.index >= place.count) return null
  const parts = { link: bytes.subarray(0, at), header: bytes.subarray(0, at + placeBytes), body: bytes.subarray(at + placeBytes) }
  return { isSealed: format === formats.sealed, cluster, from, to, ...place, ...parts }
}
