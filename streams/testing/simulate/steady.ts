import { defaultTuning } from '../../server/options/options.js'
import { oneOf } from './random.js'
import { longestMs, settleDown, within } from './recovery.js'
import type { SimulatedCluster } from './simulatedCluster.js'
import type { SimulatedServer } from './simulatedServer.js'

/** A partial network in which some server reaches a quorum. There is no other fault at the same time. */
type Trial = (cluster: SimulatedCluster, leader: SimulatedServer, random: () => number) => void

const name = 'a server that reaches a quorum becomes leader, and stays (thesis §6.2, §9.6)'

/** In multiples of the longest election timeout. */
const stretch = 3
const leaderWithin = 10
const lookEveryMs = 50

/**
 * All faults are over, and the cluster has recovered. Now some links are cut. The leader must stay, or another one must
 * replace it and stay. Clients send nothing meanwhile, so all logs are equal, and each server that reaches a quorum
 * could lead.
 */
export const staysSteady = (cluster: SimulatedCluster, random: () => number): void => {
  const { clients, network, observer } = cluster
  settleDown(cluster)
  const leader = cluster.leader()
  const trial = oneOf(random, trialsOf(cluster))
  const isSteady = isTimely(cluster) && !isDisturbed(cluster)
  if (observer.violation === null && leader !== null && isSteady) trial(cluster, leader, random)
  network.heal()
  clients.areCalling = true
}

/** "broadcastTime ≪ electionTimeout" (§5.6): otherwise no leader can be expected to stay. */
const isTimely = ({ conditions: { calmDelayMs, calmWriteMs, tuning } }: SimulatedCluster): boolean => {
  const { electionTimeoutMs, heartbeatMs } = { ...defaultTuning, ...tuning }
  return heartbeatMs + 2 * (calmDelayMs.max + calmWriteMs.max) <= electionTimeoutMs.min
}

/**
 * A server with an empty disk follows no leader. By the rules of Figure 2 alone, its elections would depose each
 * leader.
 */
const isDisturbed = ({ servers, isMember, conditions }: SimulatedCluster): boolean => {
  const { preVote, checkQuorum } = { ...defaultTuning, ...conditions.tuning }
  return !preVote && !checkQuorum && !servers.every((server) => isMember(server))
}

const trialsOf = (cluster: SimulatedCluster): ReadonlyArray<Trial> => {
  const { servers, isMember, conditions } = cluster
  const { preVote, checkQuorum } = { ...defaultTuning, ...conditions.tuning }
  if (!servers.every((server) => server.isUp && isMember(server)) || !preVote || !checkQuorum) return [calm]
  const some = conditions.tellsEnds ? [calm, oneLinkCut, leaderCutOff, connectionsBreak, refusedByOne] : [calm, oneLinkCut, leaderCutOff]
  return servers.length < 5 ? some : [...some, hub]
}

const calm: Trial = (cluster, leader) => stays(cluster, leader, 'nothing is wrong')

/** The two can still reach each other through the others. */
const oneLinkCut: Trial = (cluster, leader, random) => {
  const one = oneOf(random, others(cluster, leader))
  cutApart(cluster, leader, one)
  stays(cluster, leader, `${one.id} alone does not hear it`)
}

/** A firewall or a new certificate may end all connections of a leader that is well. */
const connectionsBreak: Trial = (cluster, leader) => {
  for (const one of others(cluster, leader)) cluster.network.reset(leader.id, one.id)
  stays(cluster, leader, 'its connections were reset')
}

/** For this follower the leader looks like a process that has ended. */
const refusedByOne: Trial = (cluster, leader, random) => {
  const one = oneOf(random, others(cluster, leader))
  cluster.network.reject(leader.id, one.id)
  stays(cluster, leader, `${one.id} alone is refused`)
}

const leaderCutOff: Trial = (cluster, leader) => {
  for (const one of others(cluster, leader)) cutApart(cluster, leader, one)
  const { heartbeatMs } = { ...defaultTuning, ...cluster.conditions.tuning }
  // Its last answers were in flight. With each heartbeat it checks whether a quorum answers.
  const lateMs = longestMs(cluster) + 2 * heartbeatMs + 2 * cluster.conditions.calmDelayMs.max
  within(cluster, lateMs, name, `${leader.id} is cut off from all, and leads on`, () => roleOf(cluster, leader) !== 'Leader')
  const isReplaced = (): boolean => others(cluster, leader).some((server) => roleOf(cluster, server) === 'Leader')
  within(cluster, leaderWithin * longestMs(cluster), name, `${leader.id} is cut off from all, and the others have no leader`, isReplaced)
}

/** All servers reach this one, and no others. So only this one can lead. */
const hub: Trial = (cluster, leader, random) => {
  const middle = oneOf(random, others(cluster, leader))
  const edges = others(cluster, middle)
  for (const one of edges) for (const other of edges) if (one.ordinal < other.ordinal) cutApart(cluster, one, other)
  const what = `all servers reach ${middle.id} alone`
  within(cluster, leaderWithin * longestMs(cluster), name, `${what}, and it does not lead`, () => roleOf(cluster, middle) === 'Leader')
  stays(cluster, middle, what)
}

const stays = (cluster: SimulatedCluster, leader: SimulatedServer, what: string): void => {
  const { observer } = cluster
  const until = cluster.now + stretch * longestMs(cluster)
  const term = stateOf(cluster, leader)?.currentTerm
  while (observer.violation === null && cluster.now < until) {
    cluster.runUntil(cluster.now + lookEveryMs)
    const now = stateOf(cluster, leader)
    if (now?.role._tag !== 'Leader' || now.currentTerm !== term)
      return observer.fail(name, `${what}, and ${leader.id} does not stay leader in term ${term}`)
  }
}

const others = ({ servers }: SimulatedCluster, one: SimulatedServer): ReadonlyArray<SimulatedServer> => servers.filter((it) => it !== one)

const stateOf = ({ observer }: SimulatedCluster, { id }: SimulatedServer) => observer.checks.record.servers.get(id)?.now
const roleOf = (cluster: SimulatedCluster, server: SimulatedServer) => stateOf(cluster, server)?.role._tag

const cutApart = ({ network }: SimulatedCluster, a: SimulatedServer, b: SimulatedServer): void => {
  network.cutOneWay(a.id, b.id)
  network.cutOneWay(b.id, a.id)
}
