import { before as previous, type NodeId } from '../../../src/raft/ids.js'
import { isDiskStalled } from '../../../src/raft/rules/stalledDisk.js'
import { isNamed } from '../../../src/raft/state/configuration.js'
import { isCopy, lastRunOf } from '../../../src/raft/state/runs.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { checkLimits } from '../limit.js'
import type { Check, CheckOf } from './checker.js'
import { isMajority, votesIn } from './majority.js'
import { Moved } from './moved.js'
import { VoteWaits } from './voteWaits.js'

/*
 * §5.2: "If a follower receives no communication over a period of time called the election timeout, then it assumes
 * there is no viable leader and begins an election." These checks derive from messages and roles when the timer of each
 * server began. They do not look at the server's own timer. Times are of the server's own clock.
 */

/**
 * Liveness: no server stands for election too soon. A server that voted, or that heard its leader, waits at least the
 * shortest election timeout. Only if the process of its leader or candidate has ended it need not wait, until it hears
 * a leader again. The only voter of a replica need not wait at its start.
 */
export const electionTimeouts: CheckOf = () => {
  const began = new Map<NodeId, number>()
  const lackLeader = new Set<NodeId>()
  return {
    name: 'a server that voted or heard its leader stands after the shortest election timeout at the earliest (§5.2)',
    moved: Moved.started | Moved.timers | Moved.received | Moved.roleOrSnapshots,
    see: (step) => {
      const { at, event, before, after } = step
      const { id, settings } = after
      const since = began.get(id)
      if (beginsTimer(step) && !putsOff(step)) began.set(id, at)
      if (startsAlone(step)) began.delete(id)
      if (event._tag === 'Ended' && mayWaitFor(before, event.peer)) lackLeader.add(id)
      if (event._tag === 'Started' || hearsLeader(step)) lackLeader.delete(id)
      if (lackLeader.has(id)) return null
      const { min } = settings.electionTimeoutMs
      if (since === undefined || !stands(step) || at - since >= min) return null
      return `${id} stands ${at - since} ms after it voted or heard its leader; the shortest election timeout is ${min} ms`
    },
  }
}

/** True if the timeout has elapsed, and the server lets others ask first. It may stand at any time after that. */
const putsOff = ({ event, effects }: Inspection): boolean =>
  event._tag === 'ElectionTimedOut' && effects.some((it) => it._tag === 'ArmElectionTimer' && it.soon === true)

const startsAlone = ({ event, after: { id, settings, log } }: Inspection): boolean =>
  (event._tag === 'Started' || event._tag === 'HoldChanged') &&
  settings.standsAtOnce === true &&
  isMajority(log.configuration, (voter) => voter.id === id)

/** False if this server knows that another one than `peer` leads, or has voted for another one. */
const mayWaitFor = ({ role, votedFor }: Server, peer: NodeId): boolean =>
  role._tag === 'Follower' && (role.leader ?? votedFor ?? peer) === peer

/** The steps that a server may make after its longest timeout, at different times. A pause delays timers. */
const stepsAllowed = 3

/**
 * Liveness: each server stands in time. A server that has neither voted nor heard a leader for longer than
 * `longestMs` has asked for votes. A server that was paused may be late, but it does not go on without an election.
 * With `tolerateSlowness`, the time counts from the end of a wait for votes that are known to be slow.
 */
