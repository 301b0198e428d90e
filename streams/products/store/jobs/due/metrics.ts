import { above, rankOf } from '../../../../../src/values/rows/lines.js'
import { headOfValue } from '../../../../../src/values/rows/order.js'
import { wallNowOf } from '../../../../base/time/clock.js'
import { counter, gauge, type MetricFamily } from '../../../../server/metrics/metricFamilies.js'
import type { StoreInternals } from '../../internals.js'
import { firstOf, timeOf } from './queue.js'

/** The metrics of `due`. The gauges come from the index, so they also show a job that no replica holds. */
export const dueFamilies = ({ dueReports, scheduler }: StoreInternals): ReadonlyArray<MetricFamily> => {
  if (dueReports.size === 0) return []
  const now = wallNowOf(scheduler)()
  const jobs = [...dueReports]
  const rows = jobs.map(({ name, index }) => ({ labels: { name }, value: rankOf(index(), above(headOfValue(now))) }))
  const lags = jobs.map(({ name, index }) => {
    const first = firstOf(index())
    return { labels: { name }, value: first === undefined ? 0 : Math.max(0, now - timeOf(first)) / 1_000 }
  })
  const runs = jobs.flatMap(({ name, ends }) => Object.entries(ends).map(([end, value]) => ({ labels: { name, end }, value })))
  return [
    gauge('due_rows', 'Rows whose time has come.', rows),
    gauge('due_lag_seconds', 'How long the oldest of them is due.', lags),
    counter('due_runs_total', 'Runs at this replica, by their end.', runs),
  ]
}
