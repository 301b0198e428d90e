import { present } from '../../../base/rx/present.js'
import { gauge, hashAlarmFamily, type MetricFamily } from '../../../server/metrics/metricFamilies.js'
import type { Store } from '../createStore.js'
import type { StoreInternals } from '../internals.js'
import { dueFamilies } from '../jobs/due/metrics.js'
import { scheduleFamilies } from '../jobs/metrics.js'
import { clockFamily } from '../lead/wrongClock.js'
import { pageFamilies } from '../serve/metrics.js'
import type { Part } from '../../../replica/part.js'
import type { Activation } from '../versions/activation.js'

/** The metrics that every store has. */
export const storeMetrics: Part<Pick<Store<unknown>, 'getVersion' | 'activation' | 'size' | 'hashAlarm$'>, StoreInternals> = {
  families: (store, internals) => [
    ...versionFamilies(store.getVersion(), store.activation()),
    ...sizeFamilies(store.size()),
    hashAlarmFamily(Number(present(store.hashAlarm$) !== null)),
    clockFamily(internals.clock.verdict()),
    ...pageFamilies(internals.pageCounts),
    ...dueFamilies(internals),
    ...scheduleFamilies(internals),
  ],
}

export const versionFamilies = (version: number | null, activation: Activation | null): ReadonlyArray<MetricFamily> => {
  if (version === null) return []
  const stages = activation === null ? [] : [{ labels: { stage: activation._tag }, value: activation.version }]
  return [
    gauge('state_version', 'The active version of the store.', version),
    gauge('state_next_version', 'A version that is not active yet, by the stage of its activation.', stages),
  ]
}

/** The metrics of a store's size. */
export const sizeFamilies = ({
  bytes,
  maxBytes,
}: {
  readonly bytes: number
  readonly maxBytes: number | null
}): ReadonlyArray<MetricFamily> => [
  gauge('state_bytes', 'The size of the state, as it counts for maxStateBytes.', bytes),
  ...(maxBytes === null ? [] : [gauge('state_max_bytes', 'The limit of that size.', maxBytes)]),
]
