import type { Transition } from '../../../transition.js'
import type { OutboxBatch, BatchId } from '../dispatch/outbox.js'
import type { StoreEntry } from '../log/entry.js'
import type { AnswerMessage, BatchName, Changes, Read, Snapshot, Welcome } from './messages.js'

/*
 * The client side of the protocol between a page (a browser tab, or another process) and its servers. Guarantees:
 *
 *  1. a command is acknowledged only when the state has it;
 *  2. within one history, no later state lacks it, unless a majority confirms that the log has lost it;
 *  3. a heartbeat prolongs neither the wait for the welcome nor that for the page's own write;
 *  4. each try of a batch that a log may have says so, and so does its answer;
 *  5. a state that may have a batch is taken to have it, so that no command is shown twice.
 *
 *   Closed → Connecting → Loading → Following ⇄ Confirming      and from each of them to Closed
 */

export interface ClientState {
  readonly phase: Phase
  readonly history: string | null
  readonly appliedIndex: number
  /** The index of the last batch that the page has acknowledged in this history. */
  readonly acknowledgedIndex: number
  /** The batch that the outbox asks for, or asked for last. Null: it asks for a session. */
  readonly requested: BatchId | null
  /** False if the history has changed since that request. Its session is then no longer the page's own. */
  readonly isOwn: boolean
  /** How often a server may have got that request. */
  readonly tries: number
  /** The last batch that a log may have. */
  readonly sent: BatchId | null
  /** The session that the present server was told last. Its snapshots and changes speak of that one. */
  readonly session: number | null
}

type Phase =
  /** `resumable` names the user whose state the page has from a server. */
  | { readonly _tag: 'Connecting'; readonly resumable: { readonly user: string | null } | null }
  | { readonly _tag: 'Loading' | 'Following'; readonly welcome: Welcome }
  /** The answer has overtaken its changes. If they do not come, the next server is asked again. */
  | { readonly _tag: 'Confirming'; readonly welcome: Welcome; readonly answer: AnswerMessage }
  | { readonly _tag: 'Closed' }

export type WholeSnapshot = Snapshot & { readonly text: string }

/** What the page has when it connects. */
interface PageProgress extends Pick<ClientState, 'history' | 'appliedIndex'> {
  readonly phase: string
  readonly user: string | null
}

export type IncomingMessage =
  Welcome | WholeSnapshot | Changes | AnswerMessage | Read | { readonly _tag: 'Alive' } | { readonly _tag: 'Part' }

export type ClientEvent =
  | IncomingMessage
  | { readonly _tag: 'TimedOut' }
  | { readonly _tag: 'Connecting'; readonly page: PageProgress }
  /** The socket is open. */
  | { readonly _tag: 'Opened'; readonly token: string | null }
  /** The outbox asks for a batch to be reduced, or without one for a session. */
  | { readonly _tag: 'Requested'; readonly batch: Omit<OutboxBatch<unknown>, 'commands'> | undefined }
  /** The request may go over this connection: the page follows its server, and has stored the serials. */
  | { readonly _tag: 'Sendable'; readonly entry: StoreEntry }

/** The credentials for the page's `Hello`. */
export interface Greet {
  readonly _tag: 'Greet'
  readonly token: string | null
  readonly session: number | null
  readonly proof: string | null
}

export interface ArmTimer {
  readonly _tag: 'ArmTimer'
  readonly ms: number
  /** The shorter time that applies if the tab wakes up meanwhile, because its socket is then probably dead. */
  readonly wokenMs?: number
}

export type ClientEffect =
  | Greet
  | { readonly _tag: 'Propose'; readonly proof: string | null; readonly isRetry: boolean; readonly entry: StoreEntry }
  /** A message that the step lets through is its own effect: the page takes it. */
  | Welcome
  | ((WholeSnapshot | Changes) & Pick<ClientState, 'session'>)
  | AnswerMessage
  | Read
  /** Replaces the timer, which ends with `TimedOut`. The first one runs from the beginning. */
  | ArmTimer
  | { readonly _tag: 'Follow' }
  | { readonly _tag: 'Leave'; readonly reason: string }

type Next = Transition<ClientState, ClientEffect>

/** A server that is silent for this many heartbeats is lost. */
const maxMissedHeartbeats = 3

const behind = 'The server lacks a write of this page.'

export const initialClientState: ClientState = {
  phase: { _tag: 'Closed' },
  history: null,
  appliedIndex: 0,
  acknowledgedIndex: 0,
  requested: null,
  isOwn: true,
  tries: 0,
  sent: null,
  session: null,
}

