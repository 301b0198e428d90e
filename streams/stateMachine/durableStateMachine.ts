import type { ObservableInput } from 'rxjs'
import type { LogIndex, Term } from '../../src/raft/ids.js'
import type { ApplyMsg } from './stateMachine.js'

/**
 * A state machine that keeps its state on disk by itself, such as a database. A snapshot of it is a promise that the
 * state is on disk up to some command. Its bytes are made only for a follower that needs them. A restart goes on where
 * the state ends. The log keeps the commands that the state has not synced, and `everyEntries` commands before them.
 *
 * `stateMachineConformance` proves an implementation, and `examples/sqlite` has one.
 *
 * @example
 * const serverOf = (openDatabase: () => OpenStateMachine<string, number>) =>
 *   createRaft<string, number>({ id: 'n1', network, storage, codec: utf8, stateMachine: { open: () => of(openDatabase()) } })
 */
export interface DurableStateMachine<C = Uint8Array, R = unknown> {
  /**
   * Opens the state, and emits it once. Unsubscribing closes it, as a crash would. `path` is the directory of the
   * server's storage, if it has one.
   */
  open(path?: string): ObservableInput<OpenStateMachine<C, R>>
}

/** The state, while one server has it open. */
export interface OpenStateMachine<C = Uint8Array, R = unknown> {
  /**
   * The last command that the state includes; null if there is none. It is a part of the state: one write changes both.
   */
  applied(): AppliedCommand | null
  /**
   * Executes commands, and emits their results once, in the same order. It need not wait for the disk. After a crash
   * the state must be that after some command. The next call comes when this one has completed.
   */
  apply(commands: ReadonlyArray<ApplyMsg<C>>): ObservableInput<ReadonlyArray<R>>
  /**
   * Completes when all that was applied before the call would survive a power loss. The log then forgets old commands.
   */
  sync(): ObservableInput<unknown>
  /** The state as it is now, in pieces. Each is asked for when the last one was used, and `apply` goes on meanwhile. */
  read(): Pieces
  /**
   * Takes over the state that these pieces hold. Until it completes, a crash or an error leaves the state as it was;
   * after that, the new state would survive a power loss.
   */
  replace(pieces: AsyncIterable<Uint8Array>): ObservableInput<unknown>
  /** The bytes of its files, for the metrics and the quota of the server. Left out: none are counted. */
  sizeBytes?(): number
}

/** A state as bytes, one piece after another. */
export type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

/**
 * The position of a command in the log. Term 0 is for a state that came in a snapshot which does not include the term.
 */
export interface AppliedCommand {
  readonly index: LogIndex
  readonly term: Term
}
