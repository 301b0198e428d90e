import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { isReplicaIn } from '../../storage/replica.js'
import type { Caller } from './greeting.js'
import { Outbox, type OutboxLimits } from './outbox.js'

/**
 * The queues to other servers: one for each server that is called, and one for each connection of a server that has no
 * address. So there are at most as many as entries in the address map and accepted connections (`maxConnections`).
 */
export class Outboxes {
  private readonly called = new Map<NodeId, Outbox>()
  /** By name and data directory. The last one to call is at the end. */
  private readonly answered = new Map<NodeId, Map<Incarnation, Outbox>>()

  constructor(private readonly limits: OutboxLimits) {}

  /**
   * Picks the queue of a message: our own call if the peer has an address, else the connection by which it called. If
   * two data directories have called under one name, the one that is `named` gets the message, else the last. So no
   * stranger can take a member's messages by calling under its name.
   */
  to(peer: NodeId, named: Incarnation | null): Outbox | undefined {
    const called = this.called.get(peer)
    if (called !== undefined) return called
    const answered = [...(this.answered.get(peer) ?? [])]
    const [, outbox] = answered.find(([directory]) => named !== null && isReplicaIn(directory, named)) ?? answered.at(-1) ?? []
    return outbox
  }

  /** The number and the bytes of the messages that wait for a peer. */
  waitingFor(peer: NodeId): Pick<Outbox, 'size' | 'bytes'> {
    const outboxes = [this.called.get(peer), ...(this.answered.get(peer)?.values() ?? [])]
    return {
      size: outboxes.reduce((sum, outbox) => sum + (outbox?.size ?? 0), 0),
      bytes: outboxes.reduce((sum, outbox) => sum + (outbox?.bytes ?? 0), 0),
    }
  }

  /** Makes the queue of a peer that is called from now on. */
  call(peer: NodeId): Outbox {
    const outbox = new Outbox(this.limits)
    this.called.set(peer, outbox)
    return outbox
  }

  /** Removes the queue of a peer that is no longer called. Answers how many messages were dropped. */
  hangUp(peer: NodeId): number {
    const outbox = this.called.get(peer)
    this.called.delete(peer)
    return outbox?.clear() ?? 0
  }

  /** Makes the queue for answers to a peer that has called. */
  answer({ from, incarnation }: Caller): Outbox {
    const outbox = new Outbox(this.limits)
    const ofName = this.answered.get(from) ?? new Map<Incarnation, Outbox>()
    ofName.delete(incarnation) // Deleting it first puts it at the end.
    this.answered.set(from, ofName.set(incarnation, outbox))
    return outbox
  }

  /** Removes this queue when its connection has closed. Answers how many messages were dropped. */
  forget({ from, incarnation }: Caller, outbox: Outbox): number {
    const ofName = this.answered.get(from)
    if (ofName?.get(incarnation) === outbox) ofName.delete(incarnation)
    if (ofName?.size === 0) this.answered.delete(from)
    return outbox.clear()
  }

  clear(): void {
    for (const outbox of this.called.values()) outbox.clear()
    for (const ofName of this.answered.values()) for (const outbox of ofName.values()) outbox.clear()
  }
}
