import type { Readable } from 'node:stream'
import type { WaitOptions } from '../../base/abort.js'
import { counter, type MetricFamily } from '../../server/metrics/metricFamilies.js'

type Backup = (options?: WaitOptions) => Readable

/** The backups of a replica with their metric, so that an alert can notice a schedule that fails or never runs. */
export interface CountedBackups {
  /** For a program. It counts when it was read to its end. */
  readonly counted: Backup
  /** For the command line, which may yet fail to write it. It reports each one that it has saved. */
  readonly uncounted: Backup
  readonly count: () => void
  readonly family: () => MetricFamily
}

export const countedBackups = (uncounted: Backup): CountedBackups => {
  let total = 0
  const count = (): void => void total++
  return {
    counted: (options) => uncounted(options).once('end', count),
    uncounted,
    count,
    family: () => counter('backups_total', 'Backups that the command line has saved, or a program has read to their end.', total),
  }
}
