import { mapSlice } from '../../../../streams/products/kv/shards/mapSlice.js'
import { last } from '../../../products/kv/server/cluster.js'
import { spoiled, three } from '../../../products/kv/shards/spoiled.js'
import { findings, type Scenario } from './scenario.js'

/** The log of a map has a machine and a shard that cannot exist. Both must be gone soon after the start. */
export const spoiledMap: Scenario = {
  name: 'spoiledMap',
  checks: ['unfit'],
  run: (seed) => {
    const { say, violations } = findings()
    const { startAll, run, server } = spoiled([mapSlice.joined({ id: 'n4=host:7501' }), mapSlice.divided('/用户/')], seed + 1)
    startAll()
    run(8_000)
    const { machines, groups } = last(server('n1').map$)!
    if (Object.keys(machines).length > three.length || groups.length > 1) say('unfit', 'the map keeps what cannot exist')
    return violations()
  },
}
