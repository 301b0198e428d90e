import type { Simple } from '../../../../src/raft/state/configuration.js'
import { oneOf, some, whole } from '../random.js'
import { latestMembers, mayLoseDisk, outsiders } from '../members.js'
import { type OperatorChange, type Newcomer, describeChange } from '../change.js'
import { newcomer, requestChange } from '../operator.js'
import { oldestRelease, versionInUse } from '../releases.js'
import type { SimulatedCluster } from '../simulatedCluster.js'
import type { SimulatedServer } from '../simulatedServer.js'
import type { Fault, Ongoing } from './fault.js'
import { oneRunning } from './processes.js'

/*
 * Requests of operators are no faults. They come beside faults, and are planned, counted, logged and shrunk in the
 * same way.
 */

/** An operator has the leader hand over: to a server that is named, or to any (thesis §3.10). */
const transfer: Fault['begin'] = (cluster, random) => {
  const leader = cluster.leader()
  if (leader === null) return null
  const to = random() < 0.5 ? undefined : oneOf(random, cluster.servers).id
  const outcome = { started: false, transferred: false }
  leader.raft?.transferLeadership(to).progress$.subscribe(({ _tag }) => {
    if (_tag === 'Started') outcome.started = true
    if (_tag === 'Transferred') outcome.transferred = true
  })
  return {
    what: `${leader.id} is to hand over to ${to ?? 'any server'}`,
    hadChance: () => outcome.started,
    hadEffect: () => outcome.transferred,
    end: () => undefined,
  }
}

/** With fewer voters no server may fail. */
const fewestVoters = 2

/** The leader crashes in the middle of some changes, after so many of its steps. */
const crashes = { share: 0.25, afterSteps: { min: 1, max: 40 }, downMs: { min: 20, max: 4_000 } }

/**
 * A change of members (§6). It had an effect if it was committed. A change that the cluster cannot have now does not
 * begin.
 */
const change =
  (choose: (cluster: SimulatedCluster, members: Simple, random: () => number) => OperatorChange | null): Fault['begin'] =>
  (cluster, random) => {
    const members = latestMembers(cluster)
    const membership = members === null ? null : choose(cluster, members, random)
    if (membership === null) return null
    const leader = cluster.leader()
    const isKilled = leader !== null && random() < crashes.share
    if (isKilled) {
      leader.crashAfterSteps = whole(random, crashes.afterSteps)
      leader.downMs = whole(random, crashes.downMs)
    }
    const requested = requestChange(cluster, membership)
    return {
      what: `${describeChange(membership)}${isKilled ? `, and ${leader.id} is killed meanwhile` : ''}`,
      hadEffect: () => requested.isCommitted,
      hadChance: () => !requested.isOver || requested.isCommitted,
      end: () => requested.giveUp(),
    }
  }

/** In half of the cases the operator does not name the disk. Then the leader learns it from the first answer. */
const joining = (cluster: SimulatedCluster, machine: SimulatedServer, random: () => number): Newcomer => {
  const named = newcomer(cluster, machine)
  return random() < 0.5 ? { id: named.id } : named
}

/** A newcomer with an empty disk joins: to vote, or as a learner that stays one. */
const addServer = change((cluster, _, random) => {
  const spare = outsiders(cluster)
  return spare.length === 0 ? null : { add: [{ ...joining(cluster, oneOf(random, spare), random), learner: random() < 0.25 }] }
})

/** A member is removed, the leader as often as all others together. */
const removeServer = change((cluster, { voters, learners }, random) => {
  const leader = cluster.leader()?.id
  const others = [...(voters.length > fewestVoters ? voters : []), ...learners].map(({ id }) => id)
  if (others.length === 0) return null
  return { remove: [leader !== undefined && others.includes(leader) && random() < 0.5 ? leader : oneOf(random, others)] }
})

/** A learner gets a vote, or a voter loses its own and still gets the log. */
const promoteOrDemote = change((_, { voters, learners }, random) => {
  if (learners.length > 0 && (voters.length <= fewestVoters || random() < 0.5)) return { promote: [oneOf(random, learners).id] }
  return voters.length <= fewestVoters ? null : { demote: [oneOf(random, voters).id] }
})

/** Several servers change at once: old and new voters decide together for a while (§6). */
const changeSeveral = change((cluster, { voters, learners }, random) => {
  const spare = outsiders(cluster)
  const add = some(random, spare, whole(random, { min: 0, max: spare.length })).map((machine) => joining(cluster, machine, random))
  const promote = some(random, learners, whole(random, { min: 0, max: learners.length })).map(({ id }) => id)
  const leaving = some(random, voters, whole(random, { min: 1, max: Math.max(1, voters.length - fewestVoters) })).map(({ id }) => id)
  const demoted = whole(random, { min: 0, max: leaving.length })
  const isTooSmall = voters.length - leaving.length < fewestVoters
  const leave = isTooSmall ? {} : { demote: leaving.slice(0, demoted), remove: leaving.slice(demoted) }
  const several = { add, promote, ...leave }
  return Object.values(several).flat().length < 2 ? null : several
})

