import type { Observable, ObservableInput, Observer, SchedulerLike } from 'rxjs'
import type { Rejected } from '../../network/network.js'
import type { StopReason } from '../../server/life/stopReason.js'
import type { ApplyMsg } from './applyMsg.js'
import type { Persister } from './persister.js'
import type { PeerEnd } from './requestResponse.js'

/**
 * The calls of the lab, as `rxraft lab --make` judges them. All of them answer at once, also inside `applyCh` and after
 * `kill()`.
 *
 * @example
 * const offer = (raft: LabRaft<string>, command: string) => {
 *   const { index, isLeader } = raft.start(command)
 *   return isLeader ? `if it commits, it is at ${index}` : 'ask another server'
 * }
 */
export interface LabRaft<C = unknown> {
  /**
   * Proposes a command. `isLeader` says whether it was appended, at `index` in `term`. If it is ever committed, it is
   * at that index. If it was not appended (no leader, too much in flight, killed), `index` is -1, and you can safely
   * propose it again.
   */
  start(command: C): { readonly index: number; readonly term: number; readonly isLeader: boolean }
  /** The current term, and whether this server believes that it is the leader. */
  getState(): { readonly term: number; readonly isLeader: boolean }
  /**
   * Gives the service's state after `index`, which `applyCh` must have delivered. The log drops its entries up to
   * there. A snapshot that is not newer than the last changes nothing. The bytes are kept, not copied.
   */
  snapshot(index: number, snapshot: Uint8Array): void
  /** Stops the server as a crash would. `applyCh` completes. */
  kill(): void
  /** Handles a peer's request, with the bytes that `call` got, and gives the bytes of the reply, or none. */
  receive(request: Uint8Array): ObservableInput<Uint8Array>
}

/**
 * The shape of `make`: of the one here, and of one that you write yourself. `scheduler` and `random` make a run
 * repeatable.
 */
export type MakeRaft<C = unknown> = (
  peers: ReadonlyArray<PeerEnd>,
  me: number,
  persister: Persister,
  applyCh: Observer<ApplyMsg<C>>,
  options: { readonly scheduler: SchedulerLike; readonly random: () => number },
) => LabRaft<C>

/** The Raft that `make` gives: the calls of the lab, and some streams. */
export interface Rf<C = unknown> extends LabRaft<C> {
  /** True after `kill`. */
  killed(): boolean
  /** The messages of `applyCh`, for any number of subscribers (hot). */
  readonly apply$: Observable<ApplyMsg<C>>
  /** Emits once why the server stopped, and completes; replays. */
  readonly stopped$: Observable<StopReason>
  /** Input that was refused (hot). */
  readonly rejected$: Observable<Rejected>
  /**
   * Handles a peer's request, with the bytes that `call` got. It acts when it is subscribed to. Emits the bytes of the
   * reply, or completes without a reply.
   */
  receive(request: Uint8Array): Observable<Uint8Array>
}
