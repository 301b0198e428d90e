import type { ObservableInput } from 'rxjs'
import type { LogIndex } from '../../../src/raft/ids.js'
import type { StateMachine } from '../../stateMachine/stateMachine.js'
import type { Snapshot } from '../../storage/storage.js'
import type { Codec } from '../../wire/codec.js'
import type { Model } from '../linearizability/model.js'

/**
 * The commands of a simulated cluster, and the state machine that applies them. Each run makes its own, so it may have
 * a memory.
 *
 * @example
 * let serials = 0
 * const numbered = (): Workload<number, number> => ({
 *   codec: json<number>(),
 *   stateMachine: () => (apply$) => apply$.pipe(map(({ index, command }) => ({ index, result: command }))),
 *   command: () => ++serials,
 *   retries: false,
 * })
 */
export interface Workload<C, R> {
  /** Turns commands into bytes and back. */
  readonly codec: Codec<C>
  /**
   * Called for each start of each server. It answers within the call or on the scheduler of its server. With `take`,
   * its log is compacted.
   */
  readonly stateMachine: () => StateMachine<C, R> | SnapshotMachine<C, R>
  /** The next command of a client; `serial` counts its commands from 1. */
  readonly command: (random: () => number, client: number, serial: number) => C
  /** True if a command changes nothing. Default: no command is known to. */
  readonly reads?: (command: C) => boolean
  /**
   * If true, a client proposes a command again when its outcome is unknown. Set it only if your state machine ignores
   * duplicates, as with sessions (§8).
   */
  readonly retries: boolean
  /** True if two answers are the same. Default: by their contents. */
  readonly same?: (a: R, b: R) => boolean
  /**
   * A simple reference implementation of the state machine. It gives the right answer for each command, in the order of
   * the log.
   */
  readonly model?: () => WorkloadModel<C, R>
  /**
   * Turns an operation into one for the history that a linearizability checker reads. Without it no history is kept.
   */
  readonly operation?: (command: C, result: R | null) => { readonly key: string; readonly input: unknown; readonly output: unknown }
  /** The model for the operations of the history: `erased(model)`. Without it they are not checked. */
  readonly linearizable?: Model<unknown, unknown, unknown>
}

/** The parts of a workload by which its history is judged. */
export type JudgedWorkload = Pick<Workload<unknown, unknown>, 'codec' | 'same' | 'model' | 'operation' | 'linearizable'>

/**
 * A state machine and its snapshots (§7), in the form that `createRaft` takes. The same state must give the same bytes.
 *
 * @example
 * const counter = (): SnapshotMachine<number, number> => {
 *   let sum = { index: logIndex(0), result: 0 }
 *   const stateMachine: StateMachine<number, number> = (apply$, snapshot) => {
 *     if (snapshot !== null) sum = { index: snapshot.index, result: Number(utf8.decode(snapshot.data)) }
 *     return apply$.pipe(map(({ index, command }) => (sum = { index, result: sum.result + command })))
 *   }
 *   return { stateMachine, take: () => of({ index: sum.index, data: utf8.encode(`${sum.result}`) }) }
 * }
 */
export interface SnapshotMachine<C, R> {
  /** Applies the commands, and begins with the snapshot that it is given. */
  readonly stateMachine: StateMachine<C, R>
  /** The state, as a snapshot. */
  readonly take: (lastApplied: LogIndex) => ObservableInput<Snapshot>
  /**
   * Answers a command that changes nothing, from the present state. Then any server can read most such commands (thesis
   * §6.4); the others are applied. It needs `reads` of the workload.
   */
  readonly read?: (command: C) => R
}

/**
 * The right answers of a workload, computed by a single machine.
 *
 * @example
 * const sums = (): WorkloadModel<number, number> => {
 *   let sum = 0
 *   return { apply: (_index, add) => (sum += add) }
 * }
 */
export interface WorkloadModel<C, R> {
  /** The right answer to a command. */
  readonly apply: (index: number, command: C) => R
  /** The index at which this command of a client took effect, if it is in the log more than once. */
  readonly effectiveIndex?: (client: number, serial: number) => number | undefined
}
