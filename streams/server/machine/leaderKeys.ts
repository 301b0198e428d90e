import { EMPTY, interval, type Observable, type SchedulerLike, switchMap } from 'rxjs'
import { type Admission, admit, type KeyRequest, type LogClock, logClockFor } from '../../../src/idempotency/admit.js'
import { type KeyLimits, tickMsOf } from '../../../src/idempotency/limits.js'
import { countOf, type KeyTable, sizeOf } from '../../../src/idempotency/table.js'
import type { KeyMetrics } from '../metrics/metrics.js'

const fullTable =
  'The table of idempotency keys is full, so commands with new keys are refused. Raise idempotencyKeys.maxBytes, lower keepMs, or let the reducer give shorter answers. Repeats are not logged.'

const shortKeys =
  'The table of idempotency keys is full, so its oldest keys go before their day is over. Raise idempotencyKeys.maxBytes, or set keepMs to the time that your clients need. Repeats are not logged.'

/** Decides about idempotency keys for the leader of one term, and keeps its log time. */
export class LeaderKeys {
  readonly #ledSince: number
  #clock: LogClock | null = null

  constructor(
    private readonly scheduler: SchedulerLike,
    private readonly warnOnce: (warning: string) => void,
  ) {
    this.#ledSince = scheduler.now()
  }

  /** `table` must have the entries of all former terms. */
  logTime(table: KeyTable): number {
    const now = this.scheduler.now()
    this.#clock = logClockFor(this.#clock, table, this.#ledSince, now)
    return this.#clock.at + now - this.#clock.now
  }

  admit(table: KeyTable, request: KeyRequest, limits: KeyLimits): Admission {
    const admission = admit(table, request, this.logTime(table), limits)
    if (admission._tag === 'Answered') {
      if (admission.verdict.refused === 'TooManyKeys') this.warnOnce(fullTable)
    } else if (admission.keys.at < (admission.keys.drop ?? -Infinity) + limits.longMs) this.warnOnce(shortKeys)
    return admission
  }
}

/** Emits whenever the leader should log the time of the keys, so that they also leave an idle cluster. */
export const keyTicks = (hasKeys$: Observable<boolean>, limits: KeyLimits, scheduler: SchedulerLike): Observable<unknown> =>
  hasKeys$.pipe(switchMap((hasKeys) => (hasKeys ? interval(tickMsOf(limits), scheduler) : EMPTY)))

export const keyMetricsOf = (table: KeyTable, { maxBytes }: KeyLimits): KeyMetrics => ({
  count: countOf(table),
  bytes: sizeOf(table),
  maxBytes,
})
