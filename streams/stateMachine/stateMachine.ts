import type { Observable, ObservableInput } from 'rxjs'
import type { LogIndex, Term } from '../../src/raft/ids.js'
import type { Snapshot } from '../storage/storage.js'

/** A committed command, for the state machine: in log order, each index once per run (§5.3). */
export interface ApplyMsg<C = Uint8Array> {
  readonly index: LogIndex
  readonly term: Term
  readonly command: C
}

/**
 * The state machine's answer for the command at `index`. There is exactly one for each command, in order. The client
 * that proposed the command gets `result`.
 */
export interface Applied<R = unknown> {
  readonly index: LogIndex
  readonly result: R
}

/**
 * The replicated service: a stream of committed commands in, a stream of their results out. It may answer later, but in
 * order. An error, an early end or an answer out of order stops the server. It begins with the state in `snapshot`
 * (null: empty) and gets the commands after that. If the leader sends a snapshot, the stream ends and the function is
 * called again with that snapshot (Figure 13, 8).
 *
 * If it gives no result for 30 seconds while a command waits, the server warns, and its proposals stay pending. A
 * leader then hands over, but only to a voter that has applied that command.
 *
 * @example
 * // The sum of all commands so far, with `codec: json`:
 * const sum: StateMachine<number, number> = (apply$) =>
 *   apply$.pipe(scan((sum, { index, command }) => ({ index, result: sum.result + command }), { index: logIndex(0), result: 0 }))
 */
export type StateMachine<C = Uint8Array, R = unknown> = (
  apply$: Observable<ApplyMsg<C>>,
  snapshot: Snapshot | null,
) => ObservableInput<Applied<R>>

/**
 * The state machine broke its contract, or failed. If it fails with this error itself, the server reports its
 * `message`.
 *
 * @example
 * const why: StateMachineError = { _tag: 'StateMachineFailed', message: 'The table has an old format: convert it first.' }
 * const stateMachine: StateMachine = () => throwError(() => why)
 * createRaft({ id: 'n1', network, storage, stateMachine }).stopped$ // emits `why`
 */
export interface StateMachineError {
  readonly _tag: 'StateMachineFailed'
  readonly message: string
  readonly cause?: unknown
}

export const stateMachineFailed = (message: string, cause?: unknown): StateMachineError => ({ _tag: 'StateMachineFailed', message, cause })

/** True if a state machine explains its own failure. */
export const saysWhy = (error: unknown): error is StateMachineError =>
  typeof error === 'object' && error !== null && '_tag' in error && error._tag === 'StateMachineFailed'

/**
 * The result of a command that the state had before it was given. Its own result is not known, and a client that waits
 * for it is notified of that.
 *
 * @internal
 */
export const hadBefore: unique symbol = Symbol('had before')

/** @internal The answer for such a command. */
export const alreadyApplied = <R>(index: LogIndex): Applied<R> => ({ index, result: hadBefore as R })
