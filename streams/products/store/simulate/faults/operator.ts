import { nodeId } from '../../../../../src/raft/ids.js'
import { membersOf } from '../../../../../src/raft/state/configuration.js'
import { decayed } from '../../../../testing/simulate/decay.js'
import { oneRunning } from '../../../../testing/simulate/faults/processes.js'
import { oneOf, whole } from '../../../../testing/simulate/random.js'
import type { Cluster } from '../cluster/cluster.js'
import { AppMachine } from '../cluster/machine.js'
import { founders } from '../cluster/replica.js'
import { copyOf, emptyVolume, type FirstVolume, recoveredVolume, restoredVolume } from '../cluster/volume.js'
import { deploy } from './deployment.js'
import type { StoreFault } from './fault.js'
import { handOvers } from './handOvers.js'
import { ask, close, downMs, oneByOne, tell } from './handling.js'

/* An operator who does what docs/production.md allows, and who trusts `/readyz`. */

type Act = StoreFault['act']

const rollingRestart: Act = ({ cluster }, random) =>
  oneByOne(cluster, random, (machine) => {
    tell(cluster, `restarts ${machine.id}`)
    return close(cluster, machine, whole(random, downMs))
  })

const replacing =
  (count: number): Act =>
  ({ cluster }, random) => {
    const replace = (machine: AppMachine): void => {
      tell(cluster, `gives ${machine.id} an empty volume`)
      machine.wipe()
    }
    return oneByOne(cluster, random, replace, count)
  }

/** A bit flips on the volume of a stopped replica. If the replica refuses that volume, it gets an empty one. */
const flippedBit: Act = ({ cluster }, random) => {
  const flip = async (machine: AppMachine): Promise<void> => {
    tell(cluster, `restarts ${machine.id}, and a bit of its volume flips meanwhile`)
    await close(cluster, machine, downMs.max)
    const directory = decayed(machine.volume.directory, random)
    machine.volume = directory === null ? emptyVolume() : { ...machine.volume, directory }
  }
  return oneByOne(cluster, random, flip, 1)
}

const transfer: Act = async ({ cluster }) => {
  const leader = cluster.leader()
  if (leader === null) return false
  tell(cluster, `asks ${leader.id} to hand over`)
  return (await ask(leader, (store) => store.raft.transferLeadership().result())) !== null
}

/** Three replicas become five, and more become three. */
const scale: Act = async ({ cluster }) => {
  await cluster.allReady()
  const further = cluster.servers.slice(founders.length)
  tell(cluster, `scales to ${further.length === 0 ? 5 : 3} replicas`)
  if (further.length === 0) for (const machine of [cluster.add(), cluster.add()]) machine.start()
  for (const machine of further) {
    machine.isInUse = false
    await close(cluster, machine, 0)
  }
  const isDemoted = ({ id }: AppMachine): boolean =>
    cluster.servers.every(({ running, server }) => server !== null && !running!.store.health().voters.includes(id))
  await cluster.waitFor(() => further.flatMap((machine) => (isDemoted(machine) ? [] : `${machine.id} is stopped, and still votes.`)))
  await cluster.allReady()
  return true
}

/** A removal that was acknowledged must stay. Later the machine returns with an empty volume. */
const removeServer: Act = async ({ cluster }, random, forMs) => {
  await cluster.allReady()
  const leader = cluster.leader()
  const machine = oneRunning(cluster, random)!
  if (leader === null) return false
  tell(cluster, `removes ${machine.id}`)
  machine.isInUse = false
  const isRemoved = (await ask(leader, (store) => store.raft.changeMembership({ remove: [machine.id] }).result())) !== null
  if (random() < 0.5) {
    cluster.run.story.tell('fault', `${leader.id} is killed`)
    leader.crash('lost', whole(random, { ...downMs, max: forMs }))
  }
  await cluster.operator.sleep(forMs)
  await cluster.allReady()
  const isBack = cluster.servers.some(({ server }) => membersOf(server!.log.configuration).some(({ id }) => id === machine.id))
  if (isRemoved && isBack) cluster.run.story.fail('members', `${machine.id} was removed, and is a member again.`)
  tell(cluster, `starts ${machine.id} with an empty volume`)
  machine.wipe()
  machine.isInUse = true
  machine.start()
  await cluster.allReady()
  return isRemoved
}

