import { either } from 'fp-ts'
import { addressByName, nameAt } from '../../src/raft/autopilot/byName.js'
import { isNodeId, type NodeId } from '../../src/raft/ids.js'
import { type Address, addressText, isAddress } from '../../src/raft/state/address.js'
import { isLoopback, isUnspecified } from '../base/net/interfaces.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { shown } from '../../src/options/kind.js'
import { entriesOf, unfitName, writtenAddress, writtenPeer } from './notation.js'

/** The founders: `n1=10.0.0.1:7501,n2=…`, a list of such entries, or addresses by name. With `network`: `n1,n2,n3`. */
export type Peers = string | ReadonlyArray<string> | Readonly<Record<string, string | Address>>

export const defaultPort = 7501
export const maxFounders = 7

const form = 'write n1=10.0.0.1:7501,n2=10.0.0.2:7501,n3=10.0.0.3:7501'

/** `host`, `host:port`, `[::1]:port` or an `Address`. Throws `InvalidOption`. */
export const addressIn = (option: string, given: unknown, port = defaultPort): Address => {
  if (isAddress(given) && nameAt(given) === null) return { host: given.host, port: given.port }
  const read =
    typeof given === 'string' ? writtenAddress(given) : either.left('write a host and a port from 1 to 65535, as in 10.0.0.1:7501')
  if (either.isLeft(read)) throw new InvalidOption(option, `${JSON.stringify(given)} is not an address: ${read.left}`)
  return { host: read.right.host, port: read.right.peerPort ?? port }
}

/** Throws `InvalidOption`. */
export const foundersIn = (peers: unknown): ReadonlyMap<NodeId, Address> => {
  const entries = entriesIn(peers)
  // Each replica with an unset variable would bootstrap a cluster of its own.
  if (entries.length === 0) throw new InvalidOption('peers', `is not set: ${form}, or 'local' for one replica in development`)
  return foundersOf(entries)
}

/** The founders on a user's own network, which have only names. Throws `InvalidOption`. */
export const foundersByName = (peers: unknown): ReadonlyMap<NodeId, Address> => {
  const names: unknown = typeof peers === 'string' ? entriesOf(peers) : peers
  if (peers === 'local' || !Array.isArray(names) || names.length === 0 || !names.every(isNodeId))
    throw new InvalidOption(
      'peers',
      `must have only the names of the founders, because \`network\` is set: write n1,n2,n3, not ${shown(peers)}`,
    )
  return foundersOf(names.map((name) => [name, addressByName(name)]))
}

const foundersOf = (entries: ReadonlyArray<readonly [string, Address]>): ReadonlyMap<NodeId, Address> => {
  const founders = new Map<NodeId, Address>()
  for (const [name, address] of entries) {
    if (!isNodeId(name)) throw new InvalidOption('peers', unfitName(name))
    if (founders.has(name)) throw new InvalidOption('peers', `names ${name} twice`)
    const twin = [...founders].find(([, { host, port }]) => host === address.host && port === address.port)
    if (twin !== undefined) throw new InvalidOption('peers', `gives ${twin[0]} and ${name} the same address`)
    founders.set(name, address)
  }
  if (founders.size === 2) throw new InvalidOption('peers', 'has two names, and two voters survive no failure: name three, or one')
  if (founders.size > maxFounders)
    throw new InvalidOption('peers', `has more than ${maxFounders} names: name three, and the others join by themselves`)
  const hosts = [...founders.values()].map(({ host }) => host)
  const nowhere = hosts.find(isUnspecified)
  if (nowhere !== undefined && hosts.some((host) => !isUnspecified(host) && !isLoopback(host))) throw unreachable('peers', nowhere)
  return founders
}

export const unreachable = (option: string, host: string): InvalidOption =>
  new InvalidOption(
    option,
    `has ${host}, at which no other machine reaches a replica: name its IP or host name. ${host} belongs in \`listen\``,
  )

const entriesIn = (peers: unknown): ReadonlyArray<readonly [string, Address]> => {
  if (peers === undefined || peers === null) return []
  if (typeof peers === 'string') return entriesOf(peers).map(entryIn)
  if (Array.isArray(peers)) return peers.map(entryIn)
  if (typeof peers !== 'object') throw new InvalidOption('peers', `must name the founders: ${form}`)
  return Object.entries(peers).map(([name, address]) => [name, addressIn('peers', address)])
}

/** The port for HTTP is that of the command, so the same list serves both. */
const entryIn = (entry: unknown): readonly [string, Address] => {
  const read = writtenPeer(typeof entry === 'string' ? entry : addressText(addressIn('peers', entry)))
  if (either.isLeft(read)) throw new InvalidOption('peers', `${JSON.stringify(entry)} is not an address: ${read.left}`)
  const { id, host, peerPort: port = defaultPort } = read.right
  return [id, { host, port }]
}
