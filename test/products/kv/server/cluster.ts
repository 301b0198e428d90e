import { type Observable } from 'rxjs'
import type { Client } from '../../../../streams/products/kv/client/client.js'
import { createClient } from '../../../../streams/products/kv/client/createClient.js'
import type { ClientOptions } from '../../../../streams/products/kv/client/options.js'
import { createKvServer, type KvServer, type KvServerOptions } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryTransport } from '../../../../streams/products/kv/memoryTransport.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { seededRandom, virtualTime } from '../../../virtualTime.js'
import { progressOf } from '../../../progress.js'

export const ids = ['n1', 'n2', 'n3'] as const

/**
 * Three servers in virtual time, with disks that survive `crash`. `built` gets each server before it starts.
 * `optionsOf` gives one server options of its own.
 */
export const virtualCluster = (
  seed = 1,
  serverOptions: Partial<KvServerOptions> = {},
  built: (server: KvServer) => void = () => undefined,
  optionsOf: (id: string) => Partial<KvServerOptions> = () => ({}),
) => {
  const { scheduler, random, network, run } = virtualTime(seededRandom(seed))
  const disks = new Map(ids.map((id) => [id as string, memoryStorage(ids)]))
  const servers = new Map<string, KvServer>()

  const start = (id: string): KvServer => {
    const server = createKvServer({
      ...serverOptions,
      storage: disks.get(id)!,
      ...optionsOf(id),
      id,
      network: network.join(id),
      scheduler,
      random,
    })
    servers.set(id, server)
    built(server)
    server.start()
    return server
  }
  ids.forEach(start)

  const crash = (id: string): void => {
    servers.get(id)?.kill()
    servers.delete(id)
  }

  const transport = memoryTransport((id) => servers.get(id), { scheduler, progressMs: 1_000 })
  const running = (): ReadonlyArray<KvServer> => [...servers.values()]

  return {
    scheduler,
    random,
    network,
    transport,
    servers: running,
    server: (id: string): KvServer => servers.get(id)!,
    start,
    /** Crashes a server: its memory is lost, and it no longer answers. */
    crash,
    /** Begins another cluster under the same names, with empty disks. */
    renew: (): void => {
      ids.forEach(crash)
      for (const id of ids) disks.set(id, memoryStorage(ids))
      ids.forEach(start)
    },
    run,
    leader: (): KvServer => {
      const leading = running().filter(({ raft }) => last(raft.role$) === 'Leader')
      const newest = leading.sort((a, b) => last(b.raft.state$)!.currentTerm - last(a.raft.state$)!.currentTerm)[0]
      if (newest === undefined) throw new Error('no server leads')
      return newest
    },
    client: (options: Partial<ClientOptions> = {}): Client => createClient({ transport, endpoints: ids, scheduler, random, ...options }),
  }
}

export type VirtualCluster = ReturnType<typeof virtualCluster>

/** The present value of a stream that replays; undefined if there is none. */
export const last = <T>(stream$: Observable<T>): T | undefined => {
  let value: T | undefined
  progressOf(stream$)
    .subscribe((next) => (value = next))
    .unsubscribe()
  return value
}

/** Everything that a stream emits from now on, and how it ended. */
export const record = <T>(stream$: Observable<T>) => {
  const recorded = { values: [] as T[], error: undefined as unknown, completed: false, stop: () => subscription.unsubscribe() }
  const subscription = progressOf(stream$).subscribe({
    next: (value) => recorded.values.push(value),
    error: (error: unknown) => (recorded.error = error),
    complete: () => (recorded.completed = true),
  })
  return recorded
}

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
export const text = (value: Uint8Array): string => new TextDecoder().decode(value)
