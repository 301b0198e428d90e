import type { Io } from '../io.js'
import { bar, count, counted, duration } from '../view/format.js'
import { sizeOf } from '../view/size.js'
import { hoursOf, speedOf, type Tally } from './tally.js'

/** How far the run is, and how long it took. */
export interface Reached {
  readonly tally: Tally
  /** From 0 to 1. */
  readonly part: number
  /** The part that earlier runs had done, by the ledger. */
  readonly partBefore: number
  readonly elapsedMs: number
}

/**
 * ` 42 % ██████░░░░ 12.3 h 350 seeds 1,204× per core 40,123 operations 0 violations 17 s left`. If there is no space
 * for everything, the bar is left out first, and then whole metrics, the least important first.
 */
export const simLine = ({ tally, part, partBefore, elapsedMs }: Reached, columns: number): string => {
  const partHere = part - partBefore
  const percent = `${String(Math.floor(Math.min(1, part) * 100)).padStart(3)} % `
  const metrics = [
    { text: `${hoursOf(tally).toFixed(1)} h`, need: 4 },
    { text: counted(tally.seeds, 'seed'), need: 3 },
    { text: `${count(speedOf(tally))}× per core`, need: 2 },
    { text: `${count(tally.elections)} elections`, need: 0 },
    { text: `${count(tally.commits)} commits`, need: 1 },
    { text: counted(tally.violations.length, 'violation'), need: 6 },
    ...(partHere < 0.01 ? [] : [{ text: `${duration((elapsedMs / partHere) * Math.max(0, 1 - part))} left`, need: 5 }]),
  ]
  const line = (need: number): string =>
    metrics
      .filter((metric) => metric.need >= need)
      .map(({ text }) => text)
      .join('  ')
  const width = columns - percent.length - 1
  const shown = [0, 1, 2, 3, 4, 5, 6].map(line).find((text) => text.length <= width) ?? ''
  const bars = Math.min(40, width - shown.length - 2)
  return `${percent}${bars < 8 ? '' : `${bar(part, bars)}  `}${shown}`.slice(0, Math.max(0, columns - 1))
}

const drawEveryMs = 100
const lineEveryMs = 10_000

/** Shows it on stderr. In a terminal it redraws one line; elsewhere it prints one now and then. */
export class SimReporter {
  private reportedAt = -Infinity

  constructor(private readonly stderr: Io['stderr']) {}

  report(reached: Reached): void {
    const { stderr } = this
    if (reached.elapsedMs - this.reportedAt < (stderr.isTTY ? drawEveryMs : lineEveryMs)) return
    this.reportedAt = reached.elapsedMs
    if (stderr.isTTY) stderr.write(`\r${simLine(reached, sizeOf(stderr).columns)}\u001b[K`)
    else stderr.write(`${simLine(reached, 160)}\n`)
  }

  end(): void {
    if (this.stderr.isTTY) this.stderr.write('\r\u001b[K')
  }
}
