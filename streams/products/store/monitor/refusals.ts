import { counter, type MetricFamily } from '../../../server/metrics/metricFamilies.js'
import type { CodeMonitor, RefusalReason } from '../codeMonitor.js'
import type { MeterContext } from './meters.js'
import { Repeats } from './repeats.js'

interface Refusals {
  readonly count: Required<CodeMonitor>['countRefusal']
  readonly family: () => MetricFamily
}

const help = 'Commands of pages that this replica has refused before the log, by type and reason.'

/** Counts and logs the refused commands of pages. It gets neither payloads nor messages, which may quote a user. */
export const createRefusals = ({ now, warn }: MeterContext): Refusals => {
  const samples = new Map<string, { readonly labels: { type: string; reason: RefusalReason }; readonly value: number }>()
  const repeats = new Repeats<string>()
  return {
    count: (known, reason) => {
      const type = known ?? 'unknown'
      const key = `${type} ${reason}`
      samples.set(key, { labels: { type, reason }, value: (samples.get(key)?.value ?? 0) + 1 })
      const end = repeats.note(key, now())
      if (end === null) return
      warn(`A page's command was refused (reducer ${type}, reason ${reason}). See "Refused commands" in docs/monitoring.md.${end}`)
    },
    family: () => counter('store_command_refusals_total', help, [...samples.values()]),
  }
}
