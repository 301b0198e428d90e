import { NodeId } from '../../src/raft/ids.js'
import { type Address, Host, Port } from '../../src/raft/state/address.js'
import { hostName } from './hostName.js'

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

// An IPv6 address needs brackets.
const notation = /^([^=]+)=(\[[0-9a-fA-F:.%]+\]|[^:/[\]\s]+):(\d{1,5})\/(\d{1,5})$/

/**
 * Reads `n1=10.0.0.1:7501/7401`; null for any other text.
 *
 * @example
 * peer('n1=[::1]:7501/7401') // { id: 'n1', host: '::1', peerPort: 7501, httpPort: 7401 }
 */
export const peer = (text: string): Peer | null => {
  const [, id, bracketed, peerPort, httpPort] = notation.exec(text) ?? []
  if (id === undefined || bracketed === undefined || !NodeId.is(id)) return null
  const host = hostName(bracketed.replace(/^\[|\]$/g, ''))
  const [raft, http] = [Number(peerPort), Number(httpPort)]
  return Host.is(host) && Port.is(raft) && Port.is(http) ? { id, host, peerPort: raft, httpPort: http } : null
}

/** Reads `10.0.0.4:7501/7401`; null for any other text. */
export const ownAddress = (text: string): Omit<Peer, 'id'> | null => {
  const read = peer(`self=${text}`)
  return read && { host: read.host, peerPort: read.peerPort, httpPort: read.httpPort }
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
