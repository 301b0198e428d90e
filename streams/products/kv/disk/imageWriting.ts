import { randomUUID } from 'node:crypto'
import { Writer } from '../../../../src/products/kv/bytes.js'
import { writeImageHeader } from '../../../../src/products/kv/image.js'
import { pieceBytes } from '../../../stateMachine/snapshotInPieces.js'
import { nodeFlags, type Page, setNumberAt } from './page.js'
import { firstPage, firstTransaction, type PagesFile, rootAt, type Tree } from './pages.js'

/*
 * The image of a database is the file of that database without its free pages. Each page comes after the pages that it
 * names, and gets the next number. So the last one is the list of the tables.
 *
 *   in place of the two headers: the header of an image (src/products/kv/image.ts), a random name, and zeros
 *   the pages, with zeros in all bytes that belong to no row
 *
 * It has no checksum but those of its rows, which were made when the rows were written.
 */

export const pagesLayout = (pageBytes: number): string => `pages 1 ${process.platform} ${process.arch} ${pageBytes}`

const bytesPerTimeSlice = 256 << 10
const nothing = new Uint8Array(0)

/** The image of a file whose present pages do not change. Throws `Damage`. */
export function* imageOf(file: PagesFile): Generator<Uint8Array, void> {
  const writer = new Writer()
  writeImageHeader(writer, { layout: pagesLayout(file.pageBytes), hashCheck: null })
  writer.key(randomUUID())
  writer.append(new Uint8Array(firstPage * file.pageBytes - writer.length))

  let [next, pausedAt] = [firstPage, firstPage]
  const add = (pages: Buffer): number => {
    const number = next
    renumber(pages, number)
    writer.append(pages)
    next += pages.length / file.pageBytes
    return number
  }
  /** Gives the new number of the root. */
  function* copy({ root, depth }: Pick<Tree, 'root' | 'depth'>): Generator<Uint8Array, number> {
    const page = file.treePage(root, depth === 1)
    for (let i = 0; i < page.count; i++) {
      if (!page.isLeaf) page.setChild(i, yield* copy({ root: page.child(i), depth: depth - 1 }))
      else if (page.flags(i) === nodeFlags.isTable) yield* copyTable(page, i)
      else if (page.flags(i) === nodeFlags.isElsewhere) renumber(page.data(i), add(file.overflowPages(page, i)))
      if ((next - pausedAt) * file.pageBytes < bytesPerTimeSlice) continue
      pausedAt = next
      // The storage takes a piece of this length without another copy.
      yield writer.length < pieceBytes ? nothing : writer.take()
    }
    page.clearUnused()
    return add(page.bytes)
  }
  function* copyTable(page: Page, i: number): Generator<Uint8Array, void> {
    const table = file.tableIn(page.data(i))
    if (table.depth > 0) setNumberAt(page.data(i), rootAt, yield* copy(table))
  }
  yield* copy(file.listOfTables())
  yield writer.take()
}

/** A page and the reference to a large value begin alike. */
const renumber = (bytes: Buffer, number: number): void => {
  setNumberAt(bytes, 0, number)
  setNumberAt(bytes, 8, firstTransaction)
}
