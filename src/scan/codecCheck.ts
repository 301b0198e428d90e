import { absurd } from '../absurd.js'
import type { BesideOf } from '../raft/beside/messages.js'
import { type Tell, tell } from '../raft/beside/protocol.js'
import type { NodeId } from '../raft/ids.js'
import { voterSets } from '../raft/state/configuration.js'
import { endOfFormerTerms, endOfPast } from '../raft/state/past.js'
import { leaderOf, leads, type Server } from '../raft/state/server.js'
import type { Transition } from '../transition.js'
import type { Code } from './code.js'
import { type CodecFit, codecFitOf, lossOf, lossOfRefusal, recheckedFitOf } from './codecFit.js'
import { noPoll, type Poll, pollAfterRecovery, type PollContext, type PollEvent, reachableVoters, stepPoll } from './poll.js'
import { dataOf, type Replica } from './replica.js'

/*
 * A server judges how its codec fits the state. That encodes the whole state and blocks the server, so three rules
 * say when it does.
 *
 * 1. It judges a state when it leads, or when an unfit leader asks. A following voter also judges a small state by
 *    itself, because that is the only warning before a rollback erases fields.
 * 2. A verdict ends with its state. A refusal also expires, because `encode` may recover. The verdict on a small state
 *    is then renewed, and the verdict on a large one only when it is needed.
 * 3. If the codec refuses the result of a command, the leader judges the former state again, because `encode` may have
 *    begun to throw. So that leader hands over, but only to a voter that keeps as many fields. As a follower it
 *    has its former verdict again, so that a leader which would erase those fields returns the lead.
 */

/** A refusal lasts for this many heartbeats. The same pause lies between two checks that no leader has asked for. */
export const heartbeatsPerCheck = 40
/** A refusal that is needed is renewed shortly before it expires, so that its condition does not flicker. */
const heartbeatsBeforeRenewal = heartbeatsPerCheck - 2
/**
 * A follower cannot announce slow work. If it blocked for long, a leader that needs its answers would step down. So the
 * check of this many bytes must take far less than an election timeout. If a zod schema adds or strips a field in every
 * small row, the check takes about a millisecond for each KiB.
 */
const maxSmallBytes = 128 * 1024

/** `value` identifies the state. A verdict is kept, because a default of a schema may be random. */
type CodecVerdict =
  | { readonly _tag: 'Unchecked' }
  /** Its age is counted only while the codec is unfit. */
  | { readonly _tag: 'Judged'; readonly value: Replica['value']; readonly fit: CodecFit; readonly heartbeats: number }
  /** The codec has refused this state, and may have recovered since. */
  | { readonly _tag: 'Expired'; readonly value: Replica['value'] }

export interface CodecCheck {
  readonly verdict: CodecVerdict
  /** What the voters have said about the state of the verdict. */
  readonly poll: Poll
  /** When rule 3 was last applied, and the verdict before that. */
  readonly doubted: { readonly at: number; readonly verdict: CodecVerdict }
}

const unchecked: CodecVerdict = { _tag: 'Unchecked' }

export const noCodecCheck: CodecCheck = { verdict: unchecked, poll: noPoll, doubted: { at: -Infinity, verdict: unchecked } }

export type CodecEvent =
  | BesideOf<'LossWanted' | 'Loss'>
  | Extract<PollEvent, { readonly _tag: 'Held' }>
  /** The leader needs the verdict on the state at the end of its log. */
  | { readonly _tag: 'VerdictNeeded'; readonly replica: Replica }
  /** The leader is about to run commands on that state. */
  | { readonly _tag: 'WriteDue'; readonly replica: Replica }
  /** The codec has refused the result of a command on this state. */
  | { readonly _tag: 'ResultRefused'; readonly replica: Replica }
  /** A follower may check by itself. `committed` is what its leader had committed at the last such event. */
  | { readonly _tag: 'CheckDue'; readonly committed: number }
  /** It comes only while the codec is unfit. */
  | { readonly _tag: 'HeartbeatDue' }

