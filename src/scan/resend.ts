import { absurd } from '../absurd.js'
import { areSameBytes } from '../platform.js'
import { annotationIn, contentIn, hasCommand, hasKey, kindIn, lacksOutcome } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import type { EffectOf } from '../raft/effect.js'
import { after, type LogIndex, type MessageSeq, type NodeId, type Term } from '../raft/ids.js'
import { timeoutsOf } from '../raft/lag.js'
import type { Propose, ProposeReply } from '../raft/messages.js'
import { leaderOf, type Server } from '../raft/state/server.js'
import type { Transition } from '../transition.js'
import { readAnnotation } from './annotation.js'
import { asResent, isResent, type Proposed } from './batch.js'

/*
 * No server knows that a command is slow until it has blocked a leader, and the others have elected another one. So
 * its proposer's server sends it once more, marked, and the next leader announces an election grace before it reduces.
 * That happens only if the command is certainly in no log, and never after a crash, which the command may have caused.
 */

/** A batch that was sent to a leader. Its entries, if there are any, follow the index `since`. */
interface Sent {
  readonly batch: Proposed
  readonly leader: NodeId
  readonly term: Term
  readonly seq: MessageSeq
  readonly heard: MessageSeq
  readonly since: LogIndex
}

export type Resend =
  | { readonly _tag: 'Idle' }
  /** Raft waits for the leader's answer. */
  | { readonly _tag: 'Forwarded'; readonly sent: Sent }
  /** Raft does not wait for it, but it may still come. */
  | { readonly _tag: 'Awaited'; readonly sent: Sent; readonly until: number }
  /** The batch is in no log, and waits for a leader. */
  | { readonly _tag: 'Returned'; readonly batch: Proposed; readonly until: number }

export type ClientAnswer = EffectOf<'Appended' | 'Refused' | 'Unanswered'>

export type ResendEvent =
  | ClientAnswer
  | ProposeReply
  /** Raft has got the batch at a follower. */
  | { readonly _tag: 'Forwarded'; readonly batch: Proposed }
  /** This server has led, and was deposed while its reducer blocked. */
  | { readonly _tag: 'Returned'; readonly batch: Proposed }
  | { readonly _tag: 'Ended'; readonly peer: NodeId }
  | { readonly _tag: 'Woken' }

/** An answer for the clients, or a batch to propose again. */
export type ResendEffect = ClientAnswer | Proposed

export interface ResendContext {
  readonly server: Server
  readonly now: number
  /** True during an election grace. */
  readonly isPatient: () => boolean
}

type Step = Transition<Resend, ResendEffect>

export const noResend: Resend = { _tag: 'Idle' }

export const stepResend = (state: Resend, event: ResendEvent, context: ResendContext): Step => {
  const { server } = context
  switch (event._tag) {
    case 'Forwarded': {
      const { role } = server
      if (role._tag !== 'Follower' || role.leader === null || role.forwarded?.request !== event.batch.request) return [state, []]
      return [{ _tag: 'Forwarded', sent: sentBy(server, role.leader, role.forwarded.seq, event.batch) }, []]
    }
    case 'Appended':
      return state._tag === 'Forwarded' ? takeAppended(state.sent, event, context) : [state, [event]]
    case 'Refused':
      return [state._tag === 'Forwarded' ? noResend : state, [event]]
    case 'Unanswered':
      return state._tag === 'Forwarded' ? [awaited(state.sent, context), []] : [state, [event]]
    case 'ProposeReply':
      return state._tag === 'Awaited' && isReplyTo(state.sent, event) ? takeReply(state.sent, event, context) : [state, []]
    case 'Ended':
      if (!('sent' in state) || state.sent.leader !== event.peer) return [state, []]
      return state._tag === 'Awaited' ? giveUp(state.sent) : [noResend, []]
    case 'Returned':
      return send(returned(event.batch, context), context)
    case 'Woken':
      if (state._tag === 'Returned') return send(state, context)
      return state._tag === 'Awaited' ? decide(state, context) : [state, []]
    default:
      return absurd(event)
  }
}

const sentBy = ({ currentTerm: term, counters, log, commitIndex }: Server, leader: NodeId, seq: MessageSeq, batch: Proposed): Sent => {
  const since = log.lastTerm === term ? log.lastIndex : commitIndex
  return { batch, leader, term, seq, heard: counters.heard, since }
}

/** An election with a split vote, and the first commit after it, take no longer than this. */
const afterElection = ({ server, now }: ResendContext): number => now + 4 * timeoutsOf(server).max

