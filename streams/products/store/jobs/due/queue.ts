import { headOfEntry } from '../../../../../src/values/rows/contents.js'
import { difference } from '../../../../../src/values/rows/difference.js'
import { type Lines, linesIn, noLines } from '../../../../../src/values/rows/lines.js'
import { headOfLine, headOfValue, numberOfHead } from '../../../../../src/values/rows/order.js'
import { lineAt, withLine } from '../../../../../src/values/rows/deferred.js'

/** The present by two clocks. The times of rows follow the wall clock, which may jump, and pauses do not. */
export interface Now {
  readonly wall: number
  readonly steady: number
}

interface Run {
  readonly entry: string
  /** The entries of its row that have come due meanwhile. */
  readonly behind: string[]
  /** True once its entry has left the index. If the index has it again, that is a new time. */
  hasLeft: boolean
}

/** A larger change, such as a migration, would take too long to follow. The queue begins anew, as at a new holder. */
const maxLeaves = 2_048
const maxChanges = 10_000

/**
 * The order in which a holder runs the entries of an index. An entry is a line with a time and the key of a row. The
 * queue begins as the index itself, and shares its nodes. So it costs nothing for the rows that wait, and it never
 * walks over those that have failed.
 */
export class DueQueue<Note> {
  #index = noLines
  /** The index without the entries that run, pause or have stayed due. */
  #waiting = noLines
  /** The entries that pause, each after the steady time at which its pause ends. */
  #pausing = noLines
  /** By entry: what its next run must know, and its line in `pausing`. */
  readonly #failed = new Map<string, { readonly note: Note; readonly line: string }>()
  /** By the head of its row. */
  readonly #running = new Map<string, Run>()

  get runs(): number {
    return this.#running.size
  }

  has(entry: string): boolean {
    return lineAt(this.#index, entry.slice(0, -1)) !== undefined
  }

  /** True for an entry that runs, pauses or has stayed due. */
  isTaken(entry: string): boolean {
    return this.has(entry) && lineAt(this.#waiting, entry.slice(0, -1)) === undefined
  }

  /** True if an entry that runs has left the index, and has come again. */
  isRemade(entry: string): boolean {
    return this.#runOf(entry)?.hasLeft === true && this.has(entry)
  }

  noteOf(entry: string): Note | undefined {
    return this.#failed.get(entry)?.note
  }

  /** Takes in a newer index. Returns false if it is the same. */
  follow(index: Lines): boolean {
    if (index === this.#index) return false
    const isUntouched = this.#waiting.size === this.#index.size && this.#failed.size === 0
    const changes = isUntouched ? null : difference(this.#index, index, maxLeaves)
    this.#index = index
    if (changes === null || changes.removed.length + changes.added.length > maxChanges) {
      for (const run of this.#running.values()) run.hasLeft ||= !this.has(run.entry)
      this.#waiting = index
      this.#pausing = noLines
      this.#failed.clear()
      return true
    }
    for (const entry of changes.removed) this.#remove(entry)
    for (const entry of changes.added) this.putBack(entry)
    return true
  }

  /** Takes in that an entry has left the index and has come again, both since the last index. */
  renew(entry: string): void {
    this.#remove(entry)
    this.putBack(entry)
  }

  /** The time until `take` may give an entry. */
  waitMs(now: Now): number {
    return Math.min(msUntil(firstOf(this.#waiting), now.wall), msUntil(firstOf(this.#pausing), now.steady))
  }

  /** The entry that is due for the longest time, which then runs until `end`. Null if none may run. */
  take(now: Now): string | null {
    while (this.waitMs(now) <= 0) {
      const entry = this.#shift(now)
      const behind = this.#running.get(headOfEntry(entry))?.behind
      if (timeOf(entry) > now.wall)
        this.putBack(entry) // The clock was set back during its pause.
      else if (behind !== undefined) behind.push(entry)
      else {
        this.#running.set(headOfEntry(entry), { entry, behind: [], hasLeft: false })
        return entry
      }
    }
    return null
  }

  /** Ends a run. Its entry comes again only after `retry` or `putBack`, or if it was made anew. */
  end(entry: string): void {
    const { behind, hasLeft } = this.#runOf(entry)!
    for (const other of behind) this.putBack(other)
    this.#running.delete(headOfEntry(entry))
    this.#forget(entry)
    if (hasLeft) this.putBack(entry)
  }

  retry(entry: string, steadyAt: number, note: Note): void {
    if (!this.has(entry)) return
    const line = headOfValue(steadyAt) + entry
    this.#pausing = plus(this.#pausing, line)
    this.#failed.set(entryIn(line), { note, line }) // `entry` would keep a former leaf in the memory.
  }

  putBack(entry: string): void {
    if (this.has(entry)) this.#waiting = plus(this.#waiting, entry)
  }

  #shift(now: Now): string {
    const entry = firstOf(this.#waiting)
    const line = firstOf(this.#pausing)
    if (msUntil(entry, now.wall) <= msUntil(line, now.steady)) {
      this.#waiting = minus(this.#waiting, entry!)
      return entry!
    }
    this.#pausing = minus(this.#pausing, line!)
    return entryIn(line!)
  }

  #runOf(entry: string): Run | undefined {
    const run = this.#running.get(headOfEntry(entry))
    return run?.entry === entry ? run : undefined
  }

  #remove(entry: string): void {
    const run = this.#runOf(entry)
    if (run !== undefined) run.hasLeft = true
    this.#forget(entry)
  }

  #forget(entry: string): void {
    const failed = this.#failed.get(entry)
    if (failed !== undefined) this.#pausing = minus(this.#pausing, failed.line)
    this.#failed.delete(entry)
    this.#waiting = minus(this.#waiting, entry)
  }
}

export const hasTime = (line: string): boolean => line.startsWith('n')

/** A text or a boolean is due at once, so that it is reported. */
export const timeOf = (line: string): number => (hasTime(line) ? numberOfHead(headOfLine(line)) : 0)

/** The line with the lowest `timeOf`. An index has its texts last. */
export const firstOf = (lines: Lines): string | undefined => {
  if (lines.size === 0) return undefined
  const [last] = linesIn(lines, lines.size - 1)
  const [first] = linesIn(lines, 0, 1)
  return hasTime(last!) ? first : last
}

const msUntil = (line: string | undefined, now: number): number => (line === undefined ? Infinity : timeOf(line) - now)
const entryIn = (pausing: string): string => pausing.slice(headOfLine(pausing).length)
const plus = (lines: Lines, line: string): Lines => withLine(lines, line.slice(0, -1), line)
const minus = (lines: Lines, line: string): Lines => withLine(lines, line.slice(0, -1))
