import type { Outage } from '../cluster/bucket.js'
import { lasting, type StoreFault } from './fault.js'

/** Half of the outages hit only the leader, so that its followers must upload. */
const outageOf = (kind: Outage['kind'], weight: number): StoreFault => ({
  ...lasting({
    weight,
    forMs: { min: 1_000, max: 12_000 },
    begin: ({ cluster }, random) => {
      const { outages } = cluster.bucket
      const outage: Outage = { kind, host: random() < 0.5 ? (cluster.leader()?.id ?? null) : null, calls: 0 }
      outages.add(outage)
      return {
        what: `the archive's sink ${kind} for ${outage.host ?? 'all replicas'}`,
        hadEffect: () => outage.calls > 0,
        end: () => void outages.delete(outage),
      }
    },
  }),
  needs: 'archive',
})

export const sinkFaults = {
  failingSink: outageOf('fails', 4),
  hungSink: outageOf('hangs', 2),
  lossySink: outageOf('loses its answers', 4),
}
