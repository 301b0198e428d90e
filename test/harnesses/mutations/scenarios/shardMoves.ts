import { stories } from '../../../products/kv/shards/scenarios.js'
import { findings, type Scenario } from './scenario.js'

/** The replicas of a shard move while clients write, read and watch, while machines are cut off or lose their disks. */
export const shardMoves: Scenario = {
  name: 'shardMoves',
  checks: Object.keys(stories),
  run: (seed) => {
    const { say, violations } = findings()
    for (const [check, tell] of Object.entries(stories)) {
      const wrong = tell(seed + 1)
      if (wrong !== null) say(check, wrong)
    }
    return violations()
  },
}
