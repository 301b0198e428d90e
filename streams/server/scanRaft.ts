import type { Patch } from 'immer'
import type { LogIndex } from '../../src/raft/ids.js'
import type { WaitOptions } from '../base/abort.js'
import type { Call } from '../base/calls/awaitable.js'
import type { IterableObservable } from '../base/rx/iterable.js'
import type { ProposalEvent } from '../sinks/proposal.js'
import type { ReadEvent } from '../sinks/reading.js'
import type { ReadOptions } from '../sinks/reads.js'
import type { SnapshotOptions } from '../sinks/snapshotPolicy.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import type { Codec } from '../wire/codec.js'
import type { ChangesOptions } from './changes/start.js'
import type { RaftOptions } from './options/options.js'
import type { Raft } from './contract/raftServer.js'
import type { Wiring } from './contract/wiring.js'

/** The options of a server with a `scanMachine`. */
export interface ScanRaftOptions<C, S, R = S, Input = C, E = never> extends Omit<
  RaftOptions<C, R, Input>,
  'stateMachine' | 'snapshots' | 'codec'
> {
  readonly stateMachine: ScanMachine<C, S, R, E>
  /** The codec of the commands. Default: `json()`. */
  readonly codec?: Codec<NoInfer<C>, Input>
  /** When the log is compacted. By default that also happens when a restart would replay for five seconds. */
  readonly snapshots?: Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'>
  /** The limits for the option `idempotencyKey` of `propose`. The leader's limits apply. */
  readonly idempotencyKeys?: {
    /**
     * The time for which each key is remembered. By default a key stays for a day. If the table fills, the oldest keys
     * then go first, but none within ten minutes.
     */
    readonly keepMs?: number | undefined
    /**
     * The room for all keys, with their outcomes. New keys are refused if none may go. Default: 64 MiB. In `openRaft`,
     * keys that are older than ten minutes then stay only while the table has less than 1/32 of the heap.
     */
    readonly maxBytes?: number | undefined
  }
}

/**
 * `Scan` if the compiler has found the state `S` of a scan, and else `Plain`. The last signature of a function needs
 * it, or the compiler would blame the scan for any wrong option.
 */
export type IfScan<S, Scan, Plain> = unknown extends S ? Plain : Scan

/** The members that a `scanMachine` adds to its server. */
export interface ScanMembers<S, R, Input, E = never> {
  /**
   * The state at this server, frozen, and then each new one. It may be behind: after a start it begins with the seed or
   * the last snapshot, and passes the states of the log.
   */
  readonly value$: IterableObservable<S>
  /** Reads the state with every command that any server acknowledged before the call (thesis §6.4). */
  readValue(options?: ReadOptions & WaitOptions): Call<ReadEvent<S>, S>
  /** Proposes a command. If the reducer throws, the call fails with a `ReducerError`. */
  propose(command: Input, options?: WaitOptions): ScanCall<R, E>
  /** @internal Why this server answers no read. Null if it does. */
  readonly whyUnreadable?: () => string | null
}

/** A value of `outcomes`: a committed command, or a `State` that replaces all that came before. */
export type ScanOutcome<C, S, R = unknown, E = unknown extends R ? unknown : never> = {
  readonly position: string
  readonly index: LogIndex
  /** The state after this change, frozen. */
  readonly state: S
} & (
  | {
      readonly _tag: 'State'
      readonly outcome?: undefined
      /** True if commands before this state may be left out. False if the leader has only written the state anew. */
      readonly isGap: boolean
    }
  | ({
      readonly _tag: 'Command'
      readonly command: C
      /** The state before the command. */
      readonly previous: S
      /** The patches of immer that lead from `previous` to `state`. They are computed when you first read them. */
      readonly patches: ReadonlyArray<Patch>
    } & (
      | {
          readonly outcome: 'Applied'
          /** The reducer's `answer`, or a short value of the option `result`. Otherwise it is undefined. */
          readonly answer: R | undefined
        }
      | { readonly outcome: 'Declined'; readonly reason: E }
      | { readonly outcome: 'Threw'; readonly message: string }
    ))
)

