import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { Damage } from './damage.js'
import { headerBytes, kinds, nodeFlags, numberAt, Page, setNumberAt } from './page.js'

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
export const rootAt = 40
/** The first page after the headers. */
export const firstPage = 2
/** The transaction of all pages of an image. */
export const firstTransaction = 1
const smallestPage = 4_096
const maxReadAhead = 128 << 10
const maxDepth = 32
const headerKind = 8
/** A process cannot map more. */
const maxMapBytes = 2 ** 46
/** The keys of the free pages are numbers. Their other flags are those of the whole file. */
const [integerKeys, treeFlags, isOneFile] = [0x08, 0x7e, 0x4000]

export interface Row {
  readonly key: Buffer
  readonly value: Buffer
}

export interface Tree {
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

/** A file whose pages stay as they are while it is read. All that it gives is checked; else it throws `Damage`. */
export class PagesFile {
  readonly size: number
  readonly pageBytes: number
  private readonly header: Buffer
  private readonly lastPage: number
  /** A bit for each page that was read, or is free. No page may be met twice. */
  private readonly met = new Map<number, number>()
  private tables: ReadonlyMap<string, Tree> | undefined
  /** The bytes that were read last, and their position. */
  private read: Buffer = Buffer.alloc(0)
  private readAt = 0
  private unused = Buffer.alloc(0)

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

  /** The rows of a table in order. */
  *rowsOf(table: string): Generator<Row, void> {
    const tree = this.trees().get(table)
    if (tree !== undefined) yield* this.rowsIn(tree)
  }

  /** The pages with the rows of a table in order: all, or those from the one with a key on. */
  *leavesOf(table: string, after?: Buffer): Generator<Page, void> {
    const tree = this.trees().get(table)
    if (tree !== undefined) yield* this.leavesIn(tree, after)
  }

  /** The value of a row in one of these pages. */
  valueOf(leaf: Page, i: number): Buffer {
    return leaf.flags(i) === nodeFlags.isElsewhere ? this.overflow(leaf, i).subarray(headerBytes) : leaf.data(i)
  }

  /** The whole pages of a large value, with zeros after it. */
  overflowPages(leaf: Page, i: number): Buffer {
    return Buffer.concat([this.overflow(leaf, i)], numberAt(leaf.data(i), 16) * this.pageBytes)
  }

  treePage(number: number, isLeaf: boolean): Page {
    return new Page(this.pageAt(number, 1, isLeaf ? kinds.leaf : kinds.branch), isLeaf)
  }

  listOfTables(): Tree {
    return this.treeAt(this.header, tablesAt, { nodeFlags: nodeFlags.isTable })
  }

  /** The table that a value of that list describes. */
  tableIn(value: Buffer): Tree {
    if (value.length !== treeBytes) throw noHeader()
    return this.treeAt(value, 0)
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
    const entryOf = ({ key, value }: Row): readonly [string, Tree] => [key.toString('latin1').replace(/\0$/, ''), this.tableIn(value)]
    return (this.tables ??= new Map(Array.from(this.rowsIn(this.listOfTables()), entryOf)))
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
    const root = numberAt(bytes, at + rootAt)
    const isEmpty = bytes.readBigInt64LE(at + rootAt) === -1n
    if ((isFreePages ? flags & treeFlags : flags) !== (isFreePages ? integerKeys : 0) || depth > maxDepth || isEmpty !== (depth === 0))
      throw noHeader()
    const pages = numberAt(bytes, at + 8) + numberAt(bytes, at + 16) + numberAt(bytes, at + 24)
    return {
      root,
      depth,
      pages,
      rows: numberAt(bytes, at + 32),
      nodeFlags: nodeFlags.isElsewhere,
      compare: byBytes,
      ...different,
    }
  }

  private *rowsIn(tree: Tree): Generator<Row, void> {
    for (const leaf of this.leavesIn(tree)) for (let i = 0; i < leaf.count; i++) yield { key: leaf.key(i), value: this.valueOf(leaf, i) }
  }

  private *leavesIn(tree: Tree, after?: Buffer): Generator<Page, void> {
    let rows = 0
    if (tree.pages > this.lastPage) throw noHeader()
    for (const leaf of tree.depth === 0 ? [] : this.leavesUnder(tree, tree.root, tree.depth, { low: undefined, high: undefined }, after)) {
      if (!hasKnownFlags(leaf, tree)) throw new Damage('a row has unknown flags')
      rows += leaf.count
      yield leaf
    }
    if (after === undefined && rows !== tree.rows) throw new Damage(`a table has ${rows} of its ${tree.rows} rows`)
  }

