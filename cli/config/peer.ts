import { either } from 'fp-ts'
import type { NodeId } from '../../src/raft/ids.js'
import type { Address } from '../../src/raft/state/address.js'
import { type WrittenAddress, writtenAddress, writtenPeer } from '../../streams/replica/notation.js'
import { defaultPort } from '../../streams/replica/peers.js'

/** A server of the cluster and its addresses. */
export interface Peer {
  readonly id: NodeId
  readonly host: string
  /** The port for other servers, over TCP. */
  readonly peerPort: number
  /** The port for clients, over HTTP. */
  readonly httpPort: number
}

export const peerNotation = 'NAME=HOST:PEER-PORT/HTTP-PORT'

/** The command has no default ports: a single one could be meant for servers or for clients. */
const withPorts = <A extends WrittenAddress>(read: either.Either<string, A>): either.Either<string, A & Omit<Peer, 'id'>> => {
  if (either.isLeft(read)) return read
  const { peerPort, httpPort } = read.right
  if (peerPort !== undefined && httpPort !== undefined) return either.right({ ...read.right, peerPort, httpPort })
  return either.left('write the port for servers and the one for clients, as in 10.0.0.1:7501/7401')
}

/** Reads `n1=10.0.0.1:7501/7401`. Left: what is wrong with it. */
export const readPeer = (text: string): either.Either<string, Peer> => withPorts(writtenPeer(text))

/** Reads `10.0.0.4:7501/7401`. Left: what is wrong with it. */
export const ownAddress = (text: string): either.Either<string, Omit<Peer, 'id'>> => withPorts(writtenAddress(text))

/**
 * The same as `readPeer`, and null for any other text.
 *
 * @example
 * peer('n1=[::1]:7501/7401') // { id: 'n1', host: '::1', peerPort: 7501, httpPort: 7401 }
 */
export const peer = (text: string): Peer | null => either.getOrElseW(() => null)(readPeer(text))

/** A replica of `openStore` or `openRaft`. Without an `id`, any replica may answer there. */
export interface ReplicaAddress {
  readonly id: NodeId | null
  readonly address: Address
}

export const peerAddressOf = ({ host, peerPort: port = defaultPort }: WrittenAddress): Address => ({ host, port })

/** Reads an entry of the option `peers`, or an address alone. Left: what is wrong with it. */
export const readReplica = (text: string): either.Either<string, ReplicaAddress> => {
  if (text === 'local') return either.left("a replica with `peers: 'local'` is found by its directory: give --data DIR in place of this")
  const read: either.Either<string, WrittenAddress & { readonly id?: NodeId }> = text.includes('=')
    ? writtenPeer(text)
    : writtenAddress(text)
  return either.isLeft(read) ? read : either.right({ id: read.right.id ?? null, address: peerAddressOf(read.right) })
}

/** Its addresses as they stand in the configuration. */
export const addressesOf = ({ host, peerPort, httpPort }: Peer): { readonly peerAddress: Address; readonly clientAddress: Address } => ({
  peerAddress: { host, port: peerPort },
  clientAddress: { host, port: httpPort },
})

/** The same server as a member in the configuration. */
export const asMember = (one: Peer) => ({ id: one.id, ...addressesOf(one) })

/** The address at which a server answers clients, without a scheme. */
export const endpointOf = ({ host, httpPort }: Peer): string => `${inUrl(host)}:${httpPort}`

export const inUrl = (host: string): string => (host.includes(':') ? `[${host}]` : host)

/** n1, n2, n3 … on this machine: HTTP from port `portBase` + 1 on, servers from `portBase` + 101 on. */
export const localPeers = (portBase: number, count = 3): ReadonlyArray<Peer> =>
  Array.from({ length: count }, (_, i) => i + 1).map((n) => ({
    id: `n${n}` as NodeId,
    host: '127.0.0.1',
    peerPort: portBase + 100 + n,
    httpPort: portBase + n,
  }))
