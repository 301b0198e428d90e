import { writesThroughKills } from '../../../products/kv/gateway/gatewayCluster.js'
import type { Scenario } from './scenario.js'

/** Clients without ids write at the followers, and the leader is killed. Each write must succeed, and be done once. */
export const killedLeaders: Scenario = {
  name: 'killed leaders',
  checks: ['write failed', 'write twice', 'write lost'],
  run: (seed) =>
    Object.entries(writesThroughKills(seed + 1, 3))
      .filter(([, writes]) => writes.length > 0)
      .map(([what, writes]) => ({ check: `write ${what}`, why: `the writes ${writes.join(', ')}` })),
}