/** A leader that holds the batch says so with each heartbeat. */
const awaited = (sent: Sent, context: ResendContext): Resend => {
  const { server, now } = context
  const isLed = server.currentTerm === sent.term && leaderOf(server) === sent.leader && !isResent(sent.batch)
  return { _tag: 'Awaited', sent, until: isLed ? now + timeoutsOf(server).max : afterElection(context) }
}

type Returned = Extract<Resend, { readonly _tag: 'Returned' }>

const returned = (batch: Proposed, context: ResendContext): Returned => {
  const commands = batch.commands.map((command, i) => (i === 0 ? asResent(command) : command))
  return { _tag: 'Returned', batch: { ...batch, commands, isResent: true }, until: afterElection(context) }
}

const giveUp = ({ batch }: Sent): Step => [noResend, [{ _tag: 'Unanswered', request: batch.request }]]

const isReplyTo = ({ leader, term, seq, batch }: Sent, reply: ProposeReply): boolean =>
  reply.from === leader && reply.term === term && reply.re === seq && reply.count <= batch.commands.length

const takeReply = (sent: Sent, { term, firstIndex, count, refusal }: ProposeReply, context: ResendContext): Step => {
  const { request } = sent.batch
  const appended: EffectOf<'Appended'> = { _tag: 'Appended', request, term, firstIndex, count }
  if (refusal === null) return count === 0 ? [awaited(sent, context), []] : takeAppended(sent, { ...appended, returnsRest: true }, context)
  const refused: ClientAnswer = { _tag: 'Refused', request, appended: count, refusal }
  return [noResend, count === 0 ? [refused] : [appended, refused]]
}

/** The rest of a resent batch needs the mark too, because the slow command may be among it. */
const takeAppended = ({ batch }: Sent, appended: EffectOf<'Appended'>, context: ResendContext): Step => {
  const commands = isResent(batch) && appended.returnsRest === true ? batch.commands.slice(appended.count) : []
  return commands.length === 0 ? [noResend, [appended]] : [returned({ ...batch, commands }, context), [{ ...appended, returnsRest: false }]]
}

/** Once an entry of a later term is committed, this log has all entries of the former term that will ever count. */
const decide = (state: Extract<Resend, { readonly _tag: 'Awaited' }>, context: ResendContext): Step => {
  const { sent, until } = state
  const { log, commitIndex } = context.server
  if (log.termAt(commitIndex)! > sent.term)
    return isResent(sent.batch) || mayBeIn(log, sent) ? giveUp(sent) : send(returned(sent.batch, context), context)
  if (context.isPatient()) return [awaited(sent, context), []]
  return context.now < until ? [state, []] : giveUp(sent)
}

const mayBeIn = (log: Server['log'], sent: Sent): boolean => {
  if (sent.since < log.base.index) return true
  return log.from(after(sent.since)).some(({ term, command }) => term === sent.term && mayBegin(sent, command))
}

/** An entry without an annotation of its own does not say which message has brought it, so any equal one counts. */
const mayBegin = ({ batch, seq }: Sent, entry: Uint8Array): boolean => {
  if (!mayStandFor(entry, batch.commands[0]!)) return false
  return lacksOutcome(entry) || hasKey(entry) || annotationIn(entry).length === 0 || readAnnotation(annotationIn(entry)).re === seq
}

/** The entry for a repeat lacks its command. If it were overlooked, the commands behind it would be sent twice. */
const mayStandFor = (entry: Uint8Array, command: Uint8Array): boolean =>
  kindIn(entry) === Kind.Keys ? hasKey(command) : (hasCommand(entry) || hasKey(entry)) && areSameBytes(contentIn(entry), contentIn(command))

const send = (state: Returned, { server, now }: ResendContext): Step =>
  leaderOf(server) === null && now < state.until ? [state, []] : [noResend, [state.batch]]

/**
 * A copy of the message with a resent batch, while that has no answer. A server that has blocked may have lost its
 * connections without knowing it yet. A leader takes only one of the copies.
 */
export const copyOfResent = (state: Resend, server: Server): Propose | null => {
  if (!('sent' in state) || !isResent(state.sent.batch)) return null
  const { batch, leader, term, seq, heard } = state.sent
  return { _tag: 'Propose', from: server.id, to: leader, term, seq, heard, commands: firstMessageOf(batch, server).commands }
}

/** The batch of a former leader may be longer than a message. */
export const firstMessageOf = (batch: Proposed, { settings }: Server): Proposed => {
  let bytes = 0
  const fits = ({ length }: Uint8Array, i: number): boolean => (bytes += length) <= settings.maxBytesPerMessage || i === 0
  return { ...batch, commands: batch.commands.slice(0, settings.maxEntriesPerMessage).filter(fits) }
}
