import type { Transition } from '../../../transition.js'
import {
  type AnswerMessage,
  type Ask,
  closeCodes,
  type Hello,
  type PageMessage,
  type Propose,
  type Read,
  type Ready,
  type ServerMessage,
} from './messages.js'

/*
 * The server side of the protocol with one page. `U` is the page's user, or null if it has none. The page hears nothing
 * before its token is granted and the server has all that the page has. It has one proposal in flight at most.
 *
 *   Opened → Authenticating → CatchingUp → Serving ⇄ Proposing      and from each of them to Closed
 */

export interface ServerState<U> {
  readonly phase: Phase<U>
  /** True if a byte of the page has arrived since the last heartbeat. */
  readonly isHeard: boolean
}

type Phase<U> =
  | { readonly _tag: 'Opened' }
  | { readonly _tag: 'Authenticating'; readonly hello: Hello }
  | { readonly _tag: 'CatchingUp'; readonly hello: Hello; readonly user: U }
  | { readonly _tag: 'Serving' | 'Proposing'; readonly user: U }
  | { readonly _tag: 'Closed' }

/** Pages of 0.6.0 and later know this format. An older page is told to load again, and keeps its offline commands. */
const oldestPageFormat = 6

/** Why a server closes a connection, with the code and the sentence that the page gets. */
const closeReasons = {
  badMessage: [closeCodes.badMessage, 'The server cannot read what this page sent: load the page again.'],
  badBatch: [closeCodes.badMessage, 'The batch is too long.'],
  tokenRefused: [closeCodes.tokenRefused, 'The server refused the token.'],
  tokenEnded: [closeCodes.tokenEnded, 'The token has ended.'],
  rightsChanged: [closeCodes.tokenEnded, 'The rights of the user have changed.'],
  noMajority: [closeCodes.noMajority, 'This server reaches no majority: ask another one.'],
  behind: [closeCodes.noMajority, 'This server is behind the page: ask another one.'],
  bug: [closeCodes.internalError, 'The server failed at this page, and its log says why.'],
} as const
export type CloseReason = keyof typeof closeReasons

export interface Failed {
  readonly _tag: 'Failed'
  readonly why: CloseReason
}

/**
 * Whether the server's log has the state of the page. `RolledBack`: no server has it, in the same history.
 */
export interface CaughtUp {
  readonly _tag: 'CaughtUp'
  readonly log: 'Same' | 'Other' | 'RolledBack'
}

export type ServerEvent<U> =
  | PageMessage
  | { readonly _tag: 'Heard' }
  | { readonly _tag: 'HeartbeatDue' }
  | { readonly _tag: 'Granted'; readonly user: U }
  | { readonly _tag: 'Refused' }
  | CaughtUp
  | AnswerMessage
  | Failed

export type ServerEffect<U> =
  /** Answered by `Granted` each time that the token is checked, or by `Refused`. */
  | { readonly _tag: 'Authenticate'; readonly token: string | null }
  | { readonly _tag: 'CatchUp'; readonly hello: Hello }
  /** Welcomes the page, and sends it the state and its changes from now on. */
  | { readonly _tag: 'Admit'; readonly hello: Hello; readonly user: U; readonly log: CaughtUp['log'] }
  /** The user is the same, and may have other rights. */
  | { readonly _tag: 'Renew'; readonly user: U }
  | { readonly _tag: 'Propose'; readonly propose: Propose; readonly user: U }
  | Ask
  | Ready
  | Read
  | { readonly _tag: 'Send'; readonly message: ServerMessage }
  | { readonly _tag: 'Ping' }
  | { readonly _tag: 'Close'; readonly code: number; readonly reason: string }
  /** Closes without a handshake. */
  | { readonly _tag: 'Terminate' }

export const initialServerState: ServerState<never> = { phase: { _tag: 'Opened' }, isHeard: true }

export const failed = (why: CloseReason): Failed => ({ _tag: 'Failed', why })

export const stepServer = <U extends { readonly id: string } | null>(
  state: ServerState<U>,
  event: ServerEvent<U>,
): Transition<ServerState<U>, ServerEffect<U>> => {
  const { phase, isHeard } = state
  const to = (next: Phase<U>, ...effects: ReadonlyArray<ServerEffect<U>>) => [{ phase: next, isHeard }, effects] as const
  const close = (why: CloseReason) => to({ _tag: 'Closed' }, { _tag: 'Close', code: closeReasons[why][0], reason: closeReasons[why][1] })
  if (phase._tag === 'Closed') return [state, event._tag === 'HeartbeatDue' ? [{ _tag: 'Terminate' }] : []]
  const isAdmitted = phase._tag === 'Serving' || phase._tag === 'Proposing'
  switch (event._tag) {
    case 'Hello':
      if (phase._tag !== 'Opened' || event.logFormat < oldestPageFormat) return close('badMessage')
      return to({ _tag: 'Authenticating', hello: event }, { _tag: 'Authenticate', token: event.token })
    case 'Granted': {
      const { user } = event
      if (phase._tag === 'Opened') return [state, []]
      if (phase._tag === 'Authenticating') return to({ ...phase, _tag: 'CatchingUp', user }, { _tag: 'CatchUp', hello: phase.hello })
      if (user?.id !== phase.user?.id) return close('tokenEnded')
      return phase._tag === 'CatchingUp' ? to({ ...phase, user }) : to({ ...phase, user }, { _tag: 'Renew', user })
    }
    case 'Refused':
      return close(phase._tag === 'Authenticating' ? 'tokenRefused' : 'tokenEnded')
    case 'CaughtUp':
      if (phase._tag !== 'CatchingUp') return [state, []]
      return to({ _tag: 'Serving', user: phase.user }, { ...phase, _tag: 'Admit', log: event.log })
    case 'Propose':
      if (phase._tag !== 'Serving') return close('badMessage')
      return to({ ...phase, _tag: 'Proposing' }, { _tag: 'Propose', propose: event, user: phase.user })
    case 'Ask':
    case 'Ready':
    case 'Read':
      return isAdmitted ? [state, [event]] : close('badMessage')
    case 'Answer':
      return phase._tag === 'Proposing' ? to({ ...phase, _tag: 'Serving' }, { _tag: 'Send', message: event }) : [state, []]
    case 'Heard':
      return [{ phase, isHeard: true }, []]
    case 'HeartbeatDue':
      if (!isHeard || phase._tag === 'Opened') return to({ _tag: 'Closed' }, { _tag: 'Terminate' })
      return [{ phase, isHeard: false }, isAdmitted ? [{ _tag: 'Ping' }, { _tag: 'Send', message: { _tag: 'Alive' } }] : [{ _tag: 'Ping' }]]
    case 'Failed':
      return close(event.why)
  }
}
