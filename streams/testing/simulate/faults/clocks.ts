import { oneOf, some, whole } from '../random.js'
import { type Fault, grown, type Target } from './fault.js'
import { oneRunning } from './processes.js'

const rates = [0.1, 0.5, 0.9, 1.1, 2, 10] as const
/** No clock runs faster than another by more than 0.2, the most that leases allow. */
const ratesUnderLeases = [0.9, 0.95, 1.05, 1.1] as const

/** The clocks of one server or of several run too fast or too slow, each at its own rate. */
const clockRate: Fault<Target>['begin'] = (cluster, random) => {
  const one = oneRunning(cluster, random)
  const release = one === null ? null : cluster.claim('clockRate')
  if (one === null || release === null) return null
  const chosen = random() < 0.5 ? [one] : some(random, cluster.servers, whole(random, { min: 1, max: cluster.servers.length }))
  const allowed = (cluster.conditions.tuning.leases ?? null) === null ? rates : ratesUnderLeases
  const rated = chosen.map((server) => ({ server, rate: oneOf(random, allowed) }))
  for (const { server, rate } of rated) server.clock.setRate(rate)
  return {
    what: `clocks run at another rate: ${rated.map(({ server, rate }) => `${server.id} × ${rate}`).join(', ')}`,
    hadEffect: grown(() => chosen.reduce((sum, { clock }) => sum + clock.moved, 0)),
    end: () => {
      for (const { clock } of chosen) clock.setRate(1)
      release()
    },
  }
}

export const clockFaults = {
  clockRate: { weight: 3, forMs: { min: 500, max: 8_000 }, begin: clockRate },
} satisfies Readonly<Record<string, Fault>>
