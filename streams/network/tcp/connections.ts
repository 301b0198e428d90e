import type { Socket } from 'node:net'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Caller } from './greeting.js'
import type { TcpSession } from './session.js'

interface Accepted {
  readonly socket: Socket
  readonly address: string
  readonly evict: () => void
}

/** The accepted connections that are open. An unauthenticated one has not said hello yet, or is about to close. */
export class Connections {
  private readonly unauthenticated = new Map<Socket, Accepted>()
  /** By name and data directory, oldest first. */
  private readonly admitted = new Map<string, Accepted & Caller>()
  private readonly ofAddress = new Map<string, number>()

  constructor(private readonly session: TcpSession) {}

  /**
   * Admits a connection, and evicts another if it must. Answers null, or a sentence that says why it is refused.
   *
   * At a bound, the oldest unauthenticated connection is closed with `evict`, else the oldest one of a server that is
   * neither a member nor a peer. So a stranger cannot keep members out, neither by waiting nor by taking many names.
   * Another data directory under the name of a member counts as a stranger. A connection that was not admitted is
   * unauthenticated until it has closed.
   */
  enter(socket: Socket, evict: () => void): string | null {
    const { counts, settings } = this.session
    const { id, maxConnections, maxConnectionsPerAddress } = settings
    const address = socket.remoteAddress ?? ''
    const sharing = this.ofAddress.get(address) ?? 0
    const isFull = this.unauthenticated.size + this.admitted.size >= maxConnections
    const isCrowded = sharing >= maxConnectionsPerAddress
    const isAdmitted = (!isFull && !isCrowded) || this.evictOldest(isCrowded ? address : null)

    this.unauthenticated.set(socket, { socket, address, evict })
    this.ofAddress.set(address, sharing + 1)
    counts.connected(1)
    socket.once('close', () => {
      counts.connected(-1)
      this.unauthenticated.delete(socket)
      const left = this.ofAddress.get(address)! - 1
      if (left > 0) this.ofAddress.set(address, left)
      else this.ofAddress.delete(address)
    })
    if (isAdmitted) return null
    return isCrowded
      ? `all ${maxConnectionsPerAddress} connections that ${id} takes from ${address} are in use: raise maxConnectionsPerAddress`
      : `all ${maxConnections} connections of ${id} are in use by servers: raise maxConnections`
  }

  /** A server has one connection: its latest. It makes a new one if the old one died unnoticed. */
  admit(socket: Socket, { from, incarnation }: Caller): void {
    const admitted = { ...this.unauthenticated.get(socket)!, from, incarnation }
    const key = `${incarnation} ${from}`
    this.admitted.get(key)?.socket.destroy()
    this.unauthenticated.delete(socket)
    this.admitted.delete(key) // Deleting it first puts it at the end.
    this.admitted.set(key, admitted)
    this.seen(from, true)
    socket.once('close', () => {
      if (this.admitted.get(key) !== admitted) return
      this.admitted.delete(key)
      const isCalling = [...this.admitted.values()].some((other) => other.from === from)
      this.seen(from, isCalling)
      if (!isCalling && this.session.addressOf(from) === null) this.session.counts.forget(from)
    })
  }

  /** Closes the oldest one from that address, or from any address if it is null. False if there is none. */
  private evictOldest(from: string | null): boolean {
    const isThere = ({ address }: Accepted): boolean => from === null || address === from
    for (const [socket, accepted] of this.unauthenticated) {
      if (!isThere(accepted)) continue
      this.unauthenticated.delete(socket)
      accepted.evict()
      return true
    }
    for (const admitted of this.admitted.values()) {
      if (!isThere(admitted) || this.session.isListed(admitted.from, admitted.incarnation)) continue
      admitted.evict()
      return true
    }
    return false
  }

  private seen(peer: NodeId, receiving: boolean): void {
    this.session.counts.of(peer).receiving = receiving
    this.session.counts.changed$.next()
  }
}
