import { ok } from 'node:assert'
import type { AppMachine } from '../../../streams/products/store/simulate/cluster/machine.js'
import { oneOf, whole } from '../../../streams/testing/simulate/random.js'
import { type ClusterByHand, isReady } from './byHand.js'

/**
 * Grows a cluster from one voter to three, with about one fault per second. The three must not all be ready before they
 * all vote, or a rollout could replace the only voter.
 */
export const growingUnderFaults = async (cluster: ClusterByHand): Promise<void> => {
  const { operator } = cluster
  const { random } = operator
  const voter = await startAlone(cluster)
  const learners = [cluster.machine('n2'), cluster.machine('n3')]
  const machines = [voter, ...learners]
  const someMs = (): number => whole(random, { min: 1, max: oneOf(random, [500, 2_500, 7_000]) })
  const losses = new Set<typeof cluster.passes>()
  const lose = (isLost: typeof cluster.passes): unknown => (losses.add(isLost), operator.after(someMs(), () => losses.delete(isLost)))
  cluster.passes = (from, to) => ![...losses].some((isLost) => isLost(from, to))
  const faults: ReadonlyArray<(machine: AppMachine) => unknown> = [
    (machine) => machine.crash('lost', someMs()),
    (machine) => machine.running && machine.stop(someMs()),
    (machine) => lose((from) => from === machine),
    (machine) => lose((_, to) => to === machine),
    (machine) => lose((from, to) => [from, to].includes(machine)),
    (machine) => lose((from, to) => [from, to].includes(machine) && random() < 0.3),
  ]

  for (const machine of machines) machine.isInUse = true
  for (const learner of learners) operator.after(someMs(), () => learner.start())
  for (let ms = 0; cluster.voters().length === 1; ms += 20) {
    ok(!machines.every(isReady), 'All replicas are ready, and only one votes.')
    ok(ms < 60_000, 'The learners get no vote.')
    if (ms < 25_000 && random() < 0.02) oneOf(random, faults)(random() < 0.1 ? voter : oneOf(random, learners))
    await cluster.wait(20)
  }
}

/** Starts a cluster whose only voter, n1, is about to get two more. */
export const startAlone = async (cluster: ClusterByHand): Promise<AppMachine> => {
  const n1 = cluster.machine('n1', { peers: ['n1'] })
  n1.start()
  ok(await cluster.until(() => isReady(n1)))
  n1.crash('lost', 0)
  Object.assign(n1.options, { peers: ['n1', 'n2', 'n3'] })
  n1.start()
  return n1
}