/** A second process runs on an older copy of a follower's volume, by mistake. The member must keep its address. */
const clone: Act = async ({ cluster }, random, forMs) => {
  const { operator, run } = cluster
  await cluster.allReady()
  const original = oneOf(
    random,
    cluster.servers.filter((machine) => machine !== cluster.leader()),
  )
  const copy = new AppMachine(nodeId(`${original.id}-copy`), original.name, original.release, cluster)
  Object.assign(copy, { volume: copyOf(original.volume), isInUse: false })
  const lastIndex = (): number => original.server?.log.lastIndex ?? 0
  const copiedAt = lastIndex()
  if (!(await operator.until(() => lastIndex() > copiedAt + 1, forMs))) return false
  await operator.sleep(500)
  tell(cluster, `starts a second ${original.id} on an older copy of its volume`)
  copy.start()
  const namesCopy = ({ server }: AppMachine): boolean =>
    server !== null && membersOf(server.log.configuration).some(({ peerAddress }) => peerAddress?.host === copy.id)
  if (await operator.until(() => cluster.servers.some(namesCopy), forMs))
    run.story.fail('members', `The copy has taken the address of ${original.id}.`)
  copy.crash('kept', 0)
  return true
}

/** All replicas stop. One founder gets the volume, and the others start empty. */
const beginHistory = async (cluster: Cluster, founder: AppMachine, { volume, inheritedIndex }: FirstVolume): Promise<true> => {
  for (const machine of cluster.machines) machine.wipe()
  founder.volume = volume
  cluster.checks.beginHistory(inheritedIndex)
  await cluster.allReady()
  if (founder.running?.store.health().voters.length === 1)
    cluster.run.story.fail('members', `All replicas are ready, and only ${founder.id} votes.`)
  await cluster.allEqual()
  return true
}

const restore: Act = async ({ cluster }, random, forMs) => {
  await cluster.allReady()
  const founder = oneOf(random, cluster.servers.slice(0, founders.length))
  const backup = await ask(founder, async (store) => Buffer.concat(await store.backup().toArray()))
  if (backup === null) return false
  tell(cluster, 'makes a backup')
  await cluster.operator.sleep(forMs)
  tell(cluster, `restores the backup at ${founder.id}`)
  return beginHistory(cluster, founder, await restoredVolume(founder.id, backup))
}

/** The only volume that is left was cut off for a while, so it lacks the end of the log. */
const recover: Act = async ({ cluster }, random, forMs) => {
  await cluster.allEqual()
  const survivor = oneOf(random, cluster.servers.slice(0, founders.length))
  cluster.run.story.tell('fault', `${survivor.id} alone`)
  cluster.network.isolate(survivor.id)
  await cluster.operator.sleep(forMs)
  cluster.network.rejoin(survivor.id)
  tell(cluster, `has lost all other volumes, and recovers the cluster from ${survivor.id}`)
  return beginHistory(cluster, survivor, await recoveredVolume(survivor.volume))
}

const forMs = { min: 2_000, max: 8_000 }

export const operatorActs = {
  transfer: { weight: 3, turn: 'operator', act: transfer },
  rollingRestart: { weight: 3, turn: 'operator', act: rollingRestart },
  deploy: { weight: 10, turn: 'operator', needs: 'previous', act: deploy },
  emptyDisk: { weight: 2, turn: 'operator', act: replacing(1) },
  flippedBit: { weight: 1, turn: 'alone', act: flippedBit },
  replaceMachines: { weight: 2, turn: 'operator', act: replacing(Infinity) },
  scale: { weight: 2, turn: 'operator', act: scale },
  removeServer: { weight: 2, forMs, turn: 'alone', act: removeServer },
  clone: { weight: 2, forMs, turn: 'alone', act: clone },
  restore: { weight: 4, forMs, turn: 'operator', act: restore },
  recover: { weight: 4, forMs, turn: 'operator', act: recover },
  ...handOvers,
} satisfies Readonly<Record<string, StoreFault>>
