import { some } from '../../../../testing/simulate/random.js'
import type { Cluster } from '../cluster/cluster.js'
import type { AppMachine } from '../cluster/machine.js'
import type { SimulatedReplica } from '../cluster/replica.js'

/* The steps of which the acts of the operator are made. */

export const tell = ({ run }: Cluster, what: string): void => run.story.tell('operator', what)

/** The result of a call at a replica; null if it fails, or if the replica dies. */
export const ask = <T>({ running }: AppMachine, call: (store: SimulatedReplica) => Promise<T>): Promise<T | null> =>
  new Promise((resolve) => {
    if (running === null) return resolve(null)
    running.process.lifetime.add(() => resolve(null))
    running.process.after(0, () => void call(running.store).then(resolve, () => resolve(null)))
  })

export const close = async (cluster: Cluster, machine: AppMachine, downMs: number): Promise<void> => {
  const { running } = machine
  machine.close(downMs)
  await cluster.waitFor(() => (running?.process.isAlive === true ? [`\`close()\` does not end at ${machine.id}.`] : []))
}

/** Takes the next machine as soon as all are ready. */
export const oneByOne = async (
  cluster: Cluster,
  random: () => number,
  change: (machine: AppMachine) => unknown,
  count = Infinity,
): Promise<true> => {
  for (const machine of some(random, cluster.servers, count)) {
    await cluster.allReady()
    await change(machine)
  }
  await cluster.allReady()
  return true
}

export const downMs = { min: 100, max: 1_000 }
