import { from, map, take } from 'rxjs'
import { givenParts } from '../../../../src/products/kv/shards/map.js'
import { memoryTransport, type MemoryTransportOptions } from '../memoryTransport.js'
import type { Transport } from '../transport.js'
import type { ShardedServer } from './shardedServer.js'

/**
 * A transport to machines of a sharded store in the same process. Endpoints are their ids. Give a function if machines
 * come and go. Throws `InvalidOption`.
 *
 * @example
 * const clientOf = (machines: ReadonlyArray<ShardedServer>) =>
 *   createClient({ transport: shardedTransport(machines), endpoints: machines.map(({ id }) => id) })
 */
export const shardedTransport = (
  machines: ReadonlyArray<ShardedServer> | ((id: string) => ShardedServer | undefined),
  options: MemoryTransportOptions = {},
): Transport => {
  const find = typeof machines === 'function' ? machines : (id: string) => machines.find((machine) => machine.id === id)
  const transport = memoryTransport((endpoint) => {
    const [id = '', group = '0'] = endpoint.split('/groups/')
    return find(id)?.server(Number(group))
  }, options)
  return { ...transport, parts: (id) => from(find(id)?.map$ ?? []).pipe(take(1), map(givenParts)) }
}
