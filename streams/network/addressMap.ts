import type { Address } from '../../src/raft/state/address.js'
import { type Configuration, memberOf, members } from '../../src/raft/state/configuration.js'
import { NodeId } from '../../src/raft/ids.js'

/** The address of each server. */
export type AddressMap = ReadonlyMap<NodeId, Address>

/**
 * The addresses that the server `id` calls: `peers` from its operator, and for other members the peer addresses in the
 * configurations of its groups. The map only says where to call. A server that is not in it is still heard (thesis
 * §4.1).
 */
export const addressMap = (
  id: NodeId,
  peers: Readonly<Record<string, Address>>,
  ...configurations: ReadonlyArray<Configuration | null>
): AddressMap => {
  const addresses = new Map<NodeId, Address>()
  for (const [peer, address] of Object.entries(peers)) if (NodeId.is(peer) && peer !== id) addresses.set(peer, address)
  for (const configuration of configurations) {
    for (const member of configuration === null ? [] : members(configuration)) {
      const address = memberOf(configuration!, member)?.peerAddress
      if (address !== undefined && member !== id && !addresses.has(member)) addresses.set(member, address)
    }
  }
  return addresses
}
