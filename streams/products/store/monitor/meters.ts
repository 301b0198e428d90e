import { blockingMs } from '../../../../src/products/store/log/attempts.js'
import { printable } from '../../../base/text/printable.js'
import { Histogram } from '../../../server/metrics/durations.js'
import { counter, histogram, type MetricFamily } from '../../../server/metrics/metricFamilies.js'
import type { Culprits } from '../../../replica/recorder/culprits.js'
import { Repeats } from './repeats.js'

/** Reducers, queries or jobs. */
export interface Kind<Outcome extends string> {
  readonly noun: string
  readonly label: string
  readonly outcomes: ReadonlyArray<Outcome>
  readonly counter: readonly [name: string, help: string]
  readonly histogram: readonly [name: string, help: string]
  /** What to do about a call that blocks. */
  readonly advice: string
  /** Further names share one label. */
  readonly maxNames: number
}

export interface MeterContext {
  readonly now: () => number
  readonly warn: (warning: string) => void
  /** Also gets each logged line about code that has thrown or was skipped. */
  readonly onFailure?: (line: string) => void
  /** Null in virtual time, where the stalls of this process mean nothing. */
  readonly culprits: Culprits | null
}

type Trouble = 'threw' | 'blocked' | 'suspected' | 'poison'

/** A shorter call is not worth a note for the next stall. */
const notableMs = 1

/** Further errors of one reducer count as one kind. */
const maxErrors = 32

/** The figures and the log lines of one reducer, query or job. */
export class Meter<Outcome extends string> {
  readonly title: string
  readonly times = new Histogram()
  readonly counts = new Map<Outcome, number>()
  private readonly repeats = new Repeats<string>()
  /** The sentences of its errors, each with a class and a place in the code. */
  private readonly errors = new Set<string>()

  constructor(
    name: string,
    private readonly kind: Kind<Outcome>,
    private readonly context: MeterContext,
  ) {
    this.title = `the ${kind.noun} ${name}`
  }

  count(outcome: Outcome): void {
    this.counts.set(outcome, (this.counts.get(outcome) ?? 0) + 1)
  }

  time<T>(call: () => T): T {
    const begunAt = this.context.now()
    try {
      return call()
    } finally {
      this.times.add(this.endCall(begunAt))
    }
  }

  /** Returns the length of a synchronous call that ends now, and reports the call if it has blocked. */
  endCall(begunAt: number): number {
    const ms = this.context.now() - begunAt
    if (ms >= notableMs) this.context.culprits?.addCall(this.title, ms)
    if (ms >= blockingMs) this.logBlocking(ms)
    return ms
  }

  /** Logs a sentence whose subject is this code, unless the same trouble was logged a short time ago. */
  log(trouble: Trouble, predicate: () => string, write = this.context.warn): void {
    const repeats = this.repeats.note(trouble === 'threw' ? this.kindOfError(predicate()) : trouble, this.context.now())
    if (repeats === null) return
    const line = printable(`${this.title.replace('the', 'The')} ${predicate()}${repeats}`)
    if (trouble === 'threw' || trouble === 'poison') this.context.onFailure?.(line)
    write(line)
  }

  private kindOfError(sentence: string): string {
    if (this.errors.size < maxErrors) this.errors.add(sentence)
    return this.errors.has(sentence) ? sentence : 'threw'
  }

  private logBlocking(ms: number): void {
    this.log('blocked', () => `has blocked the event loop for ${Math.round(ms)} ms, which can cost an election. ${this.kind.advice}`)
  }
}

/** The meters of one kind, by their names. */
export class Meters<Outcome extends string> {
  readonly byName = new Map<string, Meter<Outcome>>()

  constructor(
    private readonly kind: Kind<Outcome>,
    private readonly context: MeterContext,
  ) {}

  /** The name becomes a label, so it must come from the code, and never from a page. */
  of(name: string): Meter<Outcome> {
    const { byName, kind, context } = this
    const label = byName.size < kind.maxNames || byName.has(name) ? name : '(other)'
    return byName.get(label) ?? byName.set(label, new Meter(label, kind, context)).get(label)!
  }

  /** Each counter is shown from 0 on, because Prometheus sees no increase in the first sample of a series. */
  families(): ReadonlyArray<MetricFamily> {
    const { kind } = this
    const meters = [...this.byName]
    const counts = meters.flatMap(([name, meter]) =>
      kind.outcomes.map((outcome) => ({ labels: { [kind.label]: name, outcome }, value: meter.counts.get(outcome) ?? 0 })),
    )
    const times = meters
      .map(([name, meter]) => ({ labels: { [kind.label]: name }, durations: meter.times.durations }))
      .filter(({ durations }) => durations.count > 0)
    return [counter(...kind.counter, counts), histogram(...kind.histogram, times)]
  }
}
