import type { Signal } from '../../base/abort.js'
import type { Ending, Request, RequestOf } from './protocol.js'

/** The command line, as the answer to its request sees it. */
export interface Caller {
  /** It is aborted when the caller has left. */
  readonly signal: Signal
  /** Sends a piece of output. Resolves in a later turn, when there is room for more. Rejects if the caller has left. */
  readonly write: (piece: string | Uint8Array) => Promise<void>
  /** Logs what the caller does, with its address. A long run of the same action is logged once a minute. */
  readonly log: (action: string) => void
}

export type AdminHandler<Tag extends Request['_tag']> = (request: RequestOf<Tag>, caller: Caller) => Ending | Promise<Ending>

/** The requests that a replica answers. */
export type Answers = { readonly [Tag in Request['_tag']]?: AdminHandler<Tag> }
