import { TraceHash } from '../simulate/traceHash.js'

/** The rules that hold for any code in virtual time. */
export type RuntimeRule = 'no throw' | 'progress' | 'real I/O'

export interface StoryFailure<Rule> {
  readonly rule: Rule | RuntimeRule
  readonly message: string
  readonly cause: unknown
  readonly atMs: number
}

/** A longer story loses its older half. */
const maxLines = 100_000

/** The events of a run in the words of the application, up to its first failure. */
export class Story<Rule extends string = never> {
  readonly lines: string[] = []
  readonly hash = new TraceHash()
  failure: StoryFailure<Rule> | null = null

  /** The run is given up after `lineBudget` lines. */
  constructor(
    private readonly time: { readonly now: number },
    private readonly lineBudget = Infinity,
  ) {}

  tell(who: string, what: string): void {
    this.hash.text(`${this.time.now} ${who} ${what}`)
    this.write(who, what)
  }

  /** Some warnings come once in a program's life, so they are not compared between two runs. */
  warn(who: string, warning: string): void {
    this.write(who, `warns: ${warning}`)
  }

  fail(rule: Rule | RuntimeRule, message: string, cause?: unknown): void {
    this.failure ??= { rule, message, cause, atMs: this.time.now }
  }

  threw(who: string, error: unknown): void {
    this.fail('no throw', `The code of ${who} threw: ${messageOf(error)}`, error)
  }

  private write(who: string, what: string): void {
    if (this.failure !== null) return
    const line = `${(this.time.now / 1_000).toFixed(3).padStart(9)} s  ${who.padEnd(8)} ${cut(what, 240)}`
    if (this.lines.push(line) > maxLines) this.lines.splice(0, maxLines / 2)
    if (this.lines.length > this.lineBudget) this.fail('progress', 'The run is longer than one that has failed.')
  }
}

export const isWarning = (line: string): boolean => line.includes(' warns: ')

export const cut = (text: string, length: number): string => (text.length <= length ? text : `${text.slice(0, length)}…`)

/** Test runners load modules in a realm of their own, so `instanceof Error` misses the errors of Node. */
export const messageOf = (error: unknown): string => String((error as Partial<Error> | null | undefined)?.message ?? error)
