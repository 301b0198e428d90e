import * as t from 'io-ts'
import { type Incarnation, nodeId } from '../../../../src/raft/ids.js'
import { votersOnly, withIncarnations } from '../../../../src/raft/state/configuration.js'
import { oldestPeerVersion } from '../../../../src/raft/state/version.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { answer, decline, slice } from '../../../../streams/store.js'
import { record } from '../../../products/kv/server/cluster.js'
import { ids, storeCluster } from '../../../products/store/cluster.js'
import { findings, type Scenario } from './scenario.js'

export const bank = slice({
  name: 'bank',
  initial: { cents: 0 },
  reducers: (reducer) => ({
    paid: reducer(t.number, (draft, cents) => {
      if (cents === 0) throw new Error(`zero at ${draft.cents}`)
      return cents < 0 ? decline({ at: draft.cents }) : answer((draft.cents += cents))
    }),
  }),
})

const once = { idempotencyKey: 'a' }

/** A member that no leader has heard counts as one of the last release. Returns the endings of some calls. */
const duringUpgrade = (seed: number): string => {
  const cluster = storeCluster({ bank }, {}, seed)
  const members = ids.map((id, i) => ({ id: nodeId(id), incarnation: String(i).padStart(32, '0') as Incarnation }))
  const configuration = withIncarnations({ ...votersOnly(ids.map(nodeId)), version: oldestPeerVersion }, members)
  const start = ({ id, incarnation }: (typeof members)[number]) =>
    cluster.start(id, { storage: memoryStorage(configuration, { incarnation }) })
  const pay = (options = {}) => {
    const { values } = record(cluster.store('n1').dispatch(bank.paid(1), options))
    cluster.run(3_000)
    return values[0]?._tag
  }
  members.slice(0, 2).forEach(start)
  const before = [pay(once), pay(once), pay()]
  start(members[2]!)
  cluster.run(3_000)
  return [...before, pay(once), pay(once), cluster.store('n3').getState().bank.cents].join()
}

/** A replica is cut off with a call, whose client repeats it elsewhere. It returns when the key has expired. */
const straggler = (seed: number, waitsBehindBatch: boolean): string => {
  const cluster = storeCluster({ bank }, { idempotencyKeys: { keepMs: 5_000 } }, seed)
  cluster.startAll()
  cluster.run(2_000)
  const [cutOff, other] = cluster.followers()
  record(cutOff!.dispatch(bank.paid(100)))
  cluster.run(500)
  cluster.network.isolate(cutOff!.id)
  if (waitsBehindBatch) record(cutOff!.dispatch(bank.paid(-1)))
  cluster.run(100)
  const { values } = record(cutOff!.dispatch(bank.paid(1), once))
  cluster.run(100)
  record(other!.dispatch(bank.paid(1), once))
  cluster.run(20_000)
  cluster.network.heal()
  cluster.run(5_000)
  return [values[0]?._tag, other!.getState().bank.cents].join()
}

/** The idempotency keys of a store during an upgrade of rxraft, and at a replica that returns late. */
export const storeKeys: Scenario = {
  name: 'store keys',
  checks: ['no key reaches the last release', 'a straggler applies once'],
  run: (seed) => {
    const { say, violations } = findings()
    const upgraded = duringUpgrade(seed)
    if (upgraded !== 'NotInForce,NotInForce,Reduced,Reduced,Reduced,2') say('no key reaches the last release', upgraded)
    for (const waitsBehindBatch of [false, true]) {
      const ended = straggler(seed, waitsBehindBatch)
      if (ended !== 'Indeterminate,101') say('a straggler applies once', ended)
    }
    return violations()
  },
}
