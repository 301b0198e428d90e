import { key } from '../../../../src/products/service/key.js'
import { ann, enabling, largeRight, put, withShards } from '../../../products/kv/shards/storeUsers.js'
import { findings, type Scenario } from './scenario.js'

/**
 * Users are enabled in group 0 of a sharded store. From the answer on, no shard may serve a client without a token. Nor
 * may it serve a deleted user, when the users are too large for the map.
 */
export const shardUsers: Scenario = {
  name: 'shardUsers',
  checks: ['open', 'deleted'],
  run: (seed) => {
    const { say, violations } = findings()
    const { change, ask, impose } = withShards(['/a/'], seed + 1, { maxCommandBytes: 10_000 })
    for (const how of enabling) change(0, how)
    if (ask(2, put('/a/1'))?._tag === 'Written') say('open', 'a shard takes a write without a user')
    impose(0, largeRight('\0'.repeat(1_000), 0))
    change(0, { _tag: 'DeleteUser', name: ann })
    if (ask(2, { _tag: 'Get', key: key('/a/1'), revision: null }, ann)?._tag === 'Got') say('deleted', 'a deleted user reads in a shard')
    return violations()
  },
}
