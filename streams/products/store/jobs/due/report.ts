import type { SchedulerLike } from 'rxjs'
import type { Lines } from '../../../../../src/values/rows/lines.js'
import { failureText } from '../runs.js'
import type { DueEvent } from './options.js'

/** A job logs each paused row, and each other kind of trouble at most once in this time. */
const quietMs = 10_000

/** Counts the ends of a job's runs for the metrics, and logs its troubles. */
export class DueReport {
  readonly ends: Record<DueEvent['_tag'], number> = { Done: 0, Failed: 0, StillDue: 0, CutOff: 0, Paused: 0, Remade: 0 }
  readonly #loggedAt = new Map<DueEvent['_tag'], number>()
  #hasOddTime = false

  constructor(
    readonly name: string,
    readonly index: () => Lines,
    private readonly onTrouble: (warning: string) => void,
    private readonly scheduler: SchedulerLike,
  ) {}

  add(event: DueEvent): void {
    const count = ++this.ends[event._tag]
    const now = this.scheduler.now()
    const isQuiet = event._tag !== 'Paused' && now < (this.#loggedAt.get(event._tag) ?? -Infinity) + quietMs
    if (event._tag === 'Done' || isQuiet) return
    this.#loggedAt.set(event._tag, now)
    const total = count > 1 ? ` (${count} such runs so far)` : ''
    this.onTrouble(`The run of ${JSON.stringify(this.name)} for the row ${JSON.stringify(event.id)} ${troubleOf(event)}${total}`)
  }

  /** Logs the first time that cannot be meant. `find` looks for one until then. */
  readonly oddTime = (find: () => string | null): void => {
    const found = this.#hasOddTime ? null : find()
    if (found === null) return
    this.#hasOddTime = true
    this.onTrouble(`${found} The job ${JSON.stringify(this.name)} takes milliseconds since 1970, such as \`now + 60_000\`.`)
  }
}

const troubleOf = (event: Exclude<DueEvent, { readonly _tag: 'Done' }>): string => {
  switch (event._tag) {
    case 'Failed':
      return `failed: ${failureText(event.error)}`
    case 'CutOff':
      return 'was cut off. The next holder repeats it.'
    case 'StillDue':
      return 'left it due: return a command that clears or moves its time.'
    case 'Remade':
      return `ended after the row was made anew with the same time. Its commands are dropped, and the new row runs with the same key, ${event.key}.`
    case 'Paused':
      return `is paused for ${Math.ceil(event.forMs / 1_000)} s, because ${event.lostRuns} holders were lost while it ran. Does its work end or block the process? Fix the work or the row. With another time, it runs then.`
  }
}
