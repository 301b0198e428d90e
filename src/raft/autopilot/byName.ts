import type { NodeId } from '../ids.js'
import { type Address, addressText } from '../state/address.js'

/*
 * A user's own network reaches a replica by its name. Statuses and configurations have addresses, so there the name
 * stands as a host that no machine can have.
 */

export const addressByName = (id: NodeId): Address => ({ host: `<${id}>`, port: 1 })

/** The name for which an address stands; null for that of a machine. */
export const nameAt = ({ host }: Address): NodeId | null => (/^<(.+)>$/.exec(host)?.[1] as NodeId | undefined) ?? null

/** `n1 at 10.0.0.1:7501`, or only `n1`. */
export const replicaText = (id: NodeId, address: Address): string => (nameAt(address) === null ? `${id} at ${addressText(address)}` : id)
