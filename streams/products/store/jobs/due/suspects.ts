import { concatMap, defer, distinctUntilChanged, filter, ignoreElements, map, merge, mergeMap, type Observable, NEVER, of } from 'rxjs'
import { doubled } from '../../../../../src/doubled.js'
import { crc32 } from '../../../../../src/crc32.js'
import { encodeUtf8 } from '../../../../../src/platform.js'
import type { RunNote } from '../../../../../src/products/store/log/jobs.js'
import type { RunLog } from '../log.js'
import type { MarkRun } from '../runMarkers.js'
import type { AttemptFailure } from './attempt.js'
import type { ResolvedDue } from './options.js'
import { timeOf } from './queue.js'

/*
 * Work may end its process, or block it. The next holder must not walk into the same row for ever, and an ordinary run
 * must cost no write. So a holder notes in the log that it holds the job, and takes that back when it hands over. One
 * that finds the note of a lost holder suspects the first due rows, and notes each of their runs while it lasts.
 *
 *   holder   1       2       3         4
 *   row      runs ✕  runs ✕  runs ✕    is paused
 *   count    0       1       2         2             at 1 it runs alone among the counted rows
 */

/** One kill may cut off any row. */
const pausedAt = 2

/** A suspected row that fails is noted in this many attempts. Later ones cost no write. */
const maxNotedAttempts = 3

/** The `row` of the holder's own note. */
const holder = ''

/** What one holder knows of the runs that were lost with their holders. */
export class Suspects {
  private readonly notes: Map<string, RunNote>
  /** The rows whose runs are noted now. */
  readonly #running = new Set<string>()
  readonly #heldAt: number
  /** The lost holder has run the first rows. So suspicion ends when as many are done as can run at a time. */
  #suspected: number

  constructor(
    private readonly log: RunLog,
    private readonly mark: MarkRun,
    private readonly options: Pick<ResolvedDue, 'concurrency' | 'pauseMs'>,
    private readonly wallNow: () => number,
  ) {
    this.notes = new Map(log.notes.map((note) => [note.row, note]))
    this.#suspected = this.notes.delete(holder) ? options.concurrency : 0
    this.#heldAt = wallNow()
  }

  /** Notes the holder, and then runs `work$`. A holder that begins to hand over is alive, so its runs do not count. */
  holding<T>(isLeaving$: Observable<boolean>, work$: Observable<T>): Observable<T> {
    const noted$ = isLeaving$.pipe(
      mergeMap((isLeaving) => {
        const withdrawn = isLeaving ? [...this.#running].map((row) => this.log.write(this.#noteOf(row)).pipe(ignoreElements())) : []
        return merge(...withdrawn, this.log.write({ row: holder, count: isLeaving ? 0 : 1, pausedUntil: null }))
      }),
    )
    return noted$.pipe(
      filter(Boolean),
      distinctUntilChanged(),
      mergeMap(() => work$),
    )
  }

  /** The noted runs of an entry that were lost. */
  lostRuns(entry: string): number {
    return this.notes.size === 0 ? 0 : this.#noteOf(rowOf(entry)).count
  }

  /** True while another row with a lost run is running. Side by side, both would be blamed again. */
  mustWait(entry: string): boolean {
    return this.lostRuns(entry) > 0 && [...this.#running].some((row) => this.notes.has(row))
  }

  /** Emits how long the entry pauses from now on. Null if it may run. The pause begins when a holder finds the loss. */
  pause(entry: string): Observable<number> | null {
    if (this.lostRuns(entry) < pausedAt) return null
    const note = this.#noteOf(rowOf(entry))
    const now = Math.floor(this.wallNow())
    const { min, max } = this.options.pauseMs
    const ms = doubled(note.count - pausedAt + 1, { min, max })
    if (note.pausedUntil === null) return this.#keep({ ...note, pausedUntil: now + ms }).pipe(map(() => ms))
    return note.pausedUntil > now ? of(Math.min(note.pausedUntil - now, ms)) : null
  }

  /** The run of an entry, between two notes if it is suspected. */
  watching(entry: string, attempt: number, run$: Observable<AttemptFailure | null>): Observable<AttemptFailure | null> {
    const isSuspected = this.#suspected > 0 && timeOf(entry) <= this.#heldAt && attempt <= maxNotedAttempts
    if (!isSuspected && this.lostRuns(entry) === 0) return this.mark(run$, 0)
    const note = this.#noteOf(rowOf(entry))
    const ended = (failure: AttemptFailure | null): Observable<AttemptFailure | null> => {
      const isDone = failure === null || failure.unsent !== undefined
      if (isDone) this.#suspected--
      this.#running.delete(note.row)
      return this.#keep(isDone ? { ...note, count: 0 } : note).pipe(map(() => failure))
    }
    return defer(() => {
      this.#running.add(note.row)
      return this.log.write({ ...note, count: note.count + 1, pausedUntil: null })
    }).pipe(
      concatMap((isNoted) => (isNoted ? this.mark(run$, note.count + 1) : NEVER)),
      concatMap(ended),
    )
  }

  #noteOf(row: string): RunNote {
    return this.notes.get(row) ?? { row, count: 0, pausedUntil: null }
  }

  #keep(note: RunNote): Observable<unknown> {
    if (note.count === 0) this.notes.delete(note.row)
    else this.notes.set(note.row, note)
    return this.log.write(note)
  }
}

/** A short name for one time of one row. A key may be longer than an entry of the log. */
const rowOf = (entry: string): string => `${timeOf(entry)}:${crc32(encodeUtf8(entry))}`
