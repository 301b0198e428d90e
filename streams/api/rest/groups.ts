import type { IncomingMessage, ServerResponse } from 'node:http'
import { either } from 'fp-ts'
import { defer, filter, merge, mergeMap, shareReplay, take, tap, timer } from 'rxjs'
import { rootGroup } from '../../../src/kv/part.js'
import { groupIn, type ShardMap } from '../../../src/shards/map.js'
import { type Connector, originOf } from '../../base/http/connector.js'
import { decodePiece, splitUrl } from '../../base/http/path.js'
import type { Handle } from '../../base/http/pipelining.js'
import { reply } from '../../base/http/send.js'
import { present } from '../../base/rx/present.js'
import type { ShardedServer } from '../../shards/shardedServer.js'
import type { KvServer } from '../../kv/server/kvServer.js'
import { groupEndpoint } from '../../kv/transport.js'
import { uncertifiedHeader } from './handler.js'
import type { HttpContext } from './httpContext.js'
import { machineMembers } from './machineMembers.js'
import { misdirected, noAnswer, noSuchPath, outcomeUnknown } from './refused.js'
import { subscribeFor } from '../../base/http/requestScope.js'

/** What answers the requests for one server. */
export interface GroupHandler {
  readonly context: HttpContext
  readonly handle: Handle
  /** The same for requests that are about the machine, whatever groups it has. */
  readonly handleForMachine: Handle
  readonly stop: () => void
}

/** A machine passes a request on once. This header says that another one did. */
const passedHeader = 'rxraft-passed'

/** The routes that are about keys or users. All others are about the machine. */
const ofGroups = /^\/v1\/(kv|watch|txn|batch|session|leases|backup|transfer|login|auth|users|roles)\b/

/** The headers that belong to one connection. */
const ofConnection: ReadonlySet<string> = new Set(['host', 'connection', 'keep-alive', 'transfer-encoding', 'upgrade'])

/**
 * Answers for all groups of a sharded store: `/groups/7/v1/kv/a` asks group 7, and `/v1/kv/a` the group that has the
 * key. A group without a replica here is asked at another machine. `handlerOf` makes the handler for a server.
 */
export const groupsHandler = (
  main: GroupHandler,
  groups: ShardedServer,
  connector: Connector,
  handlerOf: (server: KvServer) => GroupHandler,
): Handle => {
  const { context } = main
  const { answerTimeoutMs, leaderWaitMs, scheduler } = context.options
  const handlers = new Map<KvServer, GroupHandler>([[context.options.server, main]])
  const at = (server: KvServer): GroupHandler => {
    const known = handlers.get(server)
    if (known !== undefined) return known
    const handler = handlerOf(server)
    handlers.set(server, handler)
    // Requests that it has taken still get an answer.
    const answered$ = merge(timer(answerTimeoutMs, scheduler), context.closing$.pipe(filter((isClosing) => isClosing))).pipe(take(1))
    server.raft.stopped$
      .pipe(
        tap(() => handlers.delete(server)),
        mergeMap(() => answered$),
      )
      .subscribe(() => handler.stop())
    return handler
  }
  const route: Handle = (req, res) => {
    const map = present(groups.map$)
    const { group, url } = targetOf(req.url ?? '/', map)
    const server = groups.server(group ?? rootGroup)
    // Group 0 may have come back to this machine with another server.
    if (group === null) return (server === undefined ? main : at(server)).handleForMachine(req, res)
    // It refuses. A request that is passed on would have the certificate of this server.
    if (!context.isCertified(req.socket)) return main.handle(req, res)
    req.url = url
    const planned = map && groupIn(map, group)
    if (server !== undefined && !(planned && isOutside(server, planned) && ofGroups.test(url))) return at(server).handle(req, res)
    const leader = planned?.leader ?? null
    const origin = leader === null ? null : context.addresses.urlOf(leader)
    if (planned === undefined && !isOfOwnClient(url)) return reply(context, res, noSuchPath)
    if (origin === null || isOfOwnClient(url) || req.headers[passedHeader] !== undefined)
      return reply(context, res, misdirected({ _tag: 'NotLeader', leader }, context.addresses))
    passOn(context, connector, { req, res, leader, to: groupEndpoint(origin, group) })
  }
  // After a start the map is empty or old, and would lead to group 0. Without a leader of the map it has to do.
  const mapRead$ = defer(() => machineMembers(groups, context.options).members(leaderWaitMs)).pipe(
    shareReplay({ bufferSize: 1, refCount: false }),
  )
  let isMapRead = false
  return (req, res) => {
    if (isMapRead || !needsMap(req.url ?? '/', groups)) return route(req, res)
    subscribeFor(res, mapRead$, () => {
      isMapRead = true
      route(req, res)
    })
  }
}

