import type { Observable } from 'rxjs'
import type { LogIndex, NodeId } from '../../../src/raft/ids.js'
import type { Configuration } from '../../../src/raft/state/configuration.js'
import type { Role } from '../../../src/raft/state/role.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import type { Rejected } from '../../network/network.js'
import type { Signal, WaitOptions } from '../../base/abort.js'
import type { Call } from '../../base/calls/awaitable.js'
import type { Close } from '../../base/calls/awaitableClose.js'
import type { Disposing } from '../../base/dispose.js'
import type { IterableObservable } from '../../base/rx/iterable.js'
import type { MembershipStage, MembershipStory } from '../../sinks/membershipProgress.js'
import type { LeadershipTransfer, NewLeader, TransferEvent } from '../../sinks/leadershipTransfer.js'
import type { Proposal, ProposalEvent } from '../../sinks/proposal.js'
import type { ReadEvent, Reading } from '../../sinks/reading.js'
import type { ReadOptions } from '../../sinks/reads.js'
import type { SnapshotAnswer } from '../../sinks/snapshotPolicy.js'
import type { Snapshot } from '../../storage/storage.js'
import type { Given } from '../changes/applyCh.js'
import type { Change } from '../changes/changes.js'
import type { ChangesOptions } from '../changes/start.js'
import type { Membership } from './membershipRequest.js'
import type { Metrics } from '../metrics/metrics.js'
import type { StopReason } from '../life/stopReason.js'
import type { WhileLeading } from '../life/whileLeading.js'

type AbortableRead = ReadOptions & { readonly signal: Signal | undefined }

/**
 * A server of a cluster. `createRaft` makes it. It runs from `start()` to `close()` or `kill()`. Subscribing to its
 * streams only watches. They complete when the server stops, and `stopped$` says why. Only `apply$` and `changes`
 * can fail, with a `ChangesError`. `await using` closes it.
 *
 * The Observable of a call fails if the call has surely changed nothing. Each call that waits takes a `signal`. If that
 * is aborted already, the call fails as `Aborted`. Later it emits `Indeterminate`, and a read fails as `Aborted`.
 *
 * @example
 * server.start()
 * server.stopped$.subscribe(({ _tag }) => alarm(`stopped: ${_tag}`))
 * console.log(await server.propose(1).result()) // the state machine's answer
 * await server.close() // { _tag: 'Closed' }
 */