/** The members that say what each command did. They stand apart, so that a program's own `ScanRaft` still compiles. */
export interface ScanOutcomes<C, S, R = S, Input = C, E = never> {
  /**
   * Every committed command after a position, once and in order, with its outcome and the states before and after it.
   * Its options, positions, errors and backpressure are those of `changes`.
   */
  outcomes(options?: ChangesOptions): IterableObservable<ScanOutcome<C, S, R, E>>
  /**
   * Proposes a command that applies at most once for its key, and ends within 30 seconds. A repeat ends as the
   * first call did. So the result is the reducer's `answer`, or the value of the option `result`, and else `undefined`:
   * it is never the state. The call emits only its last event. Throws `InvalidOption` unless the key's length is 1 to
   * 255.
   */
  propose(
    command: Input,
    options: WaitOptions & {
      readonly idempotencyKey: string | undefined
      /** The text that a repeat must have too, such as the client's request. It is compared in place of the command. */
      readonly fingerprint?: string | undefined
    },
  ): KeyedCall<[S] extends [R] ? R | undefined : R, E>
}

/**
 * The command has not reached the reducer. `DifferentCommand`: another command with this key has run. `TooManyKeys`:
 * the table of keys is full.
 */
export interface KeyRefused {
  readonly _tag: 'DifferentCommand' | 'TooManyKeys'
}

/** A proposal with an idempotency key. */
export interface KeyedCall<R, E> extends Call<ProposalEvent<R> | DeclinedIfAny<E>, R> {
  /** Resolves with `Applied` or `Declined`. Rejects at any other ending. */
  outcome(options?: WaitOptions): Promise<AppliedEvent<R> | DeclinedIfAny<E>>
}

/**
 * A server with a `scanMachine`, as `createRaft` and `openRaft` make it. `ScanServer<Command, State>` takes one with
 * any answers and any reasons to decline. Name `R` and `E` to read these with their types.
 */
export type ScanServer<C, S, R = unknown, Input = C, E = unknown extends R ? unknown : never> = ScanOutcomes<C, S, R, Input, E> &
  ScanRaft<C, S, R, Input, E>

/** A server with a `scanMachine`. */
export type ScanRaft<C, S, R = S, Input = C, E = never> = ScanMembers<S, R, Input, E> & Raft<C, R, Input>

/** The parameter of `propose`: the input of the codec, or the reducer's commands if the codec names no type. */
export type InputOf<C, Input> = unknown extends Input ? C : Input

/** The command is in the log, but its reducer threw `error`. It has changed nothing. */
export interface Threw {
  readonly _tag: 'Threw'
  readonly index: LogIndex
  readonly error: unknown
}

/** The command is in the log, but its reducer returned `decline(reason)`. It has changed nothing. */
export interface Declined<E> {
  readonly _tag: 'Declined'
  readonly index: LogIndex
  readonly reason: E
}

// These aliases are not exported, so that a user's compiler writes them out where it must name them.
type AppliedEvent<R> = Extract<ProposalEvent<R>, { readonly _tag: 'Applied' }>
type DeclinedIfAny<E> = [E] extends [never] ? never : Declined<E>

/** A proposal to a `scanMachine`. In place of `Applied` it may emit `Declined`. */
export interface ScanCall<R, E> extends Call<ProposalEvent<R> | DeclinedIfAny<E>, R> {
  /** Resolves with `Applied` and its `result`, or with `Declined` and its `reason`. Rejects at any other ending. */
  outcome(options?: WaitOptions): Promise<AppliedEvent<R> | DeclinedIfAny<E>>
}

/** A `scanMachine` brings the code of its server, so that a bundle without one has none of it. */
export interface ScanServerFactory {
  readonly createServer: <C, S, R>(
    options: ScanRaftOptions<C, S, R, C, unknown>,
    wiring: Wiring & ScanTestWiring,
    makeRaft: <Result>(options: RaftOptions<C, Result>, wiring: Wiring) => Raft<C, Result>,
  ) => ScanRaft<C, S, R>
}

/** The wiring that only the tools for tests give to a server with a `scanMachine`. */
export interface ScanTestWiring {
  /** True: the leader appends no entry of its own, also if the first log has commands without outcomes. */
  readonly keepsIndexes?: boolean
}
