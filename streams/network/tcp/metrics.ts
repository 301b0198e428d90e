import type { NodeId } from '../../../src/raft/ids.js'
import type { Rejected } from '../network.js'

/** The state of a server's links, and counts since the network was made. */
export interface TcpMetrics {
  /** Connections accepted and open. */
  readonly connections: number
  readonly rejected: Readonly<Record<Exclude<Rejected['kind'], 'removed'>, number>>
  /** Sorted by name. */
  readonly peers: ReadonlyArray<PeerMetrics>
}

/** The traffic between this server and one other. */
export interface PeerMetrics {
  readonly peer: NodeId
  /** True while our connection to it is open: what we send arrives. */
  readonly sending: boolean
  /** True while its connection to us is open. */
  readonly receiving: boolean
  /** How many times we tried to connect, and why we are not connected; null if we are. */
  readonly attempts: number
  readonly trouble: string | null
  /** Frames with messages, and their bytes. The heartbeats of several groups share a frame. */
  readonly framesOut: number
  readonly bytesOut: number
  /** Frames with messages, and all bytes over either connection. */
  readonly framesIn: number
  readonly bytesIn: number
  /** Messages that wait to be sent. */
  readonly queuedMessages: number
  readonly queuedBytes: number
  /** Messages that were never sent. */
  readonly dropped: number
  /**
   * Messages that were refused. Before the first leader, our own call must have reached the sender's data directory.
   */
  readonly unauthenticated: number
  /** Messages for a group that has no server here. They are dropped. */
  readonly unknownGroup: number
  /** The protocol version on our connection to it; null while there is no connection. */
  readonly version: number | null
}