export interface Raft<C = Uint8Array, R = unknown, Input = C> extends WhileLeading, Disposing {
  readonly id: NodeId
  /** Opens the storage and joins the cluster. A second call does nothing. */
  start(): void
  /**
   * Stops in good order. It refuses new calls, and waits for the proposals and reads in flight. Then a leader hands
   * over (thesis §3.10). After twice `electionTimeoutMs.max` at most, the write in flight finishes, and the files are
   * closed. A write that waits for disk space or a file descriptor is given up. Proposals that have not ended are
   * `Indeterminate`. Work in `whileLeading` that listens to `closing$` first gets up to five seconds. While
   * replicas lag, the other stages may use the rest of that time. Await it, or subscribe to it:
   * both give the value of `stopped$` when all is closed.
   */
  close(): Close<StopReason>
  /** Stops at once, as a crash would. */
  kill(): void
  /**
   * Sends a command to the log, and returns its progress. Await `result()` for the state machine's result. If the
   * signal aborts first, only the wait ends, and the command may still be applied.
   */
  propose(command: Input, options: WaitOptions | undefined): Call<ProposalEvent<R>, R>
  /**
   * Proposes a command, at once and only once. `Proposal` emits its progress. Only the leader accepts it; other servers
   * refuse it and name the leader. With `forwardProposals` a follower sends it to the leader, and reports the result of
   * its own state machine. Throws if the codec cannot encode the command. Bytes are copied, so you may use them again.
   *
   * With `forwardProposals`, a proposal waits through a planned change of the leader: for `leaderWaitMs` in `openRaft`,
   * and otherwise for four election timeouts. A leader that closes or is removed refuses it, and you may repeat it. A
   * proposal stays pending at a server whose state machine hangs, so give it a `signal` with a timeout.
   */
  propose(command: Input): Proposal<R>
  /**
   * Emits an index once this server has applied every command that was acknowledged before the call. The signal ends
   * the wait.
   */
  readIndex(options: AbortableRead): Call<ReadEvent<LogIndex>, LogIndex>
  /**
   * Emits an index when the state machine here has applied everything up to it. That includes everything that any
   * server acknowledged before the call (thesis §6.4). Any server can answer. Nothing is written. Without a leader it
   * fails at once as `NotLeader`, and you may repeat it.
   */
  readIndex(options?: ReadOptions): Reading<LogIndex>
  /**
   * Calls `read` once this server has applied every command that was acknowledged before the call, and emits its
   * result. If the signal aborts first, `read` is not called.
   */
  read$<A>(read: (index: LogIndex) => A, options: AbortableRead): Call<ReadEvent<A>, A>
  /**
   * Like `readIndex`, but then calls `read` with the index, once and at once, and emits its result. Use it to read your
   * own state machine. If `read` throws, the stream fails with that error.
   */
  read$<A>(read: (index: LogIndex) => A, options?: ReadOptions): Reading<A>
  /** Adds, removes, promotes or demotes members (§6). An aborted signal ends only the wait, and the change goes on. */
  changeMembership(change: Membership, options: WaitOptions | undefined): Call<MembershipStage, Configuration>
  /**
   * Changes the members (§6), at once and only once. `MembershipStage` reports the progress. Servers in `add` join as
   * learners, catch up, and then vote. Only the leader accepts it; other servers refuse it and name the leader. Throws
   * `InvalidOption` if a name is not valid. With `forwardProposals`, a leader that is removed or demoted first lets the
   * proposals in flight end, unless it is the only voter. If the change is refused after that wait, the leader keeps
   * its vote, but still hands over.
   */
  changeMembership(change: Membership): MembershipStory
  /**
   * Sends a question to another member over Raft's connections, and emits the reply of that member's option `answer`.
   * It completes without a value if a message was probably lost. Add a timeout, because it keeps waiting if the member
   * stays silent, or if a message is too long for the network. Returns null if either server lacks the option `answer`,
   * or if this server has not heard from the member yet.
   */
  ask(to: string, question: Uint8Array): Observable<Uint8Array> | null
  /** Hands the leadership to another voter. An aborted signal ends only the wait, and the transfer goes on. */
  transferLeadership(to: string | undefined, options: WaitOptions | undefined): Call<TransferEvent, NewLeader>
  /**
   * Hands over the leadership to the voter `to`, by default to the voter with most of the log (thesis §3.10). Acts at
   * once and only once; `TransferEvent` reports the progress. Meanwhile a store, `openRaft` and a server with
   * `forwardProposals` keep new commands for the next leader. Without that option, a server of `createRaft` refuses
   * them as `Transferring`. Throws `InvalidOption` if `to` is not a valid name. Replicas and key/value servers prefer a
   * voter that has applied the log, and then the highest `electionPriority`.
   */
  transferLeadership(to?: string): LeadershipTransfer
  /**
   * Offers a snapshot (§7). `data` is the state of the state machine after the command at `index`, which it must have
   * received. Once the snapshot is on the disk, the log drops what it replaces. The answer comes at once. You may call
   * it from within `apply$` and from within the state machine. It needs the option `snapshots`, which may be `{}`. For
   * a `DurableStateMachine`, `data` has the pieces of its `read()`. Do not change `data` afterwards, because a large
   * snapshot is not copied.
   */
  snapshot(index: number, data: Uint8Array): SnapshotAnswer
  /**
   * Raft's own state, with the term, the role and the log. It emits once the storage is read, and replays the latest
   * state. Unchanged parts stay identical, so `distinctUntilChanged()` is cheap.
   */
  readonly state$: IterableObservable<Server>
  /** The role of this server. Replays the last one. */
  readonly role$: IterableObservable<Role['_tag']>
  /** The leader that this server knows, or null if it knows none. Replays the last one. */
  readonly leader$: IterableObservable<NodeId | null>
  /** The latest configuration in its log, committed or not (§6); replays the last. */
  readonly configuration$: IterableObservable<Configuration>
  /**
   * The newest `stateMachineVersion` that every member supports. Propose a new kind of command only after this has
   * emitted its version. It rises by itself when the last server is upgraded, and replays its latest value.
   */
  readonly stateMachineVersion$: IterableObservable<number>
  /**
   * All that the state machine of this server gets: the last snapshot as a `State`, and every `Command` after it. A
   * late subscriber first reads the log. Then it gets a copy of each command just before the state machine does. It
   * pauses for `concatMapWithBackpressure` and `for await`, and fails only if a snapshot cannot be read.
   */
  readonly apply$: IterableObservable<Given<C>>
  /**
   * Every command after a position, once and in order, when it is applied here. Where the log no longer has the next
   * one, the state comes in its place. It pauses for `concatMapWithBackpressure` and `for await`. It completes only
   * when the server is closed or killed, and fails with a `ChangesError`. An invalid `after` throws `InvalidOption`.
   *
   * At `close()` it first emits the rest of what was applied. With a `scanMachine` it leaves out the commands that
   * threw or declined, and emits a `State` when the leader has stored its whole state.
   */
  changes(options?: ChangesOptions): IterableObservable<Change<C>>
  /** @internal Each snapshot that the state machine begins with (hot). */
  readonly restored$: Observable<Snapshot>
  /**
   * Connections and messages that were refused, each with its reason, and the notice that this server was removed
   * (hot). The refused end gets only a code and its remedy, so look for the details at the end that refuses.
   */
  readonly rejected$: IterableObservable<Rejected>
  /** The server's metrics, every `metricsMs` from subscription on (cold). */
  readonly metrics$: IterableObservable<Metrics>
  /** Every step (hot). Without a subscriber it costs nothing. */
  readonly inspect$: IterableObservable<Inspection>
  /** Emits once why the server stopped, and completes; replays. */
  readonly stopped$: IterableObservable<StopReason>
}
