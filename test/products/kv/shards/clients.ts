import type { Client } from '../../../../streams/products/kv/client/client.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import { shardedTransport } from '../../../../streams/products/kv/shards/shardedTransport.js'
import { machinesOf } from './cluster.js'

/**
 * Clients of a store with a shard for each prefix, in virtual time. `wait` lets time pass until a promise has ended.
 */
export const clientsOf = (endpoints: ReadonlyArray<string>, prefixes: ReadonlyArray<string>) => {
  const machines = machinesOf(endpoints)
  const { scheduler, random, servers, run } = machines
  machines.startAll()
  run(3_000)
  const divide = (prefix: string): void => {
    machines.server('n1').divide(prefix)
    run(4_000)
  }
  prefixes.forEach(divide)
  const transport = shardedTransport((id) => servers.get(id), { scheduler })
  const newClient = (): Client => createClient({ transport, endpoints, scheduler, random })
  const wait = async <T>(promise: Promise<T>): Promise<T> => {
    let ended = false
    const over = (): void => void (ended = true)
    promise.then(over, over)
    for (let turn = 0; turn < 300 && !ended; turn++) {
      run(50)
      await Promise.resolve()
    }
    return promise
  }
  /** Takes the majority from one group alone. The function starts its machines again. */
  const stopGroup = (group: number): (() => void) => {
    const ids = [...servers].filter(([, machine]) => machine.server(group) !== undefined).map(([id]) => id)
    for (const id of ids.slice(1)) servers.get(id)!.server(group)!.kill()
    run(2_000)
    return () => {
      for (const id of ids.slice(1)) {
        machines.crash(id)
        machines.start(id)
        run(2_000)
      }
    }
  }
  return { ...machines, transport, client: newClient(), newClient, wait, divide, stopGroup }
}

export const keysOf = (page: { readonly items: ReadonlyArray<{ readonly key: string }> }): ReadonlyArray<string> =>
  page.items.map(({ key }) => key)
