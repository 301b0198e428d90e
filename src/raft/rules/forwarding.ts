import type { Decision, Decisions } from '../decision.js'
import type { RaftEvent } from '../event.js'
import type { Propose, ProposeReply } from '../messages.js'
import type { LastPropose } from '../state/forwarded.js'
import { type LeaderDraft, leaderOf, leads, type Server, type ServerDraft } from '../state/server.js'
import { refuse } from './followers.js'
import { appendCommands } from './leaders.js'
import { heldSince, waitingSince } from './lostForwards.js'
import { nextMessage, scheduleFlush } from './shared.js'

/*
 * Proposals at a follower. In the paper "the follower redirects it to the leader" (§5.1). Here the follower may forward
 * them. The leader appends them and says where, and the follower's own state machine has the results.
 *
 * A network may deliver a message twice, but a command must be appended once. So a follower sends each message once,
 * and the leader of a term answers it once. Without an answer, it is not known if the commands were appended.
 * lostForwards.ts decides when the follower stops waiting for one.
 */

/** The clients of a follower propose. One batch is in flight at a time. */
export const forward = (
  server: ServerDraft,
  { request, commands, isResent }: Extract<RaftEvent, { readonly _tag: 'Proposed' }>,
  at: number,
): Decisions => {
  const { role, id, currentTerm, settings } = server
  if (!(isResent ?? settings.forwardProposals) || role._tag !== 'Follower' || role.leader === null) return refuse(server, request)
  if (commands.length === 0) return []
  if (role.forwarded !== undefined)
    return [{ _tag: 'Refused', request, appended: 0, refusal: { _tag: 'Overloaded', limit: 'maxProposals' } }]
  const seq = nextMessage(server)
  server.role = role.forwarding({ request, seq, count: commands.length, ...waitingSince(at, commands, settings) })
  const message = { _tag: 'Propose', from: id, to: role.leader, seq, term: currentTerm, heard: server.counters.heard, commands } as const
  return [{ _tag: 'Send', after: null, message }]
}

/**
 * A follower's proposals arrive. Only the leader of their term answers: once deposed, it has forgotten which messages
 * it answered. It answers only newer messages than the last one, because an older one may be a copy.
 */
export const receivePropose = (server: ServerDraft, rpc: Propose): Decisions => {
  if (!leads(server) || !isAnswerable(server, rpc)) return []
  server.role = server.role.withLastPropose({ from: rpc.from, heard: rpc.heard, seq: rpc.seq })
  const { firstIndex, count, refusal } = appendCommands(server, rpc.commands)
  const { id, currentTerm } = server
  const message = { _tag: 'ProposeReply', from: id, to: rpc.from, re: rpc.seq, term: currentTerm, firstIndex, count, refusal } as const
  const reply: Decision = { _tag: 'Send', after: null, message }
  return count === 0 ? [reply] : [reply, scheduleFlush]
}

export const isAnswerable = ({ role, currentTerm }: LeaderDraft, rpc: Propose): boolean => {
  const last = role.lastProposes.find(({ from }) => from === rpc.from)
  return rpc.term === currentTerm && role.follower(rpc.from) !== undefined && (last === undefined || isNewer(rpc, last))
}

/** A follower that restarts counts its messages from another number. But it has heard more of the leader. */
const isNewer = (a: Omit<LastPropose, 'from'>, b: LastPropose): boolean => a.heard > b.heard || (a.heard === b.heard && a.seq > b.seq)

/** The leader's answer arrives. One that does not fit the question is ignored. */
export const receiveProposeReply = (server: ServerDraft, { re, term, firstIndex, count, refusal }: ProposeReply, at: number): Decisions => {
  const { role, currentTerm } = server
  const forwarded = role._tag === 'Follower' ? role.forwarded : undefined
  if (role._tag !== 'Follower' || forwarded?.seq !== re || term !== currentTerm) return []
  if (refusal === null ? count > forwarded.count : count >= forwarded.count) return []
  const { request } = forwarded
  const isHeld = refusal === null && count === 0
  server.role = isHeld ? role.forwarding(heldSince(at, forwarded)) : role.forwarding()
  const returnsRest = refusal === null && count < forwarded.count
  const appended: Decisions =
    count === 0 ? [] : [{ _tag: 'Appended', request, term, firstIndex, count, ...(returnsRest && { returnsRest }) }]
  return refusal === null ? appended : [...appended, { _tag: 'Refused', request, appended: count, refusal }]
}

/**
 * Without its leader, or in a new term, the follower gets no answer. This is derived from what a step changed, so no
 * rule can forget it. A later refusal does not count: the leader may have appended the commands before.
 */
export const loseForwarded = ({ role, currentTerm }: Server, draft: ServerDraft): Decisions => {
  if (role._tag !== 'Follower' || role.forwarded === undefined) return []
  const isSameLeader = currentTerm === draft.currentTerm && role.leader === leaderOf(draft)
  return isSameLeader ? [] : [{ _tag: 'Unanswered', request: role.forwarded.request }]
}
