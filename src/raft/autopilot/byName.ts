import { isNodeId, type NodeId } from '../ids.js'
import { type Address, addressText } from '../state/address.js'

/*
 * A user's own network reaches a replica by its name, but statuses and configurations hold addresses. So the name is
 * written as a host that no machine can have, such as `<n1>`.
 */

export const addressByName = (id: NodeId): Address => ({ host: `<${id}>`, port: 1 })

/** The name that `addressByName` has put into an address; null for the address of a machine. */
export const nameAt = ({ host }: Address): NodeId | null => {
  const name = /^<(.+)>$/.exec(host)?.[1]
  return isNodeId(name) ? name : null
}

/** `n1 at 10.0.0.1:7501`, or only `n1`. */
export const replicaText = (id: NodeId, address: Address): string => (nameAt(address) === null ? `${id} at ${addressText(address)}` : id)
