import type { LogIndex } from '../../../src/raft/ids.js'
import type { Aborted, Call, WaitOptions } from '../../base/abort.js'
import type { IterableObservable } from '../../base/rx/iterable.js'
import type { ProposalEvent } from '../sinks/proposal.js'
import type { ReadEvent } from '../sinks/reading.js'
import type { ReadOptions } from '../sinks/reads.js'
import type { SnapshotOptions } from '../sinks/snapshotPolicy.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import type { Codec } from '../wire/codec.js'
import type { Change, ChangesOptions } from './changes.js'
import type { RaftOptions } from './options.js'
import type { Raft } from './raftServer.js'
import type { Wiring } from './wiring.js'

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
}

/** The members that a `scanMachine` adds to its server. */
export interface ScanMembers<S, R, Input, E = never> {
  /**
   * The state at this server, frozen, and then each new one. It may be behind: after a start it begins with the seed or
   * the last snapshot, and passes the states of the log.
   */
  readonly value$: IterableObservable<S>
  /** Reads the state with every command that any server acknowledged before the call (thesis §6.4). */
  readValue(options?: ReadOptions & WaitOptions): Call<ReadEvent<S> | Aborted, S>
  /** Proposes a command. If the reducer throws, it ends as `Threw`, and `result()` rejects with a `ReducerError`. */
  propose(command: Input, options?: WaitOptions): ScanCall<R, E>
  /** @internal Why this server answers no read. Null if it does. */
  readonly whyUnreadable?: () => string | null
}

/** The options of `changes` at a server with a `scanMachine`. */
export interface ScanChangesOptions extends ChangesOptions {
  /** True: without `after`, the stream begins with the present `State`, and not with the log. Default: false. */
  readonly fromNow?: boolean | undefined
}

/** The `changes` of a server with a `scanMachine`. */
export interface ScanFeed<C> {
  /** Every applied command after a position, once and in order. With `fromNow`, the present state comes first. */
  changes(options?: ScanChangesOptions): IterableObservable<Change<C>>
}

/** A server with a `scanMachine`. */
export type ScanRaft<C, S, R = S, Input = C, E = never> = ScanMembers<S, R, Input, E> & ScanFeed<C> & Raft<C, R, Input>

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

/** A proposal to a `scanMachine`. In place of `Applied` it may end as `Declined` or `Threw`. */
export interface ScanCall<R, E> extends Call<ProposalEvent<R> | Aborted | Threw | DeclinedIfAny<E>, R> {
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
  /** True: each server computes the outcome of each command, so that they can be compared. */
  readonly isJudged?: boolean
  /** True: the leader appends no entry of its own, also if the first log has commands without outcomes. */
  readonly keepsIndexes?: boolean
}
