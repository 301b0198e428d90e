import { deepStrictEqual as equal, ok } from 'node:assert'
import type { ReplicaOptions } from '../../../streams/replica/options.js'
import type { AppMachine } from '../../../streams/products/store/simulate/cluster/machine.js'
import { oneOf, whole } from '../../../streams/testing/simulate/random.js'
import { type ClusterByHand, isReady, writes } from './byHand.js'

/**
 * Replicas begin with nothing, and faults strike right after their steps of founding, joining and healing. The checks
 * of the store then find a second cluster or a lost write. In the end the cluster must have healed.
 */
export const foundingUnderFaults = async (cluster: ClusterByHand, options: Partial<ReplicaOptions> = {}): Promise<void> => {
  const { operator, network } = cluster
  const { random } = operator
  const size = oneOf(random, [3, 3, 4, 5, 5, 6])
  const machines = Array.from({ length: size }, (_, i) => Object.assign(cluster.machine(`n${i + 1}`, options), { isInUse: true }))
  const someMs = (): number => whole(random, { min: 1, max: oneOf(random, [500, 9_000]) })
  // A cluster survives one lost vote. A volume that has not voted may be lost at any time.
  const mayLoseVote = oneOf(random, machines)
  const faults: ReadonlyArray<(machine: AppMachine) => unknown> = [
    (machine) => machine.crash(oneOf(random, ['kept', 'lost', 'torn'] as const), someMs()),
    () => machines.forEach((machine) => machine.crash('lost', someMs())),
    (machine) => (machine === mayLoseVote || machine.server?.currentTerm === 0) && machine.wipe(),
    (machine) => cluster.hangDisk(machine, someMs()),
    ({ id }) => (network.isolate(id), operator.after(someMs(), () => network.rejoin(id))),
    ({ id }) => {
      const { id: other } = oneOf(random, machines)
      network.cutOneWay(id, other)
      operator.after(someMs(), () => network.mend(id, other))
    },
  ]
  let rate = 0.05 + 0.3 * random()
  const mayStrike = (machine: AppMachine): unknown =>
    random() < rate && operator.after(whole(random, { min: 0, max: 30 }), () => oneOf(random, faults)(machine))
  cluster.onEvent = ({ _tag }, machine) => void (_tag !== 'Waiting' && _tag !== 'Rejected' && mayStrike(machine))
  const roles = new Map<AppMachine, string>()
  cluster.onState = ({ role }, machine) => {
    if (roles.get(machine) !== role._tag) mayStrike(machine)
    roles.set(machine, role._tag)
  }

  for (const machine of machines) operator.after(whole(random, { min: 0, max: 1_500 }), () => machine.start())
  for (let count = whole(random, { min: 5, max: 40 }); count > 0; count--) {
    oneOf(random, machines).running?.store.dispatch(writes.made(`w${count}`))
    mayStrike(oneOf(random, machines))
    await cluster.wait(whole(random, { min: 100, max: 700 }))
  }
  rate = 0
  const isWhole = (): boolean => machines.every(isReady) && cluster.voters().length === (size < 5 ? 3 : 5)
  ok(await cluster.until(isWhole, 60_000), `After a minute without faults the voters are [${cluster.voters().join()}].`)
  await cluster.allEqual()
}

/** The same with an operator, who repeats `rxraft found` until an entry is committed. Then all volumes are lost. */
export const foundingByCommand = async (cluster: ClusterByHand): Promise<void> => {
  const operate = async (): Promise<void> => {
    while (cluster.committed === null) {
      await cluster.wait(500)
      cluster.found(oneOf(cluster.operator.random, cluster.machines))
    }
  }
  await Promise.all([foundingUnderFaults(cluster, { mayFound: undefined }), operate()])
  cluster.turnChecksOff()
  for (const machine of cluster.machines) machine.wipe()
  cluster.events.length = 0
  await cluster.wait(15_000)
  equal([...new Set(cluster.events.map(({ _tag }) => _tag))], ['Waiting'])
}
