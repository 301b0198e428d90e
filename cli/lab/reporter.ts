import type { Io } from '../io.js'
import { fit, type Line, printLine } from '../view/paint.js'
import { sizeOf } from '../view/size.js'
import type { Behaviour } from './behaviour.js'
import type { Report } from './inWorker.js'
import { commandFor, type LabSettings } from './options.js'
import { heading, row } from './table.js'

/** The lines of a failure's transcript that are printed without --transcript. */
const maxTranscriptLines = 25

/** Prints the table line by line, in the order of the behaviours, and then the transcript of a failure. */
export class LabReporter {
  private readonly reports = new Map<string, Report>()
  private reported = 0

  constructor(
    private readonly settings: LabSettings,
    private readonly output: Io['stdout'],
    private readonly colour: boolean,
  ) {}

  /** The heading comes with the first report, since a file that cannot be loaded has none. */
  add(report: Report): void {
    if (this.reports.size === 0) this.print(heading)
    this.reports.set(report.name, report)
    for (let next = this.next(); next !== null; next = this.next()) {
      this.print(row(...next))
      this.reported++
    }
  }

  /** Prints the transcript of the first failure, and how to repeat the others. With --transcript, prints all. */
  end(): void {
    const { behaviours, transcript, seed } = this.settings
    const reports = behaviours.map(({ name }) => this.reports.get(name)!)
    const failed = reports.filter(({ result }) => !result.ok)
    for (const report of transcript ? reports : failed.slice(0, 1)) this.printTranscript(report)
    if (failed.length === 0) return
    if (transcript) return void this.output.write('\n')
    const names = failed.map(({ name }) => name)
    this.output.write(`\nThe same with every request and reply:\n  ${commandFor(this.settings, names.slice(0, 1), seed)} --transcript\n`)
    if (names.length > 1) this.output.write(`All that failed:\n  ${commandFor(this.settings, names, seed)}\n`)
    this.output.write('\n')
  }

  private printTranscript({ name, result, transcript }: Report): void {
    const left = this.settings.transcript ? 0 : Math.max(0, transcript.length - maxTranscriptLines)
    const { failure } = result
    const { section } = this.settings.behaviours.find((behaviour) => behaviour.name === name)!
    const head = `${name}${failure === null || section === null ? '' : `, ${section} of the paper`}: ${failure ?? 'it holds'}`
    this.output.write(`\n${head}\n${left === 0 ? '' : `      …     ${left} lines before\n`}${transcript.slice(left).join('\n')}\n`)
  }

  private next(): readonly [Behaviour, Report['result']] | null {
    const behaviour = this.settings.behaviours[this.reported]
    const report = this.reports.get(behaviour?.name ?? '')
    return behaviour === undefined || report === undefined ? null : [behaviour, report.result]
  }

  private print(line: Line): void {
    const { isTTY } = this.output
    this.output.write(`${printLine(isTTY ? fit(line, sizeOf(this.output).columns) : line, isTTY && this.colour)}\n`)
  }
}
