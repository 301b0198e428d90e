import type { Database } from './database.js'
import { defragment } from './defragment.js'
import type { FileSize } from './engineFile.js'
import type { Lifetime } from './lifetime.js'
import type { StateFile } from './stateFiles.js'

/** A copy must free this part of the file, and so many bytes. So copies usually write less than was deleted. */
const worthIt = { usually: { part: 1 / 2, bytes: 64 << 20 }, alarmed: { part: 1 / 20, bytes: 64 << 10 } }

/** The shortest time after a copy until the next one begins by itself. */
const restMs = 5_000

/**
 * True if a copy of a file frees enough. A page counts as used while it has any row. So it also looks at how many of
 * the `mostRows` that the file ever had are left.
 */
export const isWorthCopying = ({ fileBytes, usedBytes, rows }: FileSize, mostRows: number, when: keyof typeof worthIt): boolean => {
  const freed = fileBytes - Math.min(usedBytes, mostRows > rows ? (fileBytes * rows) / mostRows : usedBytes)
  return freed > Math.max(worthIt[when].bytes, fileBytes * worthIt[when].part)
}

export interface DefragmenterOptions {
  readonly directory: string
  readonly lifetime: Lifetime
  readonly now: () => number
  readonly file: () => Omit<StateFile, 'state'>
  /** The database is in the file with the next number now. */
  readonly onMoved: () => Promise<void>
}

/** A database since its last copy began. */
interface Seen {
  readonly database: Database
  /** Those before that copy. Without a later one, another copy would free nothing. */
  readonly removals: number
  mostRows: number
}

/** Decides when a state is defragmented, and runs one copy at a time. */
export class Defragmenter {
  private running: Promise<string | null> | null = null
  private isPaused = false
  private restsUntil = -Infinity
  private hasWarned = false
  private seen: Seen | undefined

  constructor(private readonly options: DefragmenterOptions) {}

  /** Call it before rows are removed. */
  countRows(): Seen {
    const { database } = this.options.file()
    if (this.seen?.database !== database) this.seen = { database, removals: -1, mostRows: 0 }
    this.seen.mostRows = Math.max(this.seen.mostRows, database.size().rows)
    return this.seen
  }

  /** True if a copy is worth it. */
  isDue(when: keyof typeof worthIt): boolean {
    const { database, removals, mostRows } = this.countRows()
    return database.removals !== removals && isWorthCopying(database.size(), mostRows, when)
  }

  /** True while no copy should begin by itself. */
  isBusy(): boolean {
    return this.running !== null || this.isPaused || this.options.now() < this.restsUntil
  }

  /** Makes a copy that begins after this call. Gives null, also after `pause`, or a sentence that says why not. */
  async run(): Promise<string | null> {
    await this.running
    // A snapshot replaces the file, and has no free pages.
    if (this.isPaused) return null
    return (this.running ??= this.copy().finally(() => {
      this.running = null
      this.restsUntil = this.options.now() + restMs
    }))
  }

  /** Ends the copy that runs. None begins until `resume`. */
  async pause(): Promise<void> {
    this.isPaused = true
    await this.running?.catch(() => undefined)
  }

  resume(): void {
    this.isPaused = false
  }

  private async copy(): Promise<string | null> {
    const { directory, lifetime, onMoved } = this.options
    const file = this.options.file()
    const { database } = file
    const seen = { database, removals: database.removals, mostRows: database.size().rows }
    const report = lifetime.progress('Defragmenting the store')
    const onProgress = (part: number): void => {
      if (this.isPaused) throw new Error('it was closed or replaced')
      report(`${Math.floor(part * 100)} %`)
    }
    const refusal = await defragment({ directory, file, untilSpace: lifetime.untilSpace, onProgress })
    if (refusal === null) {
      this.seen = seen
      this.hasWarned = false
      await onMoved()
      return null
    }
    if (this.isPaused) return null
    const message = `The store in ${directory} cannot give space back (${refusal}). Nothing is lost. Delete more keys, or free space on that disk.`
    if (!this.hasWarned) lifetime.warn({ _tag: 'NotRemoved', message })
    this.hasWarned = true
    return message
  }
}