  private *leavesUnder(tree: Tree, number: number, depth: number, bounds: Bounds, after?: Buffer): Generator<Page, void> {
    const page = this.treePage(number, depth === 1)
    if (!isSorted(page, bounds, tree.compare)) throw new Damage(`the keys of page ${number} are out of order`)
    if (page.isLeaf) return void (yield page)
    for (let i = 0, { low } = bounds; i < page.count; i++) {
      const high = i + 1 < page.count ? page.key(i + 1) : bounds.high
      if (after === undefined || high === undefined || tree.compare(high, after) > 0)
        yield* this.leavesUnder(tree, page.child(i), depth - 1, { low, high }, after)
      low = high
    }
  }

  /** The pages of a large value, up to its end. */
  private overflow(leaf: Page, i: number): Buffer {
    const data = leaf.data(i)
    const count = numberAt(data, 16)
    const pages = this.pageAt(numberAt(data, 0), count, kinds.overflow, headerBytes + leaf.valueBytes(i))
    if (pages.readUInt32LE(20) !== count || pages.length > count * this.pageBytes || !this.isCommitted(data))
      throw new Damage('a large value does not have its pages')
    return pages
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
    const gap = position - this.readAt - this.read.length
    if (position < this.readAt || gap + length > 0) {
      // Pages that follow each other are read together, in runs that grow.
      const ahead = gap >= 0 && gap <= this.read.length ? Math.min(2 * this.read.length, maxReadAhead, this.size - position) : 0
      const bytes = this.allocate(Math.max(length, ahead))
      if (readSync(this.fd, bytes, 0, bytes.length, position) < bytes.length) throw new Damage(`it cannot be read at byte ${position}`)
      this.read = bytes
      this.readAt = position
    }
    return this.read.subarray(position - this.readAt, position - this.readAt + length)
  }

  /** Pages share their memory: a buffer for each costs as much as its read. */
  private allocate(length: number): Buffer {
    if (this.unused.length < length) this.unused = Buffer.allocUnsafe(Math.max(length, maxReadAhead))
    const bytes = this.unused.subarray(0, length)
    this.unused = this.unused.subarray(length)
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

/** The two headers of a file with so many pages. None of them is free, and the last one lists the tables. */
export const headersFor = (pageBytes: number, pages: number, tables: number): Buffer => {
  const headerOf = (number: number): Buffer => {
    const header = Buffer.alloc(pageBytes)
    setNumberAt(header, 0, number)
    header.writeUInt16LE(headerKind, 18)
    header.writeUInt32LE(magic, headerBytes)
    header.writeUInt32LE(version, headerBytes + 4)
    setNumberAt(header, mapSizeAt, pages * pageBytes)
    header.writeUInt32LE(pageBytes, freeAt)
    header.writeUInt16LE(integerKeys | isOneFile, freeAt + 4)
    header.writeBigInt64LE(-1n, freeAt + rootAt)
    // Its depth, its leaves, and its rows.
    header.writeUInt16LE(1, tablesAt + 6)
    setNumberAt(header, tablesAt + 16, 1)
    setNumberAt(header, tablesAt + 32, tables)
    setNumberAt(header, tablesAt + rootAt, pages - 1)
    setNumberAt(header, lastPageAt, pages - 1)
    setNumberAt(header, transactionAt, firstTransaction + 1 + number)
    return header
  }
  return Buffer.concat([headerOf(0), headerOf(1)])
}

const byBytes = (a: Buffer, b: Buffer): number => a.compare(b)

const isSorted = (page: Page, { low, high }: Bounds, compare: Tree['compare']): boolean => {
  // The first key of a branch does not count.
  const first = page.isLeaf ? 0 : 1
  if (first === page.count) return true
  for (let i = first + 1; i < page.count; i++)
    if (compare === byBytes ? !page.rises(i) : compare(page.key(i - 1), page.key(i)) >= 0) return false
  const [lowest, highest] = [page.key(first), page.key(page.count - 1)]
  return lowest.length > 0 && (low === undefined || compare(low, lowest) <= 0) && (high === undefined || compare(highest, high) < 0)
}

const hasKnownFlags = (leaf: Page, tree: Tree): boolean => {
  const plain = tree.nodeFlags === nodeFlags.isTable ? nodeFlags.isTable : 0
  for (let i = 0; i < leaf.count; i++) if (leaf.flags(i) !== plain && leaf.flags(i) !== tree.nodeFlags) return false
  return true
}

const noHeader = (): Damage => new Damage('its header is not a header of a database')
const noFreePages = (): Damage => new Damage('its list of free pages is wrong')
