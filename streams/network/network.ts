import { NEVER, type Observable, type ObservableInput } from 'rxjs'
import type { Configuration } from '../../src/raft/state/configuration.js'
import type { RaftEvent } from '../../src/raft/event.js'
import type { Incarnation, NodeId } from '../../src/raft/ids.js'
import type { Message } from '../../src/raft/messages.js'
import type { LastRun, Run } from '../../src/raft/state/runs.js'

/**
 * The network refused something, and it never reaches the core. Or it let in a server whose answers do not count.
 * `reason` says what is wrong.
 */
export interface Rejected {
  readonly _tag: 'Rejected'
  /** The sender, if known: a server's name after the handshake, an address before it. */
  readonly from: string | null
  /**
   * - `handshake`: the greeting was refused, or the sender has a new data directory and does not count yet.
   * - `copy`: the sender runs from a copy of its data directory.
   * - `frame`, `message`: the bytes or the message are invalid. Another program may call this port, or a snapshot has
   *   failed its `check`.
   * - `limit`: a connection was not accepted, as beyond `maxConnections`.
   * - `removed`: this server is no longer a member, so close it.
   */
  readonly kind: 'frame' | 'message' | 'handshake' | 'copy' | 'limit' | 'removed'
  readonly reason: string
}

/**
 * The events that a network emits to its server.
 *
 * @example
 * const lost = ({ to }: Message): NetworkEvent => ({ _tag: 'Unreachable', peer: to })
 * const cutOff: Network = (message$) => message$.pipe(observeOn(scheduler), map(lost))
 */
export type NetworkEvent = Extract<RaftEvent, { readonly _tag: 'Received' | 'RunHeard' | 'Ended' | 'Unreachable' }> | Rejected

/**
 * The facts that a network gets about the server that uses it.
 *
 * @example
 * // For a handshake of your own.
 * const greeting = (id: NodeId, { incarnation }: NetworkUser) => ({ id, incarnation })
 */
export interface NetworkUser {
  /** The name of the server's data directory; null if its storage has none. */
  readonly incarnation: Incarnation | null
  /** The data directory that the servers of all groups of the machine share. Left out: `incarnation`. */
  readonly directory?: Incarnation
  /**
   * The configuration in the server's log (§6): the present one at once, then each later one. It names the data
   * directories of the others and their addresses. Do not use it to admit or refuse servers (thesis §4.1).
   */
  readonly configuration$: Observable<Configuration>
  /** The present run of the server, for the greeting. Left out: it is not known. */
  readonly run?: () => Run
  /** The last run of each other member: the present list at once, then each later one. Refuse copies of them. */
  readonly lastRuns$?: Observable<ReadonlyArray<LastRun>>
  /** Settings that must be the same on all servers. Compare them in your handshake. Default: none. */
  readonly constants?: Readonly<Record<string, number>>
}

/** For a network that is used without a server: it knows nothing about its user. */
export const unknownUser: NetworkUser = { incarnation: null, configuration$: NEVER }

/**
 * How a server reaches the others. A network takes the messages to send, and emits those that arrive. Contract:
 *
 *  - it carries every kind of message, as `encodeMessage` does;
 *  - messages may be lost, delayed, doubled and reordered; none is changed;
 *  - a message is never delivered within the call that caused it;
 *  - if messages to a peer were probably lost, the network emits `Unreachable { peer }`;
 *  - `from` of a received message is the server that the sender proved or was configured to be, and `incarnation` is
 *    its data directory. If storages have incarnations (`diskStorage`) and the network does not report them, a server
 *    counts only its own vote;
 *  - `run` of a received message is what `run()` of its sender gave for that message. Without it, servers never reach a
 *    new version, and do not detect copies of a directory;
 *  - `Ended` says that the process of a peer has certainly ended, so an election begins at once. A closed connection
 *    alone does not prove that;
 *  - an error ends the server. Use it if the network cannot work at all, for example because its port is taken.
 *
 * `networkOver` makes such a network out of any transport for bytes. `openRaft` and `openStore` accept only that kind.
 *
 * Pass all data from outside through `inbound`. It does not check the `ends` that you give it, so validate an
 * incarnation and a run that come from outside.
 */
export type Network = (message$: Observable<Message>, user?: NetworkUser) => ObservableInput<NetworkEvent>

/**
 * Why a network cannot be used, with a sentence that says what to do.
 *
 * @example
 * const closed: NetworkError = { _tag: 'NetworkFailed', message: 'The channel is closed: open it first.' }
 * const unusable: Network = () => throwError(() => closed) // its server stops, and `stopped$` emits `closed`
 */
export interface NetworkError {
  /**
   * `AddressInUse`: another server has this port or this name. `NetworkFailed`: the network cannot listen, as at an
   * address that is not this machine's. A server also stops with this tag if a message is too long to send, if the
   * `arrived$` of your own network has ended, or if it is a replica that was removed.
   */
  readonly _tag: 'AddressInUse' | 'NetworkFailed'
  readonly message: string
  readonly peer?: NodeId
}