export const stepClient = (state: ClientState, event: ClientEvent): Next => {
  const { requested, tries } = state
  switch (event._tag) {
    case 'Connecting': {
      const { phase, user, history, appliedIndex } = event.page
      return [{ ...state, phase: { _tag: 'Connecting', resumable: phase === 'Received' ? { user } : null }, history, appliedIndex }, []]
    }
    case 'Opened': {
      const { session = null, proof = null } = (state.isOwn ? requested : null) ?? {}
      return [{ ...state, session }, [{ _tag: 'Greet', token: event.token, session, proof }]]
    }
    case 'Requested': {
      const { id = null, isRestored = false } = event.batch ?? {}
      // A closed page may have sent its batch.
      return [{ ...state, requested: id, isOwn: true, ...(isRestored ? { tries: 1, sent: id } : { tries: 0 }) }, []]
    }
    case 'Sendable': {
      const { session = null, proof = null } = requested ?? {}
      return [
        { ...state, tries: tries + 1, sent: requested, session },
        [{ _tag: 'Propose', proof, isRetry: tries > 0, entry: event.entry }],
      ]
    }
    default:
      return receive(state, event)
  }
}

const receive = (state: ClientState, event: IncomingMessage | { readonly _tag: 'TimedOut' }): Next => {
  const { phase } = state
  if (phase._tag === 'Closed') return [state, []]
  if (event._tag === 'TimedOut') return leave(state, phase._tag === 'Confirming' ? behind : 'The server is silent.')
  if (phase._tag === 'Connecting') {
    if (event._tag !== 'Welcome') return [state, []]
    const { user, isResumed } = event
    const effects = [armTimer(event), event]
    return isResumed && phase.resumable?.user === user
      ? follow(state, event, effects)
      : [{ ...state, phase: { _tag: 'Loading', welcome: event } }, effects]
  }
  const { welcome } = phase
  const timer = armTimer(welcome)
  switch (event._tag) {
    case 'Welcome':
    case 'Alive':
      return [state, phase._tag === 'Confirming' ? [] : [timer]]
    case 'Read':
      return [state, [event]]
    case 'Part':
      return [state, [timer]]
    case 'Snapshot': {
      const { history, appliedIndex } = event
      const isAnew = history !== state.history || (phase._tag === 'Loading' && welcome.isRolledBack)
      const acknowledgedIndex = isAnew ? 0 : state.acknowledgedIndex
      if (appliedIndex < acknowledgedIndex) return leave(state, behind)
      // In another history, another page may have a session of that name.
      const isOtherHistory = history !== (state.history ?? history)
      const session = isOtherHistory ? null : state.session
      const reduced = isOtherHistory || !event.hasSession ? assumedBatch(event, state.sent) : event.reduced
      const next = { ...state, history, appliedIndex, acknowledgedIndex, session, isOwn: state.isOwn && !isOtherHistory }
      const effects = [timer, { ...event, reduced, session }]
      return phase._tag === 'Loading' ? follow(next, welcome, effects) : confirm(next, effects)
    }
    case 'Changes': {
      const appliedIndex = Math.max(state.appliedIndex, event.changes.at(-1)?.place.index ?? 0)
      return confirm({ ...state, appliedIndex }, [timer, { ...event, session: state.session }])
    }
    case 'Answer':
      return phase._tag === 'Following'
        ? confirm({ ...state, phase: { _tag: 'Confirming', welcome, answer: event } }, [timer])
        : [state, []]
  }
}

/** A state that has lost the page's session may have the last batch that was sent. */
const assumedBatch = ({ appliedIndex }: Snapshot, sent: BatchId | null): BatchName | null =>
  sent !== null && appliedIndex > Math.max(sent.session, sent.after) ? { session: sent.session, serial: sent.first } : null

/** Read-your-writes: releases the waiting answer once the page's state includes its batch. */
const confirm = (state: ClientState, effects: ReadonlyArray<ClientEffect>): Next => {
  if (state.phase._tag !== 'Confirming') return [state, effects]
  const { welcome, answer } = state.phase
  const index = answer.result._tag === 'Reduced' ? answer.result.index : 0
  if (state.appliedIndex < index) return [state, effects]
  const acknowledgedIndex = Math.max(state.acknowledgedIndex, index)
  const isUnsure = answer.isUnsure || state.tries > 1
  return [{ ...state, phase: { _tag: 'Following', welcome }, acknowledgedIndex }, [...effects, { ...answer, isUnsure }]]
}

const follow = (state: ClientState, welcome: Welcome, effects: ReadonlyArray<ClientEffect>): Next => [
  { ...state, phase: { _tag: 'Following', welcome } },
  [...effects, { _tag: 'Follow' }],
]

const leave = (state: ClientState, reason: string): Next => [{ ...state, phase: { _tag: 'Closed' } }, [{ _tag: 'Leave', reason }]]

const armTimer = ({ heartbeatMs }: Welcome): ClientEffect => ({
  _tag: 'ArmTimer',
  ms: maxMissedHeartbeats * heartbeatMs,
  wokenMs: heartbeatMs,
})