export const standsInTime = (longestMs: (id: NodeId) => number): CheckOf => {
  return (): Check => {
    const timers = new Map<NodeId, { began: number; last: number; late: number }>()
    const voteWaits = new VoteWaits()
    return {
      name: 'a server that has no leader stands after its longest election timeout at the latest (§5.2)',
      moved: Moved.started | Moved.timers | Moved.received | Moved.durable | Moved.roleOrSnapshots | Moved.applied,
      see: (step) => {
        const { at, after } = step
        const { id, role } = after
        const waitedUntil = voteWaits.see(step)
        if (role._tag === 'Leader') return null // Its timer begins when it steps down.
        const timer = timers.get(id)
        if (timer === undefined) checkLimits({ longestMs: longestMs(id) })
        // A server without a vote waits for a leader, however long (§6). A server with a hanging disk does so too.
        // While it allows for a lag, its timeouts are longer.
        const waits = !mustStand(after) || isDiskStalled(after, at) || (step.before.lagMs ?? after.lagMs) !== undefined
        if (timer === undefined || beginsTimer(step) || waits) timers.set(id, { began: at, last: at, late: 0 })
        else if (at - Math.max(timer.began, waitedUntil) > longestMs(id) && at > timer.last) {
          timer.last = at
          if (++timer.late > stepsAllowed)
            return `${id} has heard no leader for ${at - timer.began} ms, and does not stand; its longest election timeout is ${longestMs(id)} ms`
        }
        return null
      },
    }
  }
}

/**
 * A server that is removed by a configuration that may not be committed yet must still stand: its log may be the
 * longest (thesis §4.2.2).
 */
const mustStand = (server: Server): boolean => {
  const { log, commitIndex } = server
  const committed = commitIndex < log.configurationIndex ? previous(log.configurationIndex) : commitIndex
  return votesIn(log.configuration, server) || votesIn(log.configurationAt(committed), server)
}

/**
 * True if the server stands for election in this step, or asks whether it may (thesis §9.6), because its timer elapsed
 * or its leader's process has ended.
 */
const stands = ({ event, before, after }: Inspection): boolean =>
  (event._tag === 'ElectionTimedOut' || event._tag === 'Ended') && after.role !== before.role && after.role._tag !== 'Leader'

/** Figure 2: "without receiving AppendEntries RPC from current leader or granting vote to candidate". */
const beginsTimer = (step: Inspection): boolean => {
  const { event, before, after, effects } = step
  // After a pause the timers begin again (thesis §6.4.1).
  if (event._tag === 'Started' || (event._tag === 'Paused' && before.lagMs === undefined)) return true
  if (stands(step) || hearsBytesOfLeader(step)) return true
  if (event._tag === 'ElectionTimedOut') return event.generation === before.counters.electionTimer
  if (before.role !== after.role) {
    if (before.role._tag === 'Leader' && after.role._tag !== 'Leader') return true
    if (before.role._tag !== 'Candidate' && after.role._tag === 'Candidate') return true
  }
  if (event._tag !== 'Received') return false
  return (
    hearsLeader(step) ||
    (event.message._tag === 'RequestVote' &&
      effects.some((it) => it._tag === 'Send' && it.message._tag === 'RequestVoteReply' && it.message.voteGranted))
  )
}

/** A message that the leader sent before its restart does not count: the server knows a later run, and ignores it. */
const hearsLeader = ({ event, before, after: { role, currentTerm } }: Inspection): boolean => {
  if (event._tag !== 'Received') return false
  const { message, incarnation = null, run = null } = event
  const last = lastRunOf(before.lastRuns, message.from, incarnation)
  if (run !== null && last !== null && isCopy(run, last)) return false
  const isOfLeader = message._tag === 'AppendEntries' || message._tag === 'InstallSnapshot'
  return isOfLeader && role._tag === 'Follower' && role.leader === message.from && currentTerm === message.term
}

const hearsBytesOfLeader = ({ event, before: { role, settings, counters, lastRuns, log } }: Inspection): boolean => {
  if (event._tag !== 'RunHeard' || event.isArriving !== true || settings.tolerateSlowness !== true) return false
  const { id, incarnation, run } = event.heard
  const last = lastRunOf(lastRuns, id, incarnation)
  const isBelieved = isNamed(log.configuration, id, incarnation) && (last === null || !isCopy(run, last))
  return isBelieved && role._tag === 'Follower' && role.leader === id && counters.leaderEndedAt === null
}
