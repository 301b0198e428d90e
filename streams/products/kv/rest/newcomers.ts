import { type Address, isSameAddress } from '../../../../src/raft/state/address.js'
import { membersOf } from '../../../../src/raft/state/configuration.js'
import type { NewMachine } from '../../../../src/products/kv/shards/map.js'
import { urlAt } from '../../../base/http/connector.js'
import { present } from '../../../base/rx/present.js'
import type { ShardedServer } from '../shards/shardedServer.js'

/* Slips in the addresses of a server that joins or moves. Each check gives a sentence that says what to do, or null. */

/** A host must fit into a URL, since servers send clients there. Only peers may use the zone of an IPv6 address. */
export const hostProblem = ({ id, peerAddress, clientAddress }: NewMachine): string | null => {
  const hosts = [peerAddress?.host.replace(/(?<=:.*)%[\w.-]+$/, ''), clientAddress?.host]
  const unfit = hosts.find(
    (host) => host !== undefined && (/[/\\?#@]/.test(host) || !URL.canParse(urlAt({ host, port: 1, isSecure: false }))),
  )
  return unfit === undefined ? null : `${JSON.stringify(unfit)} is not a host: give ${id} a host name or an IP address, without a port.`
}

/** Why no server would reach a machine that joins a sharded store. `peers` are those that the operator has named. */
export const unreachable = (
  { raft, map$ }: Pick<ShardedServer, 'raft' | 'map$'>,
  peers: Readonly<Record<string, unknown>>,
  { id, peerAddress }: NewMachine,
  leaving: ReadonlyArray<string> = [],
): string | null => {
  const configuration = present(raft.configuration$)
  const members = configuration === null ? [] : membersOf(configuration)
  const own = members.find((member) => member.id === id)
  if (peerAddress === undefined) {
    const needsAddress = own === undefined && !Object.hasOwn(peers, id) && members.some((member) => member.peerAddress !== undefined)
    return needsAddress ? `No server knows where ${id} is: join it with its addresses, as ${id}=HOST:PEER-PORT/HTTP-PORT.` : null
  }
  const isThere = (address: Address | undefined): boolean => address !== undefined && isSameAddress(address, peerAddress)
  const other = members.find((member) => member !== own && !leaving.includes(member.id) && isThere(member.peerAddress))
  if (other !== undefined) return `${other.id} has the address ${peerAddress.host}:${peerAddress.port}: give ${id} its own.`
  const hasJoined = !leaving.includes(id) && own?.peerAddress !== undefined && present(map$)?.machines[id]?.isDrained === false
  return hasJoined && !isThere(own.peerAddress)
    ? `${id} has joined with another address: run \`rxraft shards leave ${id}\` first, or start each server with the new one in --peers.`
    : null
}
