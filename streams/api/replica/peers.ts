import { isIP } from 'node:net'
import { isNodeId, type NodeId } from '../../../src/raft/ids.js'
import { type Address, isAddress } from '../../../src/raft/state/address.js'
import { InvalidOption } from '../../base/options/invalidOption.js'

/** The founders: `n1=10.0.0.1:7501,n2=…`, a list of such entries, or addresses by name. */
export type Peers = string | ReadonlyArray<string> | Readonly<Record<string, string | Address>>

export const defaultPort = 7501
const maxFounders = 7

const form = 'write n1=10.0.0.1:7501,n2=10.0.0.2:7501,n3=10.0.0.3:7501'

/** `host`, `host:port`, `[::1]:port` or an `Address`. Throws `InvalidOption`. */
export const addressIn = (option: string, given: unknown, port = defaultPort): Address => {
  const match = typeof given === 'string' ? /^(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?$/i.exec(given.trim()) : null
  const address = match === null ? given : { host: match[1] ?? match[2], port: Number(match[3] ?? port) }
  if (isAddress(address)) return { host: address.host, port: address.port }
  throw new InvalidOption(option, `${JSON.stringify(given)} is no address: write a host and a port from 1 to 65535, as in 10.0.0.1:7501`)
}

/** Throws `InvalidOption`. */
export const foundersIn = (peers: unknown): ReadonlyMap<NodeId, Address> => {
  const entries = entriesIn(peers)
  // Each replica with an unset variable would found a cluster of its own.
  if (entries.length === 0) throw new InvalidOption('peers', `is not set: ${form}, or 'local' for one replica in development`)
  const founders = new Map<NodeId, Address>()
  for (const [name, address] of entries) {
    if (!isNodeId(name)) throw new InvalidOption('peers', `the name ${JSON.stringify(name)} must match [a-z0-9][a-z0-9._-]{0,63}`)
    if (founders.has(name)) throw new InvalidOption('peers', `names ${name} twice`)
    const twin = [...founders].find(([, { host, port }]) => host === address.host && port === address.port)
    if (twin !== undefined) throw new InvalidOption('peers', `gives ${twin[0]} and ${name} the same address`)
    founders.set(name, address)
  }
  if (founders.size === 2) throw new InvalidOption('peers', 'has two names, and two voters survive no failure: name three, or one')
  if (founders.size > maxFounders)
    throw new InvalidOption('peers', `has more than ${maxFounders} names: name three, and the others join by themselves`)
  return founders
}

const entriesIn = (peers: unknown): ReadonlyArray<readonly [string, Address]> => {
  if (peers === undefined || peers === null) return []
  if (typeof peers === 'string')
    return entriesIn(
      peers
        .replaceAll(/\s*=\s*/g, '=')
        .split(/[\s,]+/)
        .filter(Boolean),
    )
  if (Array.isArray(peers)) return peers.map(entryIn)
  if (typeof peers !== 'object') throw new InvalidOption('peers', `must name the founders: ${form}`)
  return Object.entries(peers).map(([name, address]) => [name, addressIn('peers', address)])
}

/** A host name begins with the name of its replica, as that of a pod does. */
const entryIn = (entry: unknown): readonly [string, Address] => {
  const named = typeof entry === 'string' ? /^([^=]*)=(.*)$/.exec(entry) : null
  if (named !== null) return [named[1]!, addressIn('peers', named[2])]
  const address = addressIn('peers', entry)
  if (isIP(address.host) !== 0 || address.host === 'localhost') throw new InvalidOption('peers', `${address.host} needs a name: ${form}`)
  return [address.host.split('.')[0]!.toLowerCase(), address]
}

export const isLoopback = (host: string): boolean => host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'))
