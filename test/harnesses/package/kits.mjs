import { memoryNetwork, memoryStorage, VirtualScheduler } from 'rxraft'
import { networkConformance, storageConformance } from 'rxraft/testing'

/** The conformance suites, with the `it` of any test framework. */
export const kits = (it) => {
  storageConformance(it, {
    make: () => ({ storage: memoryStorage(['n1', 'n2', 'n3']) }),
    hasIncarnation: false,
    survivesPowerLoss: false,
    limitMs: 20_000,
  })
  networkConformance(it, {
    make: () => {
      const scheduler = new VirtualScheduler()
      return { join: memoryNetwork({ scheduler }).join, scheduler }
    },
    keepsOrder: true,
    deliversAll: true,
    deliversOnce: true,
    tellsUnreachable: true,
    tellsIncarnations: true,
    provesSenders: false,
  })
}