export type CodecEffect =
  /** A leader without `leaderNoop` appends a no-op, as for a read. */
  | { readonly _tag: 'OpenTerm' }
  /** The leader looks at its held commands again. */
  | { readonly _tag: 'Wake' }

export interface CodecContext extends PollContext {
  readonly code: Code
  /** The state that this server has applied, and its index. */
  readonly applied: Replica
  readonly appliedIndex: number
}

type CodecTransition = Transition<CodecCheck, Tell | CodecEffect>

export const stepCodecCheck = (check: CodecCheck, event: CodecEvent, context: CodecContext): CodecTransition => {
  const { server, applied, now, heartbeatMs } = context
  switch (event._tag) {
    case 'VerdictNeeded':
      return [withVerdict(check, event.replica, context), []]
    case 'WriteDue':
      // An `encode` that has recovered would let the write succeed, although no check has seen which fields it erases.
      return [fitOf(check, event.replica)?._tag === 'Refuses' ? judgeAgain(check, event.replica, context) : check, []]
    case 'ResultRefused':
      if (fitOf(check, event.replica)?._tag === 'Refuses' || now - check.doubted.at < heartbeatsPerCheck * heartbeatMs) return [check, []]
      return [judgeAgain({ ...check, doubted: { at: now, verdict: check.verdict } }, event.replica, context), []]
    case 'CheckDue': {
      // A follower that replays or catches up may pass states of a former shape.
      const mayCheck = followsAsVoter(server) && server.lastApplied >= event.committed && isSmall(context)
      return [mayCheck && fitOf(check, applied) === null ? withVerdict(check, applied, context) : check, []]
    }
    case 'HeartbeatDue':
      return askVoters(afterHeartbeat(check, context), context)
    case 'LossWanted': {
      if (event.term !== server.currentTerm) return [check, []]
      if (context.appliedIndex < event.index) return [check, [tell(event.from, { _tag: 'Loss', loss: null })]]
      const judged = withVerdict(check, applied, context)
      return [judged, [tell(event.from, { _tag: 'Loss', loss: lossOf(fitOf(judged, applied)!) })]]
    }
    case 'Loss':
      if (event.term !== server.currentTerm) return [check, []]
      return [polled(check, { _tag: 'Answered', from: event.from, loss: event.loss }, context), [{ _tag: 'Wake' }]]
    case 'Held':
      return [polled(check, event, context), []]
    default:
      return absurd(event)
  }
}

/** The verdict on this state, if there is one. */
export const fitOf = ({ verdict }: CodecCheck, { value }: Replica): CodecFit | null =>
  verdict._tag === 'Judged' && verdict.value === value ? verdict.fit : null

export type Unfit = Exclude<CodecFit, { readonly _tag: 'Keeps' | 'Unreadable' }>

/** The verdict, if it is a reason to hand over. A server that cannot even decode the state has another condition. */
export const unfitOf = ({ verdict }: CodecCheck): Unfit | null =>
  verdict._tag !== 'Judged' || verdict.fit._tag === 'Keeps' || verdict.fit._tag === 'Unreadable' ? null : verdict.fit

const withVerdict = (check: CodecCheck, replica: Replica, context: CodecContext): CodecCheck => {
  const { verdict } = check
  if (verdict._tag === 'Unchecked' || verdict.value !== replica.value) return judge(check, replica, context)
  const isDue = verdict._tag === 'Expired' || (verdict.fit._tag === 'Refuses' && verdict.heartbeats >= heartbeatsBeforeRenewal)
  return isDue ? judgeAgain(check, replica, context) : check
}

const judge = (check: CodecCheck, replica: Replica, { code }: CodecContext): CodecCheck => ({
  verdict: { _tag: 'Judged', value: replica.value, fit: codecFitOf(code, replica), heartbeats: 0 },
  poll: noPoll,
  doubted: { ...check.doubted, verdict: unchecked },
})

