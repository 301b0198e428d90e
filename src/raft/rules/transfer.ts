import type { Decision, Decisions } from '../decision.js'
import type { TransferRefusal } from '../error.js'
import type { RequestId } from '../event.js'
import type { NodeId } from '../ids.js'
import { timeoutsOf } from '../lag.js'
import { voterSets } from '../state/configuration.js'
import type { Progress } from '../state/progress.js'
import type { Transfer } from '../state/transfer.js'
import { type LeaderDraft, leaderOf, leads, type ServerDraft } from '../state/server.js'
import { answers } from './checkQuorum.js'
import { nextMessage, scheduleFlush, transferInProgress } from './shared.js'

/**
 * Thesis §3.10, "Leadership transfer extension", the leader's part:
 *
 *  1. "The prior leader stops accepting new client requests."
 *  2. "The prior leader fully updates the target server's log to match its own, using the normal log replication
 *     mechanism."
 *  3. "The prior leader sends a TimeoutNow request to the target server."
 *
 * timeoutNow.ts has the target's part.
 */

/** A request to hand over to `to`, or to the voter that has most of the leader's log. */
export const requestTransfer = (server: ServerDraft, request: RequestId, to: NodeId | null, at: number): Decisions => {
  const refused = (refusal: TransferRefusal): Decisions => [{ _tag: 'TransferRefused', request, refusal }]
  if (!leads(server)) return refused({ _tag: 'NotLeader', leader: leaderOf(server) })
  const inFlight = transferInProgress(server)
  if (inFlight !== null) return refused(inFlight)
  if (to === server.id) return refused({ _tag: 'LeadsAlready' })
  if (to !== null && !isVoting(server, to)) return refused({ _tag: 'NotVoter', to })
  const target = to ?? mostUpToDate(server)
  if (target === null || !answers(server, target)) return refused({ _tag: 'NoAnswer', to })
  server.role = server.role.withTransfer({ to: target, request, since: at, told: false })
  return [{ _tag: 'TransferStarted', request, to: target }, ...timeoutNowIfCaughtUp(server), scheduleFlush]
}

const isVoting = ({ log }: LeaderDraft, id: NodeId): boolean => voterSets(log.configuration).some((voters) => voters.includes(id))

/**
 * The voter with the greatest matchIndex among those that answer. If several are equal, the first by name. Null if none
 * answers.
 */
export const mostUpToDate = (leader: LeaderDraft): NodeId | null => {
  let best: Progress | null = null
  for (const progress of leader.role.followers)
    if (isVoting(leader, progress.id) && answers(leader, progress.id) && (best === null || progress.matchIndex > best.matchIndex))
      best = progress
  return best === null ? null : best.id
}

/** A follower has answered. If the target now has the whole log, the leader sends it TimeoutNow. */
export const handOver = (server: ServerDraft, decided: Decisions): Decisions => {
  if (!leads(server) || server.role.transfer === null) return decided
  const sent = timeoutNowIfCaughtUp(server)
  return sent.length === 0 ? decided : [...decided, ...sent]
}

/** The target has all of the leader's log, and so "all committed entries". It gets TimeoutNow once. */
const timeoutNowIfCaughtUp = (leader: LeaderDraft): Decisions => {
  const { transfer } = leader.role
  return transfer === null || transfer.told || !hasWholeLog(leader, transfer) ? [] : [sendTimeoutNow(leader, transfer)]
}

const hasWholeLog = ({ role, log }: LeaderDraft, { to }: Transfer): boolean => role.follower(to)?.matchIndex === log.lastIndex

const sendTimeoutNow = (leader: LeaderDraft, transfer: Transfer): Decision => {
  leader.role = leader.role.withTransfer({ ...transfer, told: true })
  return timeoutNow(leader, transfer.to)
}

const timeoutNow = (leader: LeaderDraft, to: NodeId): Decision => {
  const { id, currentTerm } = leader
  return {
    _tag: 'Send',
    after: null,
    message: { _tag: 'TimeoutNow', from: id, to, seq: nextMessage(leader), term: currentTerm, leaderId: id },
  }
}

/**
 * Not in the paper: a leader that has lost its vote asks a voter to stand, in the step in which it steps down. So the
 * others need not wait for an election timeout. They do if this message is lost, or if that voter is not elected. As
 * for a leader that has ended, the paper's rule applies without `preVote`.
 */
export const nameSuccessor = (leader: LeaderDraft): Decisions => {
  const to = leader.settings.preVote && leader.role.transfer?.told !== true ? mostUpToDate(leader) : null
  return to === null ? [] : [timeoutNow(leader, to)]
}

/** Sends TimeoutNow again with each heartbeat, because the first message may be lost. */
export const resendTimeoutNow = (leader: LeaderDraft): Decisions => {
  const { transfer } = leader.role
  return transfer !== null && hasWholeLog(leader, transfer) ? [sendTimeoutNow(leader, transfer)] : []
}

/**
 * "If leadership transfer does not complete after about an election timeout, the prior leader aborts the transfer and
 * resumes accepting client requests." If the target stands later, it is a candidate like any other.
 */
export const endInTime = (leader: LeaderDraft, at: number): Decisions => {
  const { transfer } = leader.role
  return transfer === null || at - transfer.since < timeoutsOf(leader).max ? [] : abort(leader, transfer)
}

/** A target whose process has ended will not take over. So the clients need not wait for the time limit. */
export const targetEnded = (leader: LeaderDraft, peer: NodeId): Decisions => {
  const { transfer } = leader.role
  return transfer?.to === peer ? abort(leader, transfer) : []
}

const abort = (leader: LeaderDraft, { request, to }: Transfer): Decisions => {
  leader.role = leader.role.withTransfer(null)
  return [{ _tag: 'TransferTimedOut', request, to }]
}
