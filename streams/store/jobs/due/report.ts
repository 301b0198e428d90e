import type { SchedulerLike } from 'rxjs'
import type { Lines } from '../../../../src/store/rows/lines.js'
import { failureText } from '../runs.js'
import type { DueEvent } from './options.js'

/** A job logs each kind of trouble at most once in this time. Its stream and its counts have all. */
const quietMs = 10_000

/** Counts the ends of a job's runs for the metrics, and logs its troubles. */
export class DueReport {
  readonly ends: Record<DueEvent['_tag'], number> = { Done: 0, Failed: 0, StillDue: 0, CutOff: 0 }
  private readonly loggedAt = new Map<DueEvent['_tag'], number>()

  constructor(
    readonly name: string,
    readonly index: () => Lines,
    private readonly onTrouble: (warning: string) => void,
    private readonly scheduler: SchedulerLike,
  ) {}

  add(event: DueEvent): void {
    const [count, now] = [++this.ends[event._tag], this.scheduler.now()]
    if (event._tag === 'Done' || now < (this.loggedAt.get(event._tag) ?? -Infinity) + quietMs) return
    this.loggedAt.set(event._tag, now)
    const total = count > 1 ? ` (${count} such runs so far)` : ''
    this.onTrouble(`The run of ${JSON.stringify(this.name)} for the row ${JSON.stringify(event.id)} ${troubleOf(event)}${total}`)
  }
}

const troubleOf = (event: DueEvent): string => {
  if (event._tag === 'Failed') return `failed: ${failureText(event.error)}`
  return event._tag === 'CutOff'
    ? 'was cut off. The next holder repeats it.'
    : 'left it due: return a command that clears or moves its time.'
}