const judgeAgain = (check: CodecCheck, replica: Replica, { code, server }: CodecContext): CodecCheck => {
  const fit = recheckedFitOf(code, replica)
  const poll = nextPoll(check.poll, lastLossOf(check, replica), lossOf(fit), server)
  return { ...check, verdict: { _tag: 'Judged', value: replica.value, fit, heartbeats: 0 }, poll }
}

/** The poll goes on if the verdict is the same, because the time for which it holds commands must come to an end. */
const nextPoll = (poll: Poll, formerLoss: number | null, loss: number, server: Server): Poll => {
  if (formerLoss === loss) return poll
  if (formerLoss === lossOfRefusal) return pollAfterRecovery(poll, server)
  return loss === lossOfRefusal && formerLoss !== null ? { ...noPoll, formerLoss } : noPoll
}

const lastLossOf = ({ verdict }: CodecCheck, { value }: Replica): number | null => {
  if (verdict._tag === 'Unchecked' || verdict.value !== value) return null
  return verdict._tag === 'Expired' ? lossOfRefusal : lossOf(verdict.fit)
}

/** Rule 2. */
const afterHeartbeat = (check: CodecCheck, context: CodecContext): CodecCheck => {
  const { server, applied } = context
  if (check.verdict._tag !== 'Judged') return check
  if (!leads(server) && check.poll.formerLoss !== undefined) return { ...check, verdict: check.doubted.verdict, poll: noPoll }
  const { value, fit, heartbeats } = check.verdict
  const aged = { ...check, verdict: { ...check.verdict, heartbeats: heartbeats + 1 } }
  const isOld = heartbeats + 1 >= heartbeatsPerCheck
  // The verdict of a leader is on the end of its log, which it may not have applied yet.
  if (leads(server) && !isAtRest(context)) return aged
  if (value !== applied.value) {
    if (leads(server)) return judge(check, applied, context)
    if (!isSmall(context)) return { ...check, verdict: unchecked }
    return isOld ? judge(check, applied, context) : aged
  }
  if (fit._tag !== 'Refuses' || !isOld) return aged
  if (isSmall(context)) return judgeAgain(check, applied, context)
  // The voters are not asked meanwhile, so their last answers would later look like a long silence.
  return { ...check, verdict: { _tag: 'Expired', value }, poll: { ...check.poll, answers: noPoll.answers } }
}

const askVoters = (check: CodecCheck, context: CodecContext): CodecTransition => {
  const { server } = context
  const { settings, commitIndex, log, currentTerm } = server
  if (unfitOf(check) === null) return [check, []]
  const voters = reachableVoters(context)
  // Voters judge the state that they have applied, so the entries of former terms must commit first.
  if (voters.length > 0 && !settings.leaderNoop && commitIndex < log.firstIndexOf(currentTerm) - 1)
    return [check, log.lastTerm < currentTerm ? [{ _tag: 'OpenTerm' }] : []]
  const ask = (to: NodeId): Tell => tell(to, { _tag: 'LossWanted', index: endOfFormerTerms(server) })
  return [polled(check, { _tag: 'Asked' }, context), voters.map(ask)]
}

const polled = (check: CodecCheck, event: PollEvent, context: PollContext): CodecCheck =>
  unfitOf(check) === null ? check : { ...check, poll: stepPoll(check.poll, event, context) }

const isSmall = ({ code, applied }: CodecContext): boolean => applied.stored !== undefined && dataOf(code, applied).length <= maxSmallBytes

const isAtRest = ({ server, appliedIndex }: CodecContext): boolean =>
  server.commitIndex === server.log.lastIndex && appliedIndex >= endOfPast(server)

/** A learner never writes the state, so it may have a narrower codec on purpose. */
const followsAsVoter = (server: Server): boolean =>
  !leads(server) && leaderOf(server) !== null && voterSets(server.log.configuration).flat().includes(server.id)
