import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request as httpRequest } from 'node:http'
import { combineLatest, filter, firstValueFrom, identity, map, Subscription } from 'rxjs'
import { kvHttp, type KvListening } from '../../../../streams/products/kv/rest/http.js'
import type { KvHttpOptions } from '../../../../streams/products/kv/rest/options.js'
import { createKvServer, type KvServer, type KvServerOptions } from '../../../../streams/products/kv/server/kvServer.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { ids } from '../server/cluster.js'
import type { Network } from '../../../../streams/network/network.js'
import { present } from '../../../../streams/base/rx/present.js'
import { ignoreStalls } from '../../../stalls.js'

export interface Answer {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
  readonly text: string
}

export interface Ask {
  readonly method?: string
  readonly path: string
  readonly headers?: OutgoingHttpHeaders
  readonly body?: string | Uint8Array
}

/** Sends a request on a connection of its own. */
export const ask = (url: string, { method = 'GET', path, headers = {}, body }: Ask): Promise<Answer> =>
  new Promise((resolve, reject) => {
    const { hostname, port } = new URL(url)
    const request = httpRequest({ agent: false, host: hostname, port, method, path, headers }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('error', reject)
      response.on('end', () => {
        const whole = Buffer.concat(chunks)
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: whole, text: whole.toString() })
      })
    })
    request.on('error', reject)
    request.end(body)
  })

export const listen = (options: KvHttpOptions, subscription: Subscription): Promise<KvListening> =>
  new Promise((resolve, reject) => {
    subscription.add(kvHttp(options).subscribe({ next: resolve, error: reject }))
  })

/** Its disk seems to have been writing for long, so a follower has the leader execute writes. */
const withSlowDisk = (server: KvServer): KvServer => {
  const pending = [{ askedAt: Number.MIN_SAFE_INTEGER }]
  const state$ = server.raft.state$.pipe(map((state) => ({ ...state, writeProgress: { pending } })))
  return { ...server, raft: { ...server.raft, state$: state$ as never } }
}

/** Its store seems to be far behind its log. */
const rebuilding = (server: KvServer): KvServer => {
  const state$ = server.raft.state$.pipe(map((state) => ({ ...state, commitIndex: state.commitIndex + 1_000 })))
  return { ...server, raft: { ...server.raft, state$: state$ as never } }
}

const seemings = { HaveSlowDisks: withSlowDisk, Rebuild: rebuilding }

/** Three servers in memory, on the real clock. Each has an HTTP server on loopback. */
export const httpCluster = async (
  httpOptions: Partial<KvHttpOptions> = {},
  {
    running = ids,
    seemsTo = null,
    around = identity,
    keepsLeader = false,
    ...serverOptions
  }: Partial<KvServerOptions> & {
    readonly running?: ReadonlyArray<string>
    readonly seemsTo?: keyof typeof seemings | null
    /** True: the first leader stays, however long this process stalls. */
    readonly keepsLeader?: boolean
    readonly around?: (network: Network) => Network
  } = {},
) => {
  ignoreStalls()
  const network = memoryNetwork()
  const subscription = new Subscription()
  const peers: Record<string, string> = {}
  const servers = new Map<string, KvServer>()
  const listening = new Map<string, KvListening>()
  const isLed = (): boolean => [...servers.values()].some(({ raft }) => present(raft.role$) === 'Leader')
  const withoutElections =
    (given: Network): Network =>
    (message$, user) =>
      given(message$.pipe(filter(({ _tag }) => _tag !== 'PreVote' || !isLed())), user)
  for (const id of running) {
    const joined = around(network.join(id))
    const steady = keepsLeader && { checkQuorum: false, network: withoutElections(joined) }
    const server = createKvServer({ ...serverOptions, id, network: joined, storage: memoryStorage(ids), ...steady })
    server.start()
    subscription.add(() => server.kill())
    servers.set(id, server)
    const seen = seemsTo === null ? server : seemings[seemsTo](server)
    const face = await listen({ server: seen, port: 0, peers, ...httpOptions }, subscription)
    listening.set(id, face)
    peers[id] = face.url
  }

  const urlOf = (id: string): string => listening.get(id)!.url
  return {
    network,
    peers,
    servers,
    listening,
    urlOf,
    /** The id of the leader, once all running servers agree on it and have the history of the store. */
    leader: async (): Promise<string> => {
      const all = [...servers.values()]
      await Promise.all(all.map(({ store$ }) => firstValueFrom(store$.pipe(filter(({ historyId }) => historyId !== null)))))
      const known$ = combineLatest(all.map(({ raft }) => raft.leader$))
      const [leader] = await firstValueFrom(known$.pipe(filter((known) => known.every((id) => id !== null && id === known[0]))))
      return leader!
    },
    ask: (id: string, request: Ask): Promise<Answer> => ask(urlOf(id), request),
    close: () => subscription.unsubscribe(),
  }
}

export type HttpCluster = Awaited<ReturnType<typeof httpCluster>>

export const errorOf = ({ text }: Answer): { readonly tag: string; readonly message: string } =>
  (JSON.parse(text) as { readonly error: { readonly tag: string; readonly message: string } }).error
