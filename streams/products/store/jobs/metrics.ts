import { gauge, type MetricFamily } from '../../../server/metrics/metricFamilies.js'
import type { StoreInternals } from '../internals.js'

/** The metrics of `schedule`. Only the holder of a job knows its run, so the other replicas say 0. */
export const scheduleFamilies = ({ hangWatches }: Pick<StoreInternals, 'hangWatches'>): ReadonlyArray<MetricFamily> => {
  if (hangWatches.size === 0) return []
  const samples = [...hangWatches].map(({ name, hungMs }) => ({ labels: { name }, value: hungMs / 1_000 }))
  return [gauge('schedule_hung_seconds', 'How long a run has lasted, once it has outlasted an hour and its next tick. Else 0.', samples)]
}
