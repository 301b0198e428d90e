import { counter, ids, storeCluster } from '../../../products/store/cluster.js'
import { findings, type Scenario } from './scenario.js'

/** An operator moves the lead ten times in a row, while each server has quick commands pending. */
export const handOvers: Scenario = {
  name: 'hand-overs in a row',
  checks: ['no false poison'],
  run: (seed) => {
    const { say, violations } = findings()
    const { startAll, leader, run } = storeCluster({ counter }, {}, seed)
    const stores = startAll()
    run(1_000)
    for (let round = 0; round < 10; round++) {
      for (const store of stores) for (let i = 0; i < 5; i++) store.dispatch(counter.added(1))
      const from = leader()
      from.raft.transferLeadership(ids[(stores.indexOf(from) + 1) % 3])
      for (let ms = 0; [from, undefined].includes(leader()) && ms < 1_000; ms++) run(1)
      run(seed % 30)
    }
    run(3_000)
    const sum = leader().getState().counter
    if (sum !== 150) say('no false poison', `${sum} of 150 commands were reduced`)
    return violations()
  },
}
