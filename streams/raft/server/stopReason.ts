import { InvariantViolation } from '../../../src/raft/error.js'
import { describeThrownAndPlace } from '../../base/text/thrown.js'
import type { StateMachineError } from '../stateMachine/stateMachine.js'
import type { NetworkError } from '../network/network.js'
import type { StorageError } from '../storage/storage.js'

/** Why a server no longer runs. */
export type StopReason =
  | { readonly _tag: 'Closed' }
  | { readonly _tag: 'Killed' }
  | { readonly _tag: 'InvariantViolation'; readonly message: string; readonly cause: InvariantViolation }
  | StorageError
  | NetworkError
  | StateMachineError
  | { readonly _tag: 'Failed'; readonly message: string; readonly cause: unknown }

/** Describes a failure for a log. It includes what a state machine threw. */
export const describeFailure = (reason: Extract<StopReason, { readonly message: string }>): string =>
  reason._tag === 'StateMachineFailed' && reason.cause !== undefined
    ? `${reason.message} ${describeThrownAndPlace(reason.cause)}`
    : reason.message

/** Turns the error that ended the loop into a value. */
export const reasonOf = (error: unknown): StopReason => {
  if (error instanceof InvariantViolation) return { _tag: 'InvariantViolation', message: error.message, cause: error }
  const tagged = typeof error === 'object' && error !== null && '_tag' in error && 'message' in error
  return tagged ? (error as StopReason) : { _tag: 'Failed', message: error instanceof Error ? error.message : String(error), cause: error }
}
