import type { NodeId } from '../../../../src/raft/ids.js'
import { isElectable, tooEarly } from '../../../../src/raft/rules/membership.js'
import { type Configuration, members, voterSets } from '../../../../src/raft/state/configuration.js'
import { leads, type Server } from '../../../../src/raft/state/server.js'
import { firstGraceMs, maxGraceMs } from '../../../../src/grace.js'
import { oneOf, some, whole } from '../../../../streams/testing/simulate/random.js'
import type { Walker } from './walker.js'

/**
 * A round of a walk: a server may be elected, the leader may append an entry, and its log reaches some of the others.
 * Single random moves would seldom complete an election, and the states of interest lie several elections deep.
 */
export const playRound = (walker: Walker, random: () => number): void => {
  const former = newestLeader(walker)
  if (former === undefined || random() < (mayChange(walker.server(former)) ? 0.1 : 0.7)) holdElection(walker, random)
  // A late answer may have let the former leader commit, by a configuration that the new leader is about to replace.
  walker.checkSafety()
  const leader = newestLeader(walker)
  if (leader !== undefined) {
    append(walker, leader, random)
    replicate(walker, leader, random)
  }
  walker.checkSafety()
  if (random() < 0.1) walker.crash(oneOf(random, walker.ids))
  if (random() < 0.8) walker.drop()
}

/** Gives servers reasons to wait with an election: a grace, slow votes, or both. */
export const playWaits = (walker: Walker, random: () => number): void => {
  const leader = newestLeader(walker)
  if (leader !== undefined && random() < 0.4) askForGrace(walker, leader, random)
  if (random() < 0.5) holdSlowElections(walker, random)
  walker.checkSafety()
}

/** Some servers miss the request. The slow work may crash the leader. */
const askForGrace = (walker: Walker, leader: NodeId, random: () => number): void => {
  const { currentTerm, settings } = walker.server(leader)
  const ms = oneOf(random, [settings.electionTimeoutMs.max, 3 * settings.electionTimeoutMs.max, firstGraceMs, maxGraceMs])
  for (const id of walker.ids) if (random() < 0.8) walker.grant(id, currentTerm, ms)
  if (random() < 0.3) walker.crash(leader)
}

/** Timeouts pass while some disks still write votes, so those votes come late. The last election may stay open. */
const holdSlowElections = (walker: Walker, random: () => number): void => {
  for (let left = whole(random, { min: 1, max: 6 }); left > 0; left--) {
    const candidate = oneOf(random, walker.ids)
    walker.wait(whole(random, { min: 1, max: 3 }) * walker.server(candidate).settings.electionTimeoutMs.max)
    if (!walker.leads(candidate)) walker.timeout(candidate)
    const slowDisks = walker.ids.filter(() => random() < 0.7)
    walker.exchange({ among: walker.ids, slowDisks })
  }
}

const newestLeader = (walker: Walker): NodeId | undefined =>
  walker.ids.filter((id) => walker.leads(id)).sort((a, b) => walker.server(b).currentTerm - walker.server(a).currentTerm)[0]

/** The election ends with the last vote that is needed, so no other server has heard of the new leader. */
const holdElection = (walker: Walker, random: () => number): void => {
  const electable = walker.ids.filter((id) => isElectable(walker.server(id)))
  if (electable.length === 0) return
  const candidate = oneOf(random, electable)
  if (walker.leads(candidate)) walker.crash(candidate)
  walker.wait(walker.server(candidate).settings.electionTimeoutMs.max)
  walker.timeout(candidate)
  const among = random() < 0.7 ? walker.ids : allButOne(walker.ids, random)
  walker.exchange({ among, until: () => walker.leads(candidate) })
}

/** A command, a change of members, or nothing. */
const append = (walker: Walker, leader: NodeId, random: () => number): void => {
  const server = walker.server(leader)
  if (mayChange(server) && random() < 0.9) walker.change(leader, someChange(walker.ids, server.log.configuration, random))
  else if (random() < 0.5) walker.propose(leader)
}

const mayChange = (server: Server): boolean => leads(server) && tooEarly(server) === null

/** Some servers get a vote or join, and some lose theirs or leave. */
const someChange = (ids: ReadonlyArray<NodeId>, configuration: Configuration, random: () => number): ReadonlyArray<string> => {
  const voters = votersIn(configuration)
  const rising = some(random, without(ids, voters), oneOf(random, [0, 1, 1, 1, 2]))
  const falling = some(random, without(members(configuration), rising), oneOf(random, rising.length === 0 ? [1, 1, 2] : [0, 0, 1]))
  return [
    ...rising.flatMap((id) => [members(configuration).includes(id) ? 'promote' : 'add', id]),
    ...falling.flatMap((id) => [voters.includes(id) && random() < 0.6 ? 'demote' : 'remove', id]),
    'force',
  ]
}

const replicate = (walker: Walker, leader: NodeId, random: () => number): void => {
  const others = without(walker.ids, [leader])
  const learners = without(others, votersIn(walker.server(leader).log.configuration))
  const among = [
    leader,
    ...oneOf(random, [[], [], learners, some(random, others, 1), some(random, others, 2), allButOne(others, random), others]),
  ]
  const slowDisks = random() < 0.1 ? [oneOf(random, among)] : []
  let messages = random() < 0.2 ? whole(random, { min: 1, max: 12 }) : Infinity
  walker.heartbeat(leader)
  walker.exchange({ among, slowDisks, until: () => messages-- === 0 })
}

const votersIn = (configuration: Configuration): ReadonlyArray<NodeId> => voterSets(configuration).flat()
const without = (ids: ReadonlyArray<NodeId>, others: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> =>
  ids.filter((id) => !others.includes(id))
const allButOne = (ids: ReadonlyArray<NodeId>, random: () => number): ReadonlyArray<NodeId> => some(random, ids, ids.length - 1)