/** A member whose disk may be lost. */
const oneWithSpareDisk = (cluster: SimulatedCluster, random: () => number): SimulatedServer | null => {
  const server = oneRunning(cluster, random)
  return server !== null && cluster.isMember(server) && mayLoseDisk(cluster, server) ? server : null
}

/** The server gets an empty disk under its old name, and is admitted again with it. */
const readmit = (cluster: SimulatedCluster, server: SimulatedServer, random: () => number): Ongoing | null => {
  server.loseDisk(whole(random, { min: 1, max: 1_000 }), random() < 0.5)
  const { id, incarnation } = server
  return change(() => ({ remove: [id], add: [random() < 0.5 ? { id } : { id, incarnation }] }))(cluster, random)
}

/** A disk is replaced by an empty one. */
const replaceDisk: Fault['begin'] = (cluster, random) => {
  const server = oneWithSpareDisk(cluster, random)
  const begun = server === null ? null : readmit(cluster, server, random)
  return begun === null ? null : { ...begun, what: `${server!.id} gets an empty disk and is admitted again: ${begun.what}` }
}

/**
 * While a server is stopped, one bit of its disk flips. If the server refuses to start from that disk, an operator
 * replaces the disk.
 */
const flippedBit: Fault['begin'] = (cluster, random) => {
  const server = oneWithSpareDisk(cluster, random)
  const release = server === null ? null : cluster.claim(`disk ${server.id}`)
  if (server === null || release === null) return null
  const { disk, starts } = server
  let hasFlipped = false
  let readmission: Ongoing | null = null
  disk.onClose = () => {
    disk.onClose = null
    if (server.isUp || server.starts !== starts || !mayLoseDisk(cluster, server)) return
    hasFlipped = true
    if (disk.flipBit!()) return
    cluster.observer.note(`${server.id} refuses its disk, and an operator replaces it`)
    readmission = readmit(cluster, server, random)
  }
  server.close(whole(random, { min: 20, max: 1_000 }))
  return {
    what: `${server.id} is stopped, and one bit of its disk flips`,
    hadEffect: () => hasFlipped,
    end: () => {
      disk.onClose = null
      readmission?.end()
      release()
    },
  }
}

/** The time from one server to the next, and the time that one is down. */
const upgrades = { everyMs: { min: 50, max: 500 }, downMs: { min: 1, max: 500 } }

/**
 * The servers are replaced one after another by a newer release. It had an effect if every member runs it, and the
 * cluster uses what came with it. An upgrade that the end of a round cut short is finished by the next one.
 */
const upgrade: Fault['begin'] = (cluster, random) => {
  const leave = cluster.claim('releases')
  if (leave === null) return null
  const { newestRelease, servers } = cluster
  const release = servers.some((server) => server.release < newestRelease) ? newestRelease : newestRelease + 1
  let isOver = false
  const replaceNext = (): void => {
    const old = cluster.servers.filter((server) => server.release < release)
    if (isOver || old.length === 0) return
    // A newcomer comes first: it could not join any more when the members use what came with the new release.
    const newcomers = old.filter((server) => !cluster.isMember(server))
    oneOf(random, newcomers.length > 0 ? newcomers : old).upgrade(release, whole(random, upgrades.downMs))
    cluster.scheduler.schedule(replaceNext, whole(random, upgrades.everyMs))
  }
  replaceNext()
  const isInUse = (): boolean => versionInUse(cluster) >= release
  return {
    what: `release ${release} replaces the others, server by server`,
    hadChance: () => isInUse() || oldestRelease(cluster) >= release,
    hadEffect: isInUse,
    end: () => {
      isOver = true
      leave()
    },
  }
}

const changeMs = { min: 1_000, max: 3_000 }

export const operatorRequests = {
  transfer: { weight: 3, forMs: { min: 1_000, max: 2_000 }, begin: transfer },
  addServer: { weight: 4, forMs: changeMs, begin: addServer },
  removeServer: { weight: 3, forMs: changeMs, begin: removeServer },
  promoteOrDemote: { weight: 3, forMs: changeMs, begin: promoteOrDemote },
  changeSeveral: { weight: 2, forMs: changeMs, begin: changeSeveral },
  replaceDisk: { weight: 2, forMs: changeMs, begin: replaceDisk },
  flippedBit: { weight: 1, forMs: changeMs, begin: flippedBit },
  upgrade: { weight: 3, forMs: { min: 2_000, max: 5_000 }, begin: upgrade },
} satisfies Readonly<Record<string, Fault>>
