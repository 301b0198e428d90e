import { isOfCall } from '../base/calls/endings.js'
import type { IdempotencyError } from '../scan/idempotencyError.js'
import type { ReducerError } from '../scan/scanProposal.js'
import type { Declined, Threw } from '../server/scanRaft.js'
import type { TransferError } from '../sinks/leadershipTransfer.js'
import type { MembershipError } from '../sinks/membershipProgress.js'
import type { ProposalError } from '../sinks/proposal.js'
import type { ReadError } from '../sinks/reading.js'
import type { DispatchError } from './store/dispatch/dispatch.js'
import type { QueryError } from './store/read/queryError.js'
import type { ActivationError } from './store/versions/activation.js'

/** An error of another entry, by its structure. So a program's compiler can name its reasons without that entry. */
type ErrorWith<Name, Tag> = Error & {
  readonly name: Name
  readonly reason: Tag extends string ? { readonly _tag: Tag } : never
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
  | ErrorWith<'QueryError', QueryError['reason']['_tag']>
  | ErrorWith<'ActivationError', ActivationError['reason']['_tag']>
  | ErrorWith<'ClientError', 'Refused' | 'Denied' | 'Unavailable' | 'Overloaded' | 'Closed' | 'Aborted' | 'Indeterminate'>

/**
 * True for the error of a call, also from another copy of this package. Any other error is a mistake of the program. So
 * with fp-ts, let the second function of `taskEither.tryCatch` return such an error, and throw any other one.
 *
 * @example
 * const statusOf = (error: unknown) => (isCallError(error) && error.mayRepeat ? 503 : 500)
 */
export const isCallError = (error: unknown): error is CallError => isOfCall(error)
