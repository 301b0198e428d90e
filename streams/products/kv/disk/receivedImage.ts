import { open, rm } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { layoutBytes, layoutOf } from '../../../../src/products/kv/image.js'
import { syncFile } from '../../../storage/disk/sync.js'
import { checking } from './checkFile.js'
import { Damage } from './damage.js'
import { tableNames } from './engineFile.js'
import { pagesLayout } from './imageWriting.js'
import type { Lifetime } from './lifetime.js'
import { headersFor } from './pages.js'
import { receive, writeAll } from './receive.js'
import { imageFile, promote, type StateFile } from './stateFiles.js'

/** The image of a leader's database, on its way to be the state of this server. The engine sees it after its check. */
export class ReceivedImage {
  /** The first bytes of the image that the file has, with its name. Null: there is no file that was checked. */
  private checked: Buffer | null = null
  /** One call at a time has the file. */
  private last: Promise<unknown> = Promise.resolve()
  private readonly path: string

  constructor(
    private readonly directory: string,
    private readonly pageBytes: number,
    private readonly lifetime: Lifetime,
    /** What it throws ends the work. */
    private readonly mustGoOn: () => void,
  ) {
    this.path = imageFile(directory)
  }

  get layout(): string {
    return pagesLayout(this.pageBytes)
  }

  /** Keeps an image as a database. Fails unless all of it is right, and it has the commands up to `index`. */
  check(pieces: AsyncIterable<Uint8Array>, index: number): Promise<void> {
    return this.inTurn(() => this.keep(pieces, index))
  }

  /** Makes an image the database with this number. It is read only if it is not the one that was checked. */
  install(beginning: Uint8Array, pieces: AsyncIterable<Uint8Array>, number: number): Promise<StateFile> {
    return this.inTurn(async () => {
      if (this.checked?.equals(beginning.subarray(0, layoutBytes)) !== true) await this.keep(pieces, 0)
      this.checked = null
      return promote(this.path, this.directory, number, this.lifetime.untilSpace)
    })
  }

  /** Resolves when no work has the file any more. */
  discard(): Promise<void> {
    return this.inTurn(() => this.remove())
  }

  private inTurn<A>(work: () => Promise<A>): Promise<A> {
    return (this.last = this.last.then(work, work))
  }

  /** The next start removes a file that is left. */
  private async remove(): Promise<void> {
    this.checked = null
    await rm(this.path, { force: true }).catch(() => undefined)
  }

  private async keep(pieces: AsyncIterable<Uint8Array>, index: number): Promise<void> {
    this.mustGoOn()
    this.checked = null
    try {
      await receive(pieces, this.path, this.lifetime.untilSpace)
      const beginning = await this.writeHeaders()
      // The disk works meanwhile, and `promote` finds nothing left to sync.
      const work = [this.checkRows(), syncFile(this.path)] as const
      await Promise.allSettled(work)
      const [found] = await Promise.all(work)
      if (found < index) throw new Damage(`it ends with entry ${found}, not with ${index}`)
      this.checked = beginning
    } catch (error) {
      await this.remove()
      throw error
    }
  }

  /** Gives the first bytes that they replace. */
  private async writeHeaders(): Promise<Buffer> {
    const handle = await open(this.path, 'r+')
    try {
      const { buffer: beginning } = await handle.read(Buffer.alloc(layoutBytes), 0, layoutBytes, 0)
      const pages = (await handle.stat()).size / this.pageBytes
      if (layoutOf(beginning) !== this.layout) throw new Damage(`it does not have the layout of this server (${this.layout})`)
      if (!Number.isInteger(pages)) throw new Damage('it ends within a page')
      await this.lifetime.untilSpace(() => writeAll(handle, headersFor(this.pageBytes, pages, tableNames.length), 0))
      return beginning
    } finally {
      await handle.close()
    }
  }

  /** Gives the index of its last command. */
  private async checkRows(): Promise<number> {
    const report = this.lifetime.progress('Checking the store of the leader')
    const chunks = checking(this.path)
    try {
      for (;;) {
        await nextTurn()
        this.mustGoOn()
        const { done, value } = chunks.next()
        if (value === null) throw new Damage('the row of its state is missing')
        if (done === true) return value.index
        report(`${value} rows`)
      }
    } finally {
      chunks.return(null)
    }
  }
}
