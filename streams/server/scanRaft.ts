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
  /** The reducer and the seed, as `scanMachine` returns them. Give it to every voter. */
  readonly stateMachine: ScanMachine<C, S, R, E>
  /**
   * The codec of the commands. Default: `json()`.
   *
   * A leader fails a forwarded command as `Threw` if its own codec refuses that command, or would drop a field that
   * the caller has sent. A newer leader adds the missing defaults of its schema. A transform can prevent that, so let
   * the reducer then cope with a missing field during a deployment. A schema may run several times for one command, so
   * keep side effects out of it.
   *
   * A Standard Schema does not check the commands in the log, so readers get them as they were stored. If another
   * codec refuses an old command, `outcomes` and `changes` fail with a `ChangesError` that has its `position`, and
   * `apply$` leaves the command out.
   */
  readonly codec?: Codec<NoInfer<C>, Input>
  /**
   * When the log is compacted. Default: by the defaults of both bounds, and also when a restart would replay for five
   * seconds.
   */
  readonly snapshots?: Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'>
  /**
   * The limits for the option `idempotencyKey` of `propose`. The leader's limits apply, so give all servers the same.
   * Default: a day and 64 MiB.
   *
   * `keepMs` is at least 1,000. If you set it, no key goes earlier, not even from a full table. `maxBytes` is at most
   * 1 GiB, and a key takes about 40 bytes beside its own length and its outcome. Without `maxBytes`, `openRaft` keeps
   * keys beyond ten minutes only while the table has less than 1/32 of the heap. While a member runs rxraft 0.9.0, keys
   * stay for ten minutes. A `scheduler` of your own must be monotonic, or a jump of the clock could expire keys early.
   */
  readonly idempotencyKeys?: {
    /**
     * The time for which each key is remembered. Default: a day. If the table fills, the oldest keys
     * then go first, but none within ten minutes.
     */
    readonly keepMs?: number | undefined
    /**
     * The room for all keys, with their outcomes. New keys are refused if none may go. Default 64 MiB. In `openRaft`,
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
   * The state at this server, frozen, and then each new one. It may be behind the leader. After a start, the first
   * state has all that this server knew to be committed.
   *
   * A part that a command leaves alone stays the same object, so `distinctUntilChanged()` works. An object that a
   * command moves may be an equal copy at a follower, so compare such objects by an id.
   */
  readonly value$: IterableObservable<S>
  /** Reads the state with every command that any server acknowledged before the call (thesis §6.4). */
  readValue(options?: ReadOptions & WaitOptions): Call<ReadEvent<S>, S>
  /**
   * Proposes a command. If the reducer throws, or a codec refuses the command or the state, the call fails with a
   * `ReducerError`. At a follower, the error of the reducer may be a plain `Error` with the same name and message.
   * A small command may change any amount of state. A large change takes several entries, so indexes can have gaps.
   */
  propose(command: Input, options?: WaitOptions): ScanCall<R, E>
  /** @internal Why this server answers no read. Null if it does. */
  readonly whyUnreadable?: () => string | null
}

// Prettier would move the comment of `State` out of its union.
// prettier-ignore
/** A value of `outcomes`: a committed command, or a `State` that replaces all that came before. */
export type ScanOutcome<C, S, R = unknown, E = unknown extends R ? unknown : never> = {
  readonly position: string
  readonly index: LogIndex
  /** The state after this change, frozen. */
  readonly state: S
} & (
  /** The whole state. A copy of the state starts over from it, but a history must keep its rows. */
  | {
      readonly _tag: 'State'
      readonly outcome?: undefined
      /** True if commands before this state may be left out. False if the leader has only written the state anew. */
      readonly isGap: boolean
    }
  /**
   * A committed command. Its `outcome` is `Applied` with an `answer`, `Declined` with a `reason`, or `Threw` with the
   * error's `message`, which is cut to 65,536 characters.
   */
  | ({
      readonly _tag: 'Command'
      readonly command: C
      /** The state before the command. */
      readonly previous: S
      /**
       * The patches of immer that lead from `previous` to `state`. They are computed when you first read them. A `Map`,
       * a `Set` or an instance of a class is replaced as a whole.
       */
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
   * It has the same options, positions, errors and backpressure as `changes`, which leaves out the commands that were
   * declined or threw.
   *
   * A stream from the first command on does not begin with a `State`. So pass `fromNow: true` beside `after` if you
   * build a copy from `patches` alone. After a resume, equal parts of two states may be different objects. The first
   * reader that resumes at a server waits for a replay of the log.
   */
  outcomes(options?: ChangesOptions): IterableObservable<ScanOutcome<C, S, R, E>>
  /**
   * Proposes a command that applies at most once for its key, and ends within 30 seconds. A repeat ends as the
   * first call did. So the result is the reducer's `answer`, or the value of the option `result`, and else `undefined`:
   * it is never the state. The call emits only its last event. Throws `InvalidOption` unless the key's length is 1 to
   * 255.
   *
   * The call retries through elections and lost messages, except in these cases:
   *
   * - The leader was lost before it confirmed the command, which may have crashed it. The call then only asks the next
   *   leader for the outcome of its key, so that one command cannot crash every server.
   * - The call was made at a leader that runs work in `whileLeading`, and that server has lost the lead.
   * - The server is a follower without `forwardProposals`, or it is `Overloaded` or `Stopped`.
   *
   * It then ends as `Indeterminate` if an attempt may have applied. Repeat it if its error has `mayRepeat`.
   */
  propose(
    command: Input,
    options: WaitOptions & {
      /**
       * An id that stays the same in each repeat, such as a UUID. All clients share one set of keys, so put the user's
       * id before a key that a user has chosen. With `undefined`, the command has no key.
       */
      readonly idempotencyKey: string | undefined
      /**
       * The text that a repeat must have too, such as the user and the request. It is compared in place of the command
       * if both calls have it. Default: the commands are compared, whatever the order of their fields.
       */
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
