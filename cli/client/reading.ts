import type { Readable } from 'node:stream'
import type { KvEntry } from '../../streams/kv.js'
import { type Line, linesOf, UnfitLine } from './lineReader.js'

/** Why a source was not read to its end. */
export interface Cut {
  readonly reason: string
  readonly message: string
}

/** What the lines of a source mean. */
export interface LineFormat {
  readonly maxBytes: number
  /** Null if the line has none. Throws `UnfitLine` if the line is wrong. */
  readonly entryIn: (line: Line) => KvEntry | null
}

/** Reads a source of entries. It never fails: `cut` says what ended it early, and the lines before that are put. */
export class Reading {
  lines = 0
  bytes = 0
  cut: Cut | null = null

  constructor(
    private readonly stream: Readable,
    /** Null if it is not known. */
    readonly totalBytes: number | null,
    private readonly format: LineFormat,
  ) {}

  /** Yields an entry per line. */
  async *entries(): AsyncGenerator<KvEntry, void, undefined> {
    const { maxBytes, entryIn } = this.format
    try {
      for await (const line of linesOf(this.stream as AsyncIterable<Uint8Array>, maxBytes)) {
        const entry = entryIn(line)
        if (entry === null) continue
        this.lines++
        this.bytes = line.endByte
        yield entry
      }
    } catch (error) {
      this.cut ??= cutBy(error)
    }
  }

  stop(): void {
    this.cut ??= { reason: 'Interrupted', message: 'Interrupted before the end.' }
    this.stream.destroy()
  }

  /**
   * The part of the input whose keys are put when `done` lines are, from 0 to 1. Lines that are still in flight do not
   * count.
   */
  part(done: number): number | null {
    if (this.totalBytes === null) return null
    return this.lines === 0 ? 0 : (this.bytes / this.totalBytes) * (done / this.lines)
  }
}

const cutBy = (error: unknown): Cut => {
  if (error instanceof UnfitLine) return { reason: error.name, message: `${error.message}.` }
  return { reason: 'Unreadable', message: `The rest cannot be read (${error instanceof Error ? error.message : String(error)}).` }
}
