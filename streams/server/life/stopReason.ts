import { InvariantViolation } from '../../../src/raft/error.js'
import { describeThrownAndPlace } from '../../base/text/thrown.js'
import type { StateMachineError } from '../../stateMachine/stateMachine.js'
import type { NetworkError } from '../../network/network.js'
import type { StorageError } from '../../storage/storage.js'
import { isInstance, messageOf, unlessThrown } from '../../../src/thrown.js'

/** Why a server no longer runs. */
export type StopReason =
  /** You have called `close()`. */
  | { readonly _tag: 'Closed' }
  /** You have called `kill()`. */
  | { readonly _tag: 'Killed' }
  /** The server has found an invariant of Raft violated. `cause` names it. Please report this. */
  | { readonly _tag: 'InvariantViolation'; readonly message: string; readonly cause: InvariantViolation }
  | StorageError
  | NetworkError
  | StateMachineError
  /** Something else has thrown `cause`. If that was in rxraft, please report it. */
  | { readonly _tag: 'Failed'; readonly message: string; readonly cause: unknown }

/** Describes a failure for a log. It includes what a state machine threw. */
export const describeFailure = (reason: Extract<StopReason, { readonly message: string }>): string =>
  reason._tag === 'StateMachineFailed' && reason.cause !== undefined
    ? `${reason.message} ${describeThrownAndPlace(reason.cause)}`
    : reason.message

/** Turns the error that ended the loop into a value. */
export const reasonOf = (error: unknown): StopReason => {
  if (isInstance(error, InvariantViolation)) return { _tag: 'InvariantViolation', message: error.message, cause: error }
  const tagged = unlessThrown(() => '_tag' in (error as object) && 'message' in (error as object)) === true
  return tagged ? (error as StopReason) : { _tag: 'Failed', message: messageOf(error), cause: error }
}
