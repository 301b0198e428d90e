import type { Member, Simple } from '../../../src/raft/state/configuration.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Membership } from '../../server/contract/membershipRequest.js'
import { halvesOf } from '../checkers/majority.js'
import type { MachineOfGroup, SimulatedGroup } from './group.js'

/** The members that are to be: of a joint configuration the new ones. */
export const latestMembers = ({ configuration }: SimulatedGroup): Simple | null =>
  configuration?._tag === 'Joint' ? configuration.new : configuration

/**
 * The configurations that decide now or may decide later: the last one that is committed, and every later one in some
 * log, be it that of a server that crashed.
 */
const possible = ({ observer }: SimulatedGroup): ReadonlyArray<Simple> => {
  const { configuration: latest, committed, servers, lost } = observer.checks.record
  if (latest === null) return []
  const logs = [...servers.values(), ...lost].map(({ now }) => now.log)
  const later = logs.flatMap(({ configurationIndex, configuration }) => (configurationIndex > committed.last ? [configuration] : []))
  return [latest.configuration, ...new Set(later)].flatMap(halvesOf)
}

/** The disk of this member is lost: an empty one replaced it. Before the first leader no disk has a name. */
export const hasLostDisk = ({ machines }: SimulatedGroup, { id, incarnation }: Member): boolean => {
  const machine = machines.find((one) => one.id === id)!
  return incarnation === null ? machine.formerDisks > 0 : incarnation !== machine.incarnation
}

/**
 * True if a server may lose its disk, with the logs of all its groups. Entries that a majority has lost are gone, and
 * no server is elected then. A server that a change in progress names may soon count.
 */
export const mayLoseDisk = (
  cluster: SimulatedGroup & { readonly otherGroups: ReadonlyArray<SimulatedGroup> },
  { id }: Pick<MachineOfGroup, 'id'>,
): boolean => [cluster, ...cluster.otherGroups].every((group) => mayLoseReplica(group, id))

const mayLoseReplica = (group: SimulatedGroup, id: NodeId): boolean =>
  isKnownWithout(group, id) &&
  ![...group.changes].some((change) => namesIn(change).has(id)) &&
  [...possible(group), ...staying(group, {})].every(({ voters }) => {
    const lost = voters.filter((voter) => voter.id === id || hasLostDisk(group, voter))
    return !voters.some((voter) => voter.id === id) || 2 * lost.length < voters.length
  })

/**
 * True if another of the first members has a log. All of them together, with empty disks, would elect a first leader
 * and begin a second cluster: no server of the first one has to vote for that.
 */
const isKnownWithout = ({ machines, firstSize, observer }: SimulatedGroup, id: NodeId): boolean => {
  const { committed, servers } = observer.checks.record
  const hasLog = (machine: MachineOfGroup): boolean => {
    const server = servers.get(machine.id)?.now
    return server !== undefined && server.incarnation === machine.incarnation && server.writeProgress.index > 0
  }
  return committed.last === 0 || machines.slice(0, firstSize).some((machine) => machine.id !== id && hasLog(machine))
}

/** True if an operator may ask for a change: it must leave a majority of voters whose disks are not lost. */
export const leavesMajority = (cluster: SimulatedGroup, change: Membership): boolean =>
  staying(cluster, change).every(({ voters }) => 2 * voters.filter((voter) => hasLostDisk(cluster, voter)).length < voters.length)

/**
 * The voters that stay after `change`, at worst. Another change in progress may be committed first, or never. So it
 * takes away voters with good disks, and leaves those whose disks are lost.
 */
const staying = (cluster: SimulatedGroup, change: Membership): ReadonlyArray<Pick<Simple, 'voters'>> => {
  const members = latestMembers(cluster)
  if (members === null) return []
  const leave = new Set(leaving(change))
  const mayLeave = new Set([...cluster.changes].flatMap(leaving))
  return [{ voters: members.voters.filter((voter) => !leave.has(voter.id) && (!mayLeave.has(voter.id) || hasLostDisk(cluster, voter))) }]
}

const leaving = ({ remove = [], demote = [] }: Membership): ReadonlyArray<string> => [...remove, ...demote]

const namesIn = ({ add = [], promote = [], ...change }: Membership): ReadonlySet<string> =>
  new Set([...add.map((server) => (typeof server === 'string' ? server : server.id)), ...promote, ...leaving(change)])

/** The machines whose names stand in no configuration that may count: they can be given to newcomers. */
export const outsiders = <M extends MachineOfGroup>(
  cluster: SimulatedGroup & { readonly machines: ReadonlyArray<M> },
): ReadonlyArray<M> => {
  const machines: ReadonlyArray<M> = cluster.machines
  const named = new Set(possible(cluster).flatMap(({ voters, learners }) => [...voters, ...learners].map(({ id }) => id)))
  return named.size === 0 ? [] : machines.filter(({ id }) => !named.has(id))
}
