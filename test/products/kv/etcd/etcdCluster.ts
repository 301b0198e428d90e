import { filter, firstValueFrom, lastValueFrom, map, type Observable, of, Subscription } from 'rxjs'
import { commandVersion } from '../../../../src/products/kv/versions.js'
import { stateMachineVersionOf } from '../../../../src/raft/state/configuration.js'
import type { Message } from '../../../../streams/products/kv/etcd/protobuf.js'
import { Status } from '../../../../streams/products/kv/etcd/status.js'
import { httpCluster } from '../rest/httpCluster.js'
import { GrpcClient } from '../../../harnesses/etcdCompare/client.js'
import { listen } from './listen.js'

export type EtcdCluster = Awaited<ReturnType<typeof etcdCluster>>

/** Three servers that answer HTTP and etcd's API. Two of them are followers, which pass writes on to the leader. */
export const etcdCluster = async (...options: Parameters<typeof httpCluster>) => {
  const cluster = await httpCluster(...options)
  const lifetime = new Subscription(cluster.close)
  const leader = await cluster.leader()
  const { configuration$ } = cluster.servers.get(leader)!.raft
  await firstValueFrom(configuration$.pipe(filter((agreed) => stateMachineVersionOf(agreed) === commandVersion)))
  const ports: Record<string, number> = {}
  const clients = new Map<string, GrpcClient>()
  const clientUrls = { n1: 'http://10.0.0.1:2379' }
  for (const [id, server] of cluster.servers) {
    const { port } = await listen({ server, port: 0, peers: cluster.peers, clientUrls }, lifetime)
    const client = new GrpcClient(port)
    lifetime.add(() => client.close())
    ports[id] = port
    clients.set(id, client)
  }
  return {
    ...cluster,
    close: () => lifetime.unsubscribe(),
    leaderId: leader,
    /** The client of each server. */
    clients: clients as ReadonlyMap<string, GrpcClient>,
    hosts: Object.values(ports).map((port) => `127.0.0.1:${port}`),
    hostOf: (id: string) => `127.0.0.1:${ports[id]}`,
  }
}

/** The responses of a method. */
export const responses = <Request, Response>(
  client: GrpcClient,
  path: string,
  [request, response]: readonly [Message<Request>, Message<Response>],
  value: Request,
  token?: string,
): Observable<Response> => client.call(path, of(request.encode(value)), token).pipe(map(response.decode))

/** The last response of a method, or the sentence of its error. */
export const answer = async <Request, Response>(...call: Parameters<typeof responses<Request, Response>>): Promise<Response | string> => {
  try {
    return await lastValueFrom(responses(...call))
  } catch (error) {
    if (error instanceof Status) return error.message
    throw error
  }
}
