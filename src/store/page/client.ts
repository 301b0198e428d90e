import type { Transition } from '../../transition.js'
import type { Answer, Changes, Snapshot, Welcome } from './messages.js'

/*
 * A page's end of one connection. Guarantees:
 *
 *  1. a command is acknowledged only when the state has it;
 *  2. within one history, no later state lacks it, unless a majority confirms that the log has lost it;
 *  3. a heartbeat prolongs neither the wait for the welcome nor that for the page's own write.
 *
 *   Connecting → Loading → Following ⇄ Confirming      and from each of them to Closed
 */

export interface ClientState {
  readonly phase: Phase
  readonly history: string | null
  readonly appliedIndex: number
  /** The index of the last batch that the page has acknowledged in this history. It outlives the connection. */
  readonly acknowledgedIndex: number
}

type Phase =
  /** `resumable` names the user whose state the page has from a server. */
  | { readonly _tag: 'Connecting'; readonly resumable: { readonly user: string | null } | null }
  | { readonly _tag: 'Loading' | 'Following'; readonly welcome: Welcome }
  /** The answer has overtaken its changes. If they do not come, the next server is asked again. */
  | { readonly _tag: 'Confirming'; readonly welcome: Welcome; readonly answer: Answer }
  | { readonly _tag: 'Closed' }

export type WholeSnapshot = Snapshot & { readonly text: string }

/** A message that the step lets through is its own effect: the page takes it. */
type Message = Welcome | WholeSnapshot | Changes | Answer

export type ClientEvent = Message | { readonly _tag: 'Alive' } | { readonly _tag: 'Part' } | { readonly _tag: 'TimedOut' }

export type ClientEffect =
  | Message
  /** Replaces the timer, which ends with `TimedOut`. The first one runs from the beginning. */
  | { readonly _tag: 'ArmTimer'; readonly ms: number }
  | { readonly _tag: 'Follow' }
  | { readonly _tag: 'Leave'; readonly reason: string }

type Next = Transition<ClientState, ClientEffect>

/** A server that is silent for so many heartbeats is lost. */
const heartbeats = 3

const behind = 'The server lacks a write of this page.'

export const connecting = (
  page: Pick<ClientState, 'history' | 'appliedIndex'> & { readonly phase: string; readonly user: string | null },
  acknowledgedIndex: number,
): ClientState => ({
  phase: { _tag: 'Connecting', resumable: page.phase === 'Received' ? { user: page.user } : null },
  history: page.history,
  appliedIndex: page.appliedIndex,
  acknowledgedIndex,
})

export const stepClient = (state: ClientState, event: ClientEvent): Next => {
  const { phase } = state
  if (phase._tag === 'Closed') return [state, []]
  if (event._tag === 'TimedOut') return leave(state, phase._tag === 'Confirming' ? behind : 'The server is silent.')
  if (phase._tag === 'Connecting') {
    if (event._tag !== 'Welcome') return [state, []]
    // A server of an older release does not say whether a snapshot follows.
    const { user = null, isResumed = true } = event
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
    case 'Part':
      return [state, [timer]]
    case 'Snapshot': {
      const { history, appliedIndex } = event
      const isAnew = history !== state.history || (phase._tag === 'Loading' && welcome.isRolledBack === true)
      const acknowledgedIndex = isAnew ? 0 : state.acknowledgedIndex
      if (appliedIndex < acknowledgedIndex) return leave(state, behind)
      const next = { phase, history, appliedIndex, acknowledgedIndex }
      return phase._tag === 'Loading' ? follow(next, welcome, [timer, event]) : confirm(next, [timer, event])
    }
    case 'Changes':
      return confirm({ ...state, appliedIndex: Math.max(state.appliedIndex, event.changes.at(-1)?.place.index ?? 0) }, [timer, event])
    case 'Answer':
      return phase._tag === 'Following'
        ? confirm({ ...state, phase: { _tag: 'Confirming', welcome, answer: event } }, [timer])
        : [state, []]
  }
}

/** Hands over the answer that waits, if the state has its batch. */
const confirm = (state: ClientState, effects: ReadonlyArray<ClientEffect>): Next => {
  if (state.phase._tag !== 'Confirming') return [state, effects]
  const { welcome, answer } = state.phase
  const index = answer.result._tag === 'Reduced' ? answer.result.index : 0
  if (state.appliedIndex < index) return [state, effects]
  const acknowledgedIndex = Math.max(state.acknowledgedIndex, index)
  return [{ ...state, phase: { _tag: 'Following', welcome }, acknowledgedIndex }, [...effects, answer]]
}

const follow = (state: ClientState, welcome: Welcome, effects: ReadonlyArray<ClientEffect>): Next => [
  { ...state, phase: { _tag: 'Following', welcome } },
  [...effects, { _tag: 'Follow' }],
]

const leave = (state: ClientState, reason: string): Next => [{ ...state, phase: { _tag: 'Closed' } }, [{ _tag: 'Leave', reason }]]

const armTimer = ({ heartbeatMs }: Welcome): ClientEffect => ({ _tag: 'ArmTimer', ms: heartbeats * heartbeatMs })
