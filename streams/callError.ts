import { isOfCall } from './base/calls/endings.js'
import type { IdempotencyError } from './raft/scan/idempotencyError.js'
import type { ReducerError } from './raft/scan/scanProposal.js'
import type { Declined, Threw } from './raft/server/scanRaft.js'
import type { TransferError } from './raft/sinks/leadershipTransfer.js'
import type { MembershipError } from './raft/sinks/membershipProgress.js'
import type { ProposalError } from './raft/sinks/proposal.js'
import type { ReadError } from './raft/sinks/reading.js'
import type { DispatchError } from './store/dispatch/dispatch.js'
import type { QueryError } from './store/read/queryError.js'
import type { ActivationError } from './store/versions/activation.js'

/** A `ClientError` of `rxraft/kv`. It is declared by its structure, so that other programs load no type of that entry. */
interface KvClientError extends Error {
  readonly name: 'ClientError'
  readonly reason: { readonly _tag: 'Refused' | 'Denied' | 'Unavailable' | 'Overloaded' | 'Closed' | 'Aborted' | 'Indeterminate' }
  readonly mayBeApplied: boolean
  readonly mayRepeat: boolean
}

/** The error of any call. Each has `reason._tag`, `mayRepeat` and `mayBeApplied`, and `name` tells them apart. */
export type CallError =
  | ProposalError
  | ReducerError<Threw | Declined<unknown>>
  | IdempotencyError
  | ReadError
  | TransferError
  | MembershipError
  | DispatchError
  | QueryError
  | ActivationError
  | KvClientError

/**
 * True for the error of a call, also from another copy of this package. Any other error is a mistake of the program.
 *
 * @example
 * const statusOf = (error: unknown) => (isCallError(error) && error.mayRepeat ? 503 : 500)
 */
export const isCallError = (error: unknown): error is CallError => isOfCall(error)
