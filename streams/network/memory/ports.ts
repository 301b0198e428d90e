import type { Subscriber } from 'rxjs'
import { type Incarnation, type NodeId, nodeId } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Run } from '../../../src/raft/state/runs.js'
import type { NetworkEvent } from '../network.js'
import type { Faults } from './faults.js'

/** A machine's port in the network. It stays when its servers leave. */
export interface Port {
  readonly id: NodeId
  readonly links: Map<string, MemoryLink>
  /** By group. */
  readonly endpoints: Map<number, GroupEndpoint>
  isolated: boolean
  /** The messages that wait because the port is held. */
  held: MemoryDelivery[] | null
}

/** The endpoint of one group at a port. */
export interface GroupEndpoint {
  readonly port: Port
  readonly group: number
  events: Subscriber<NetworkEvent> | null
  /** The incarnation of the server that is connected, or was last. */
  incarnation: Incarnation | null
  /** Returns the current run of that server; null if it is not known. */
  run: (() => Run) | null
}

/** One direction between two servers. */
export interface MemoryLink {
  readonly from: Port
  readonly to: Port
  cut: boolean
  inFlight: number
  /**
   * The number of messages in flight that have a due time, and the latest due time among those that keep their order.
   */
  delayed: number
  lastDueMs: number
  /** The groups to which an `Unreachable` is in flight: one per turn is enough. */
  readonly notified: Set<number>
  slowMs: Faults['delayMs'] | null
  /** The number of resets. A message that was sent before the last reset does not arrive. */
  resets: number
}

/**
 * A message on its way over `link`. Without a message it is a notice for the sender: the other process has `ended`, or
 * is `Unreachable`.
 */
export interface MemoryDelivery {
  readonly link: MemoryLink
  readonly group: number
  readonly message: Message | null
  readonly ended?: true
  /** The incarnation of the sender when the message was sent. */
  readonly incarnation: Incarnation | null
  /** The run of the sender at that time, if known. */
  readonly run: Run | null
  readonly delayed: boolean
  /** The number of resets of the link when the message was sent. */
  readonly resets: number
}

export const passes = ({ cut, from, to }: MemoryLink): boolean => !cut && !from.isolated && !to.isolated

/** All ports by name. A port is made when its name is first used. */
export class Ports {
  private readonly ports = new Map<string, Port>()

  port(id: string): Port {
    let port = this.ports.get(id)
    if (port === undefined) {
      port = { id: nodeId(id), links: new Map(), endpoints: new Map(), isolated: false, held: null }
      this.ports.set(id, port)
    }
    return port
  }

  endpoint(id: string, group: number): GroupEndpoint {
    const port = this.port(id)
    let endpoint = port.endpoints.get(group)
    if (endpoint === undefined) port.endpoints.set(group, (endpoint = { port, group, events: null, incarnation: null, run: null }))
    return endpoint
  }

  link(from: string, to: string): MemoryLink {
    return this.linkFrom(this.port(from), to)
  }

  linkFrom(from: Port, to: string): MemoryLink {
    let link = from.links.get(to)
    if (link === undefined) {
      link = { from, to: this.port(to), cut: false, inFlight: 0, delayed: 0, lastDueMs: 0, notified: new Set(), slowMs: null, resets: 0 }
      from.links.set(to, link)
    }
    return link
  }

  all(): ReadonlyArray<Port> {
    return [...this.ports.values()]
  }

  heal(): void {
    for (const port of this.ports.values()) {
      port.isolated = false
      for (const link of port.links.values()) {
        link.cut = false
        link.slowMs = null
      }
    }
  }
}
