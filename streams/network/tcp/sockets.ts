import { connect, type Socket } from 'node:net'
import { type Observable, of } from 'rxjs'
import type { Address } from '../../../src/raft/state/address.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { lookup } from '../../base/net/lookups.js'
import type { HandshakeRejection } from './refusal.js'

/** How the connections of a network are made, and what proves which server is at the other end. */
export interface Sockets {
  connect(address: Address): Socket
  /** The event after which we can speak over a socket of `connect`. */
  readonly ready: 'connect' | 'secureConnect'
  /** Emits the socket to speak over with an accepted caller. Fails if there will be none. */
  accept(accepted: Socket): Observable<Socket>
  /** Why we do not believe that `peer` is at the other end, or for null, that any server is. Null if we do. */
  rejection(socket: Socket, peer: NodeId | null): HandshakeRejection | null
}

/** Plain TCP. It believes what a greeting says. */
export const plainSockets: Sockets = {
  connect: ({ host, port }) => connect({ host, port, lookup, noDelay: true }),
  ready: 'connect',
  accept: (accepted) => of(accepted),
  rejection: () => null,
}
