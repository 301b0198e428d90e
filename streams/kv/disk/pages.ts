import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { Damage } from './damage.js'
import { headerBytes, kinds, nodeFlags, nodesOf, numberAt, type PageNode } from './page.js'

/*
 * Reads the file of a database without its engine. LMDB maps the file into memory and trusts each byte, so damage could
 * end the process with SIGBUS.
 *
 * A file consists of pages. The first two are headers, and the newer one counts. It has two trees: one of the free
 * pages, and one of the tables. Each table is a tree too.
 *
 *   header   24: magic u32 | version u32 | 40: map size u64 | free pages | tables | last page u64 | transaction u64
 *   tree     u32 | flags u16 | depth u16 | branch, leaf and overflow pages u64 | rows u64 | root page u64
 */

const [magic, version] = [0xbeefc0de, 2]
const [mapSizeAt, freeAt, tablesAt, lastPageAt, transactionAt] = [40, 48, 96, 144, 152]
const treeBytes = 48
const smallestPage = 4_096
const maxDepth = 32
const headerKind = 8
/** A process cannot map more. */
const maxMapBytes = 2 ** 46
/** The keys of the free pages are numbers. Their other flags are those of the whole file. */
const [integerKeys, treeFlags] = [0x08, 0x7e]

export interface Row {
  readonly key: Buffer
  readonly value: Buffer
}

interface Tree {
  readonly root: number
  readonly depth: number
  readonly rows: number
  readonly pages: number
  /** The flags that its nodes may have. */
  readonly nodeFlags: number
  readonly compare: (a: Buffer, b: Buffer) => number
}

/** The keys that a page may have: from `low` on, and below `high`. */
interface Bounds {
  readonly low: Buffer | undefined
  readonly high: Buffer | undefined
}

/** A file that is not written while it is read. All that it gives is checked; else it throws `Damage`. */
export class PagesFile {
  readonly size: number
  private readonly pageBytes: number
  private readonly header: Buffer
  private readonly lastPage: number
  /** A bit for each page that was read, or is free. No page may be met twice. */
  private readonly met = new Map<number, number>()
  private tables: ReadonlyMap<string, Tree> | undefined

  private constructor(private readonly fd: number) {
    this.size = fstatSync(fd).size
    this.pageBytes = this.bytesAt(0, smallestPage).readUInt32LE(freeAt)
    if (this.pageBytes < smallestPage || this.pageBytes > 65_536) throw noHeader()
    // Both are written at once, when the file begins.
    const [even, odd] = [this.headerAt(0), this.headerAt(1)]
    const [a, b] = [numberAt(even, transactionAt), numberAt(odd, transactionAt)]
    if (a + b > 0 && (a % 2 !== 0 || Math.abs(a - b) !== 1)) throw noHeader()
    this.header = a >= b ? even : odd
    this.lastPage = numberAt(this.header, lastPageAt)
  }

  static open(path: string): PagesFile {
    const fd = openSync(path, 'r')
    try {
      return new PagesFile(fd)
    } catch (error) {
      closeSync(fd)
      throw error
    }
  }

  close(): void {
    closeSync(this.fd)
  }

  /** True if pages are missing at its end. They may be free ones that were never written. */
  get isShort(): boolean {
    return this.size < (this.lastPage + 1) * this.pageBytes
  }

  tableNames(): ReadonlyArray<string> {
    return [...this.trees().keys()]
  }

  /** The number of rows that a table says it has. */
  countOf(table: string): number {
    return this.trees().get(table)?.rows ?? 0
  }

  /** The rows of a table in order: all, or those after a key. */
  *rowsOf(table: string, after?: Buffer): Generator<Row, void> {
    const tree = this.trees().get(table)
    if (tree !== undefined) yield* this.rowsIn(tree, after)
  }

  /** Checks the list of free pages. The engine would write over a page of a table that stands in it. */
  checkFreePages(): void {
    const compare = (a: Buffer, b: Buffer): number => Buffer.compare(a.toReversed(), b.toReversed())
    const free = new Set<number>()
    for (const { key, value } of this.rowsIn(this.treeAt(this.header, freeAt, { compare }))) {
      const count = value.length < 8 ? Infinity : numberAt(value, 0)
      if (key.length !== 8 || numberAt(key, 0) === 0 || (count + 1) * 8 > value.length) throw noFreePages()
      // A number is a page, or nothing if it is 0. After -n it is the first of n pages.
      for (let i = 1, run = 1; i <= count; i++) {
        const number = Number(value.readBigInt64LE(8 * i))
        if (number > 0 && (number < 2 || number + run - 1 > this.lastPage)) throw noFreePages()
        if (number > 0) for (let n = 0; n < run; n++) free.add(number + n)
        run = number < 0 ? -number : 1
      }
    }
    for (const number of free) this.meet(number, 1)
  }

  private trees(): ReadonlyMap<string, Tree> {
    const trees = (): ReadonlyArray<readonly [string, Tree]> =>
      Array.from(this.rowsIn(this.treeAt(this.header, tablesAt, { nodeFlags: nodeFlags.isTable })), ({ key, value }) => {
        if (value.length !== treeBytes) throw noHeader()
        return [key.toString('latin1').replace(/\0$/, ''), this.treeAt(value, 0)]
      })
    return (this.tables ??= new Map(trees()))
  }

  private headerAt(number: number): Buffer {
    const header = this.bytesAt(number * this.pageBytes, smallestPage)
    const isKnown = header.readUInt32LE(headerBytes) === magic && header.readUInt32LE(headerBytes + 4) === version
    const isSound = header.readUInt16LE(18) === headerKind && header.readUInt32LE(freeAt) === this.pageBytes
    const mapBytes = numberAt(header, mapSizeAt)
    if (!isKnown || !isSound || mapBytes > maxMapBytes || (numberAt(header, lastPageAt) + 1) * this.pageBytes > mapBytes) throw noHeader()
    return header
  }