/** Our own client finds the leader by itself, so it need not wait here. Others would not know what to do. */
const isOfOwnClient = (url: string): boolean => url.startsWith('/v1/batch')

/** False for requests about this machine, for those that name a group which it has, and for our own client. */
const needsMap = (url: string, groups: ShardedServer): boolean => {
  const { group, url: within } = targetOf(url, null)
  return group !== null && !isOfOwnClient(within) && (ofGroups.test(url) || groups.server(group) === undefined)
}

/** True for a replica that is outvoted, or that joins or leaves its group and hears no leader. It cannot answer. */
const isOutside = (server: KvServer, { wanted, replicas, leader }: ShardMap['groups'][number]): boolean => {
  const { id, raft } = server
  if (leader === null || leader === id) return false
  return server.isOutvoted() || ((replicas[id] !== 'Member' || !wanted.includes(id)) && present(raft.leader$) === null)
}

/** The group of a request, and its URL there. Null: it is about this machine. */
const targetOf = (url: string, map: ShardMap | null): { readonly group: number | null; readonly url: string } => {
  const named = /^\/groups\/(\d{1,10})(\/.*)$/.exec(url)
  if (named !== null) return { group: Number(named[1]), url: named[2]! }
  if (!ofGroups.test(url)) return { group: null, url }
  const { path, query } = splitUrl(url)
  const piece = /^\/v1\/kv\/([^/]+)/.exec(path)?.[1] ?? /(?:^|&)prefix=([^&]*)/.exec(query)?.[1] ?? ''
  const key = decodePiece(piece)
  const holders =
    map === null || either.isLeft(key) ? [] : map.groups.filter((one) => one.keys === 'Held' && key.right.startsWith(one.prefix))
  return { group: holders.sort((a, b) => b.prefix.length - a.prefix.length)[0]?.group ?? rootGroup, url }
}

/** A write that has left this machine may be done, also if its answer is lost. */
const passOn = (
  context: HttpContext,
  connector: Connector,
  {
    req,
    res,
    leader,
    to,
  }: { readonly req: IncomingMessage; readonly res: ServerResponse; readonly leader: string | null; readonly to: string },
): void => {
  const headers = { ...withoutConnection(req.headers), [passedHeader]: context.options.server.id }
  const { method = 'GET' } = req
  const target = originOf(to)
  const request = connector.request(target, { method, path: req.url ?? '/', headers })
  let mayHaveArrived = false
  request.on('socket', (socket) => {
    if (socket.connecting) socket.once(target.isSecure ? 'secureConnect' : 'connect', () => (mayHaveArrived = true))
    else mayHaveArrived = true
  })
  request.on('response', (response) => {
    if (response.headers[uncertifiedHeader] === undefined)
      return reply(context, res, {
        status: response.statusCode ?? 0,
        headers: withoutConnection(response.headers) as Readonly<Record<string, string>>,
        body: { _tag: 'PassedOn', from: response },
      })
    // Its --client-ca lacks the authority of the servers. The client has a certificate, and can go there itself.
    response.resume()
    reply(context, res, misdirected({ _tag: 'NotLeader', leader }, context.addresses))
  })
  request.on('error', () => {
    if (!mayHaveArrived) return reply(context, res, misdirected({ _tag: 'NotLeader', leader: null }, context.addresses))
    return reply(context, res, method === 'GET' || method === 'HEAD' ? noAnswer(context.options.answerTimeoutMs) : outcomeUnknown())
  })
  res.on('close', () => request.destroy())
  req.pipe(request)
}

const withoutConnection = (headers: IncomingMessage['headers']): IncomingMessage['headers'] =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !ofConnection.has(name)))
