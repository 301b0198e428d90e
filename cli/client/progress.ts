import type { OnChecked } from '../../streams/products/kv/disk/checkFile.js'
import { progressTo } from '../../streams/products/kv/disk/progress.js'
import type { Io } from '../io.js'
import { bar, count, counted, duration } from '../view/format.js'

/** The progress of a load. */
export interface CliProgress {
  readonly done: number
  readonly retries: number
  /** The part of the input that was read, from 0 to 1; null if the length is not known. */
  readonly part: number | null
  readonly elapsedMs: number
}

/** A line for a terminal of this width: ` 42 % ██████░░░░  115,200 keys  12,340/s  17 s left`. */
export const progressLine = (progress: CliProgress, columns: number): string => {
  const { done, part, elapsedMs } = progress
  const metrics = [
    counted(done, 'key'),
    `${count((done * 1_000) / Math.max(elapsedMs, 1))}/s`,
    ...left(progress),
    ...repeated(progress),
  ].join('  ')
  const percent = part === null ? '' : `${String(Math.floor(part * 100)).padStart(3)} % `
  const barWidth = Math.min(40, columns - percent.length - metrics.length - 3)
  return `${percent}${part === null || barWidth < 8 ? '' : `${bar(part, barWidth)}  `}${metrics}`.slice(0, Math.max(0, columns - 1))
}

/** The same, without a terminal. */
export const progressText = (progress: CliProgress): string => {
  const { done, part, elapsedMs } = progress
  const percent = part === null ? [] : [`${Math.floor(part * 100)} %`]
  return [...percent, counted(done, 'key'), duration(elapsedMs), ...repeated(progress)].join('  ')
}

const left = ({ part, elapsedMs }: CliProgress): ReadonlyArray<string> =>
  part === null || part < 0.01 ? [] : [`${duration((elapsedMs / part) * (1 - part))} left`]

const repeated = ({ retries }: CliProgress): ReadonlyArray<string> => (retries === 0 ? [] : [`${count(retries)} repeated`])

const drawEveryMs = 100
/**
 * Without a terminal it prints a line after each such part of the input. If the length is not known, it prints one
 * after each such time.
 */
const linePart = 0.02
const lineEveryMs = 10_000

/** Shows progress on stderr. In a terminal it redraws one line; elsewhere it prints a line now and then. */
export class ProgressReporter {
  private drawnAt = -Infinity
  private reportedStep = 0

  constructor(private readonly stderr: Io['stderr']) {}

  report(progress: CliProgress): void {
    const { stderr } = this
    if (!stderr.isTTY) return this.reportLine(progress)
    if (progress.elapsedMs - this.drawnAt < drawEveryMs) return
    this.drawnAt = progress.elapsedMs
    stderr.write(`\r${progressLine(progress, stderr.columns)}\u001b[K`)
  }

  end(): void {
    if (this.stderr.isTTY) this.stderr.write('\r\u001b[K')
  }

  private reportLine(progress: CliProgress): void {
    const { part, elapsedMs } = progress
    const step = Math.floor(part === null ? elapsedMs / lineEveryMs : part / linePart)
    // The summary reports the end.
    if (step <= this.reportedStep || (part ?? 0) >= 1) return
    this.reportedStep = step
    this.stderr.write(`${progressText(progress)}\n`)
  }
}

/** Begins work of an unknown length. If it takes long, lines on stderr say how far it is. */
export const longWork = (io: Pick<Io, 'stderr'>, work: string): ((reached: string) => void) =>
  progressTo(({ message }) => io.stderr.write(`${message}\n`), performance)(work)

/** The same for the check of a store on the disk. */
export const checkingStore = (io: Pick<Io, 'stderr'>): OnChecked => {
  const report = longWork(io, 'Checking the store')
  return (rows) => report(counted(rows, 'row'))
}
