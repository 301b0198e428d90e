import { Damage } from './damage.js'

/*
 * A page of a tree of LMDB. The offsets of its nodes follow the header, and the nodes fill its end without a gap.
 * Numbers are little-endian.
 *
 *   page   number u64 | transaction u64 | u16 | kind u16 | end of offsets u16 | start of nodes u16 | offsets u16
 *   node   size of the value, or page below it u32 | flags u16 | size of the key u16 | key | value
 *
 * A large value has pages of its own. Its node then holds: first page u64 | transaction u64 | number of pages u64.
 */

export const headerBytes = 24
const nodeBytes = 8
const referenceBytes = 24
export const kinds = { branch: 1, leaf: 2, overflow: 4 }
export const nodeFlags = { isElsewhere: 1, isTable: 2 }

export interface PageNode {
  readonly key: Buffer
  /** In a leaf: the value, or where it is. */
  readonly data: Buffer
  /** In a leaf: the size of the value. In a branch: the number of the page below. */
  readonly number: number
  readonly flags: number
}

/** The nodes of a page. Throws `Damage` unless they account for each of its bytes, so none is missing or too long. */
export const nodesOf = (page: Buffer, isLeaf: boolean): ReadonlyArray<PageNode> => {
  const [lower, upper] = [page.readUInt16LE(20), page.readUInt16LE(22)]
  const wrong = (): Damage => new Damage(`page ${numberAt(page, 0)} does not hold the rows that it names`)
  if (lower === 0 || lower % 2 !== 0 || lower > upper || headerBytes + upper > page.length) throw wrong()
  const nodes: PageNode[] = []
  /** Where a node ends, by where it begins. */
  const ends = new Map<number, number>()
  for (let offset = 0; offset < lower; offset += 2) {
    const at = headerBytes + page.readUInt16LE(headerBytes + offset)
    if (at + nodeBytes > page.length) throw wrong()
    const [number, flags] = isLeaf ? [page.readUInt32LE(at), page.readUInt16LE(at + 4)] : [page.readUIntLE(at, 6), 0]
    const dataAt = at + nodeBytes + page.readUInt16LE(at + 6)
    const end = dataAt + (!isLeaf ? 0 : (flags & nodeFlags.isElsewhere) === 0 ? number : referenceBytes)
    ends.set(at, end + (end % 2))
    nodes.push({ key: page.subarray(at + nodeBytes, dataAt), data: page.subarray(dataAt, end), number, flags })
  }
  let reached: number | undefined = headerBytes + upper
  for (let i = 0; i < nodes.length && reached !== undefined; i++) reached = ends.get(reached)
  if (reached !== page.length) throw wrong()
  return nodes
}

export const numberAt = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32
