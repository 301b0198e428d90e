import type { Decisions } from '../decision.js'
import type { MessageSeq, NodeId } from '../ids.js'
import { timeoutsOf } from '../lag.js'
import type { AppendEntries, Message, ReadIndexReply } from '../messages.js'
import type { Settings } from '../settings.js'
import type { Forwarded } from '../state/forwarded.js'
import type { Follower } from '../state/role.js'
import type { ServerDraft } from '../state/server.js'
import { transferMs } from '../thinLink.js'
import { sendQuestion } from './followerReads.js'
import { nextMessage } from './shared.js'

/*
 * Not in the paper. When a follower gives up a forwarded batch, although its leader is alive. All its other proposals
 * wait behind that batch. Giving up is always safe, because it says only that the outcome is unknown.
 *
 * The follower gives up after an election timeout. With `tolerateSlowness`, it adds the time that a thin link needs,
 * which can be a minute. So it also checks whether the answer is late or lost. It sends a `ReadIndex`, which leaders of
 * all releases answer. A link keeps the order of its messages, so that reply cannot overtake the answer to the batch.
 *
 * It takes two checks with a pause between them, because the leader of a scan may hold a batch. That leader says so
 * only with its next heartbeat, which may follow the first reply, but precedes the second.
 */

interface Check {
  /** When the pause before its question began, or when that question was last sent. */
  readonly since: number
  readonly isSecond: boolean
  /** The number of its question, after the pause. The reply to a later question serves as well. */
  readonly seq?: MessageSeq
}

/** Only a follower with `tolerateSlowness` has a check. */
interface Awaited extends Forwarded {
  readonly check?: Check
}

/** The wait for the answer to commands that leave now. */
export const waitingSince = (at: number, commands: ReadonlyArray<Uint8Array>, settings: Settings): Pick<Awaited, 'sentAt' | 'check'> => {
  if (settings.tolerateSlowness !== true) return { sentAt: at }
  const uploadMs = transferMs(commands.reduce((bytes, { length }) => bytes + length, 0))
  return { sentAt: at + uploadMs, check: { since: at, isSecond: false } }
}

/** The leader has said that it holds the batch, so the wait begins again. */
export const heldSince = (at: number, forwarded: Awaited): Awaited => ({
  ...forwarded,
  sentAt: at,
  ...(forwarded.check !== undefined && { check: { since: at, isSecond: false } }),
})

/** True if the follower waits for an answer. It looks at the time when the leader's next message arrives. */
export const isForwarding = ({ role }: ServerDraft): boolean => role._tag === 'Follower' && role.forwarded !== undefined

/** The effect of any message on the wait. */
export const watchForwarded = (server: ServerDraft, message: Message, at: number): Decisions => {
  const { role, settings, currentTerm } = server
  if (role._tag !== 'Follower' || role.forwarded === undefined) return []
  if (message._tag === 'ReadIndexReply' && message.term === currentTerm) return endCheck(server, role, role.forwarded, message, at)
  if (message._tag !== 'AppendEntries') return []
  const forwarded = behindEntries(role.forwarded, message, settings, at)
  if (at - forwarded.sentAt > timeoutsOf(server).max) return giveUp(server, role, forwarded)
  if (forwarded !== role.forwarded) server.role = role.forwarding(forwarded)
  return askForCheck(server, role, forwarded, at)
}

const giveUp = (server: ServerDraft, role: Follower, { request }: Forwarded): Decisions => {
  server.role = role.forwarding()
  return [{ _tag: 'Unanswered', request }]
}

/**
 * The question may be lost too, so it is repeated. None is sent while readers wait: at the leader it could replace
 * their question, whose reply serves the check anyway.
 */
const askForCheck = (server: ServerDraft, role: Follower, forwarded: Awaited, at: number): Decisions => {
  const { check } = forwarded
  if (check === undefined || role.leader === null || at - check.since <= server.settings.electionTimeoutMs.min) return []
  const seq = check.seq ?? nextMessage(server)
  const asked: Awaited = { ...forwarded, check: { ...check, since: at, seq } }
  server.role = role.forwarding(asked)
  return role.question === undefined ? [sendQuestion(server, role.leader, seq)] : []
}

/** A reply from before a restart may have a higher number than every question. */
const endCheck = (server: ServerDraft, role: Follower, forwarded: Awaited, { re }: ReadIndexReply, at: number): Decisions => {
  const { check } = forwarded
  if (check?.seq === undefined || re < check.seq || re > server.counters.messages) return []
  if (check.isSecond) return giveUp(server, role, forwarded)
  const checked: Awaited = { ...forwarded, check: { since: at, isSecond: true } }
  server.role = role.forwarding(checked)
  return []
}

/**
 * The answer may be queued behind entries, so their time on the link does not count. One window of them can be ahead.
 */
const behindEntries = (forwarded: Forwarded, { entries }: AppendEntries, settings: Settings, at: number): Forwarded => {
  const { sentAt, bytesAhead = 0 } = forwarded
  if (settings.tolerateSlowness !== true || entries.length === 0 || at <= sentAt || bytesAhead >= settings.maxInflightBytes)
    return forwarded
  const bytes = entries.reduce((sum, { command }) => sum + command.length, 0)
  return { ...forwarded, sentAt: Math.min(at, sentAt + transferMs(bytes)), bytesAhead: bytesAhead + bytes }
}

/** The connection to `peer` has broken. A message that was on it needs no more time for a thin link. */
export const forwardedMayBeLost = (server: ServerDraft, peer: NodeId, at: number): Decisions => {
  const { role, settings } = server
  if (settings.tolerateSlowness !== true || role._tag !== 'Follower' || role.leader !== peer || role.forwarded === undefined) return []
  server.role = role.forwarding({ ...role.forwarded, sentAt: Math.min(at, role.forwarded.sentAt), bytesAhead: settings.maxInflightBytes })
  return []
}
