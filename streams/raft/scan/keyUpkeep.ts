import { EMPTY, interval, type Observable, type SchedulerLike, switchMap } from 'rxjs'
import { whole } from '../../../src/options/checks.js'
import { checkNames } from '../../../src/options/names.js'
import { defaultKeyLimits, generationMs, type KeyLimits } from '../../../src/scan/keys/admit.js'
import { sizeOf, countOf } from '../../../src/scan/keys/table.js'
import type { KeyMetrics } from '../server/metrics/metrics.js'
import type { ScanRaftOptions } from '../server/scanRaft.js'
import type { RunningScan } from './runningScan.js'

/** A snapshot must stay below the 4 GiB that its header can count, and a server holds the keys in its heap. */
const maxMaxBytes = 1 << 30

/** The option `idempotencyKeys`, with its defaults. Throws `InvalidOption`. */
export const keyLimitsOf = (options: Pick<ScanRaftOptions<never, unknown>, 'idempotencyKeys'>): KeyLimits => {
  const { idempotencyKeys: given = {} } = options
  checkNames(given, ['keepMs', 'maxBytes'], { within: 'idempotencyKeys' })
  const { keepMs = defaultKeyLimits.keepMs, maxBytes = defaultKeyLimits.maxBytes } = given
  whole(1_000)('idempotencyKeys.keepMs', keepMs)
  whole(1, maxMaxBytes)('idempotencyKeys.maxBytes', maxBytes)
  return { keepMs, maxBytes }
}

/** Emits whenever the leader should let the time of the keys pass, so that they also leave an idle scan. */
export const expiryDue = (scan: RunningScan, limits: KeyLimits, scheduler: SchedulerLike): Observable<unknown> =>
  scan.hasKeys$.pipe(switchMap((hasKeys) => (hasKeys ? interval(generationMs(limits), scheduler) : EMPTY)))

export const keyMetricsOf = ({ keys }: RunningScan, { maxBytes }: KeyLimits): KeyMetrics => ({
  count: countOf(keys),
  bytes: sizeOf(keys),
  maxBytes,
})
