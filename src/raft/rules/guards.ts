import { isNamed, voterSets } from '../state/configuration.js'
import type { Decision, Decisions } from '../decision.js'
import type { Disbelief } from '../error.js'
import { type Incarnation, maxClockTerm, maxTermLead, term } from '../ids.js'
import type { Message } from '../messages.js'
import { isQuorum } from '../quorum.js'
import { isCopy, lastRunOf, type Run } from '../state/runs.js'
import { leaderOf, leads, type ServerDraft } from '../state/server.js'
import { isOfOlderRelease } from '../state/version.js'
import { observeTerm } from './allServers.js'
import { answers, hearsLeader } from './checkQuorum.js'
import { answerPreVote } from './preVote.js'
import { answerVote } from './requestVote.js'

/**
 * A guard looks at a message before the term rule. It returns effects if the rules must not handle the message,
 * otherwise null. `incarnation` names the sender's data directory, and `run` its run; `at` is the time of the step.
 */
type Guard = (server: ServerDraft, message: Message, incarnation: Incarnation | null, run: Run | null, at: number) => Decisions | null

/** A server of an older release takes no part. It would acknowledge entries that it misreads. */
const olderRelease: Guard = (_server, message, _incarnation, run) => (isOfOlderRelease(run) ? [ignored(message, 'OlderRelease')] : null)

/**
 * The server does not enter an absurd term: no real cluster gets so far while a server is away. See `followTermLead`.
 */
const absurdTerm: Guard = (server, message) =>
  message.term > maxCredibleTerm(server) ? [...followTermLead(server, message), ignored(message, 'AbsurdTerm')] : null

/** A restore may have taken its term from any clock, and the servers that join it begin in term 0. */
const maxCredibleTerm = ({ currentTerm, settings }: ServerDraft): number =>
  (settings.drawsTerms === true ? Math.max(currentTerm, maxClockTerm) : currentTerm) + maxTermLead

/**
 * A vote and an acknowledgement count only if the configuration names the server that they come from: the name and the
 * data directory must be the same (§6). The same holds for proposals that a follower forwards: no other server gets the
 * entries, so its clients would wait for ever. Any other request counts from any server: its sender may be the only one
 * with the entry that names it (thesis §4.1).
 */
const otherIncarnation: Guard = ({ log }, message, incarnation) =>
  !('re' in message || message._tag === 'Propose') || isNamed(log.configuration, message.from, incarnation)
    ? null
    : [ignored(message, 'OtherIncarnation')]

/**
 * A server that runs from a copy of a data directory lacks the votes and entries that were written since. So all its
 * messages are ignored: its answers, and its requests too, because it could count its vote twice and lead. A message of
 * a lower run may also be late, from before a restart, so it is reported only if that run still takes part.
 */
const copiedDirectory: Guard = (server, message, incarnation, run) => {
  if (run === null) return null
  const last = lastRunOf(server.lastRuns, message.from, incarnation)
  if (last === null || last === run || !isCopy(run, last)) return null
  return run.number < last.number && !takesPart(server, message) ? [] : [ignored(message, 'CopiedDirectory')]
}

/** True if the sender answers this leader's newest request, or leads while this server has given up its leader. */
const takesPart = ({ role }: ServerDraft, message: Message): boolean =>
  role._tag === 'Leader'
    ? 're' in message && role.follower(message.from)?.inflight.at(-1)?.seq === message.re
    : role._tag !== 'Follower' && isOfLeader(message)

/** A leader of another history is ignored for the rest of its term. */
const otherHistory: Guard = ({ refused, currentTerm }, message) =>
  refused?.leader === message.from && refused.term === currentTerm && message.term === currentTerm && isOfLeader(message)
    ? [ignored(message, 'ReplacesCommitted')]
    : null

/**
 * Leader stickiness, thesis §4.2.3: "if a server receives a RequestVote request within the minimum election timeout of
 * hearing from a current leader, it does not update its term or grant its vote." The rule does not apply if the leader
 * itself asked the candidate to stand (§3.10), or is the candidate: then it has stepped down. The question before an
 * election is refused in the same way (§9.6).
 */
const sticksToLeader: Guard = (server, message, _incarnation, _run, at) => {
  const { _tag } = message
  if ((_tag !== 'RequestVote' && _tag !== 'PreVote') || message.term <= server.currentTerm || !hearsLeader(server, at)) return null
  if (message.from === leaderOf(server)) return null
  if (_tag === 'PreVote') return [answerPreVote(server, message, false)]
  return server.settings.checkQuorum && !message.transfer ? [answerVote(server, message, false)] : null
}

/**
 * The list of guards, one a line: the first that returns effects decides. Null: the rules handle the message. It is not
 * an array with a loop, because V8 could not inline the guards then, and a heartbeat's step would be 15 % slower.
 */
export const guard: Guard = (server, message, incarnation, run, at) =>
  olderRelease(server, message, incarnation, run, at) ??
  copiedDirectory(server, message, incarnation, run, at) ??
  absurdTerm(server, message, incarnation, run, at) ??
  otherIncarnation(server, message, incarnation, run, at) ??
  otherHistory(server, message, incarnation, run, at) ??
  sticksToLeader(server, message, incarnation, run, at)

const ignored = ({ from }: Message, why: Disbelief): Decision => ({ _tag: 'Ignored', from, why })

const isOfLeader = ({ _tag }: Message): boolean => _tag === 'AppendEntries' || _tag === 'InstallSnapshot'

/**
 * An absurd term raises the server's own term to the highest credible one. A stranger may have pushed another
 * server's term that high, step by step, and the two servers must meet again. A server without a leader follows. A
 * leader follows only a server that answers its own request, because it cannot serve that server in any other way.
 */
const followTermLead = (server: ServerDraft, message: Message): Decisions =>
  hasLeader(server) && !isAsked(server, message) ? [] : observeTerm(server, term(maxCredibleTerm(server)))

/** True if the message answers a request that this leader has in flight. */
const isAsked = ({ role }: ServerDraft, message: Message): boolean => {
  if (role._tag !== 'Leader' || !('re' in message)) return false
  const { from, re } = message
  return role.sending(from)?.isSentAs(re) === true || role.follower(from)?.inflight.some(({ seq }) => seq === re) === true
}

/** True if a leader is known. This server is the leader while a quorum answers it. */
const hasLeader = (server: ServerDraft): boolean => {
  if (leads(server)) return isQuorum(voterSets(server.log.configuration), (voter) => answers(server, voter))
  return server.role._tag === 'Follower' && server.role.leader !== null
}
