import type { Network } from './network.js'

/**
 * A network that carries the messages of several groups between the same machines. `memoryNetwork().host(id)`
 * is one.
 *
 * @example
 * const joined: HostNetwork = memoryNetwork().host('n1')
 * createRaft({ id: 'n1', network: joined.group(7), storage }) // hears group 7 of the other machines, and nothing else
 */
export interface HostNetwork {
  /** The network as the group with this number uses it. It follows the contract of `Network`. */
  group(group: number): Network
}