  private treeAt(bytes: Buffer, at: number, different: Partial<Tree> = {}): Tree {
    const [flags, depth] = [bytes.readUInt16LE(at + 4), bytes.readUInt16LE(at + 6)]
    const isFreePages = different.compare !== undefined
    const root = numberAt(bytes, at + 40)
    const isEmpty = bytes.readBigInt64LE(at + 40) === -1n
    if ((isFreePages ? flags & treeFlags : flags) !== (isFreePages ? integerKeys : 0) || depth > maxDepth || isEmpty !== (depth === 0))
      throw noHeader()
    const pages = numberAt(bytes, at + 8) + numberAt(bytes, at + 16) + numberAt(bytes, at + 24)
    return {
      root,
      depth,
      pages,
      rows: numberAt(bytes, at + 32),
      nodeFlags: nodeFlags.isElsewhere,
      compare: (a, b) => a.compare(b),
      ...different,
    }
  }

  private *rowsIn(tree: Tree, after?: Buffer): Generator<Row, void> {
    let rows = 0
    if (tree.pages > this.lastPage) throw noHeader()
    for (const nodes of tree.depth === 0 ? [] : this.leavesUnder(tree, tree.root, tree.depth, { low: undefined, high: undefined }, after)) {
      rows += nodes.length
      for (const node of nodes)
        if (after === undefined || tree.compare(node.key, after) > 0) yield { key: node.key, value: this.valueOf(node, tree) }
    }
    if (after === undefined && rows !== tree.rows) throw new Damage(`a table has ${rows} of its ${tree.rows} rows`)
  }

  private *leavesUnder(
    tree: Tree,
    number: number,
    depth: number,
    bounds: Bounds,
    after?: Buffer,
  ): Generator<ReadonlyArray<PageNode>, void> {
    const isLeaf = depth === 1
    const nodes = nodesOf(this.pageAt(number, 1, isLeaf ? kinds.leaf : kinds.branch), isLeaf)
    // The first key of a branch does not count.
    const keys = nodes.slice(isLeaf ? 0 : 1).map(({ key }) => key)
    if (!isSorted(keys, bounds, tree.compare)) throw new Damage(`the keys of page ${number} are out of order`)
    if (isLeaf) yield nodes
    for (const [i, node] of isLeaf ? [] : nodes.entries()) {
      const [low, high] = [keys[i - 1] ?? bounds.low, keys[i] ?? bounds.high]
      if (after === undefined || high === undefined || tree.compare(high, after) > 0)
        yield* this.leavesUnder(tree, node.number, depth - 1, { low, high }, after)
    }
  }

  private valueOf({ data, number: size, flags }: PageNode, tree: Tree): Buffer {
    if (flags !== tree.nodeFlags && (flags !== 0 || tree.nodeFlags === nodeFlags.isTable)) throw new Damage('a row has unknown flags')
    if (flags !== nodeFlags.isElsewhere) return data
    const count = numberAt(data, 16)
    const pages = this.pageAt(numberAt(data, 0), count, kinds.overflow, headerBytes + size)
    if (pages.readUInt32LE(20) !== count || pages.length > count * this.pageBytes || !this.isCommitted(data))
      throw new Damage('a large value does not have its pages')
    return pages.subarray(headerBytes)
  }

  /** The first `length` bytes of `count` pages. */
  private pageAt(number: number, count: number, kind: number, length = this.pageBytes): Buffer {
    this.meet(number, count)
    const page = this.bytesAt(number * this.pageBytes, length)
    if (numberAt(page, 0) !== number || page.readUInt16LE(18) !== kind || !this.isCommitted(page))
      throw new Damage(`at byte ${number * this.pageBytes} there is no page of its tables`)
    return page
  }

  /** The engine takes a page of a later transaction for one that it may write to. */
  private isCommitted(page: Buffer): boolean {
    return numberAt(page, 8) <= numberAt(this.header, transactionAt)
  }

  private meet(first: number, count: number): void {
    if (first + count - 1 > this.lastPage) throw new Damage(`it names page ${first + count - 1}, and ends with page ${this.lastPage}`)
    for (let number = first; number < first + count; number++) {
      const [word, bit] = [Math.floor(number / 16), 1 << (number % 16)]
      const bits = this.met.get(word) ?? 0
      if ((bits & bit) !== 0) throw new Damage(`page ${number} has two uses`)
      this.met.set(word, bits | bit)
    }
  }

  private bytesAt(position: number, length: number): Buffer {
    // A damaged length must not take memory that the file does not bear out.
    if (position + length > this.size) throw new Damage(`it ends before byte ${position + length}`)
    const bytes = Buffer.allocUnsafe(length)
    if (readSync(this.fd, bytes, 0, length, position) < length) throw new Damage(`it cannot be read at byte ${position}`)
    return bytes
  }
}

/** Opens a file, reads it, and closes it. */
export const readingPages = <A>(path: string, read: (file: PagesFile) => A): A => {
  const file = PagesFile.open(path)
  try {
    return read(file)
  } finally {
    file.close()
  }
}

const isSorted = (keys: ReadonlyArray<Buffer>, { low, high }: Bounds, compare: Tree['compare']): boolean =>
  keys.every((key, i) => key.length > 0 && (i === 0 ? low === undefined || compare(low, key) <= 0 : compare(keys[i - 1]!, key) < 0)) &&
  (high === undefined || keys.length === 0 || compare(keys.at(-1)!, high) < 0)

const noHeader = (): Damage => new Damage('its header is no header of a database')
const noFreePages = (): Damage => new Damage('its list of free pages is wrong')
