import type { IncomingMessage } from 'node:http'
import { either } from 'fp-ts'
import { defer, filter, merge, mergeMap, shareReplay, take, tap, timer } from 'rxjs'
import { type Part, rootGroup } from '../../../../src/products/kv/part.js'
import type { Connector } from '../../../base/http/connector.js'
import { decodePiece, splitUrl } from '../url.js'
import type { Handle } from '../../../base/http/pipelining.js'
import { reply } from '../../../base/http/send.js'
import { present } from '../../../base/rx/present.js'
import { isLed } from '../shards/health.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import type { KvServer } from '../server/kvServer.js'
import { groupEndpoint } from '../transport.js'
import { acceptsOneGroup } from '../client/http/watchReader.js'
import { handler } from './handler.js'
import type { HttpContext } from './httpContext.js'
import { machineMembers } from './machineMembers.js'
import { answerOfOther } from './outcome.js'
import { passedHeader, passOn } from './passOn.js'
import { misdirected, noSuchGroup } from './refused.js'
import { machineRouter } from './router/machineRouter.js'
import { placesOf } from './router/places.js'
import { subscribeFor } from '../../../base/http/requestScope.js'
import { refusedCaller } from './rights.js'

/** What answers the requests for one server. */
export interface GroupHandler {
  readonly context: HttpContext
  /** The same for requests that are about the machine, whatever groups it has. */
  readonly ofMachine: HttpContext
  readonly handle: Handle
  readonly handleForMachine: Handle
  readonly stop: () => void
}

/** The routes that are about keys or users. All others are about the machine. */
const ofGroups = /^\/v1\/(kv|watch|txn|batch|session|leases|backup|transfer|login|auth|users|roles)\b/

/** The routes that the router answers, unless the path names a group. */
const ofRouter = /^\/v1\/(kv|watch|txn|session|leases)\b/

/**
 * Answers for all groups of a sharded store: `/groups/7/v1/kv/a` asks group 7, and `/v1/kv/a` the router.
 * A group without a replica here is asked at another machine. `handlerOf` makes the handler for a server.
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
    const made = handlerOf(server)
    handlers.set(server, made)
    // Requests that it has taken still get an answer.
    const answered$ = merge(timer(answerTimeoutMs, scheduler), context.closing$.pipe(filter((isClosing) => isClosing))).pipe(take(1))
    server.raft.stopped$
      .pipe(
        tap(() => handlers.delete(server)),
        mergeMap(() => answered$),
      )
      .subscribe(() => made.stop())
    return made
  }
  const places = placesOf(groups, context, (server) => at(server).context)
  const { planned, parts, here } = places
  const router = machineRouter(places)
  const routing = new WeakMap<HttpContext, Handle>()
  /** The users of the replica are the first to look at the request; without one, those in the map. */
  const routed = (group: number): Handle => {
    const first = here(group) ?? main.ofMachine
    if (!routing.has(first)) routing.set(first, handler({ ...first, router }, null))
    return routing.get(first)!
  }

  const route: Handle = (req, res) => {
    const { group, url } = targetOf(req, parts())
    const server = groups.server(group ?? rootGroup)
    // Group 0 may have come back to this machine with another server.
    if (group === null || logsInAtMap(req, groups)) return (server === undefined ? main : at(server)).handleForMachine(req, res)
    // It refuses. A request that is passed on would have the certificate of this server.
    if (refusedCaller(main.ofMachine, req) !== null) return main.handleForMachine(req, res)
    if (ofRouter.test(req.url ?? '/') && !watchesOneGroup(req)) return routed(group)(req, res)
    if (server === undefined && planned(group) === undefined && !isOfOwnClient(url)) return routeUnknown(group, req, res)
    req.url = url
    if (server !== undefined && (here(group) !== undefined || !ofGroups.test(url))) return at(server).handle(req, res)
    const leader = planned(group)?.leader ?? null
    const origin = leader === null ? null : context.addresses.urlOf(leader)
    if (origin === null || isOfOwnClient(url) || req.headers[passedHeader] !== undefined)
      return reply(context, res, misdirected({ _tag: 'NotLeader', leader }, context.addresses))
    passOn(context, connector, { req, res, leader, to: groupEndpoint(origin, group) })
  }
  const readMap$ = defer(() => machineMembers(groups, context.options).members(leaderWaitMs))
  /** The map here may be empty or old. Only one that was just read shows that a group does not exist. */
  const routeUnknown = (group: number, ...[req, res]: Parameters<Handle>): void =>
    void subscribeFor(res, readMap$, (read) => {
      if (planned(group) !== undefined) return route(req, res)
      reply(context, res, read._tag === 'Listed' ? noSuchGroup(group) : answerOfOther(read))
    })
  // After a start the map is empty or old, and would lead to group 0. Without a leader of the map it has to do.
  const mapRead$ = readMap$.pipe(shareReplay({ bufferSize: 1, refCount: false }))
  let isMapRead = false
  return (req, res) => {
    if (isMapRead || !needsMap(req, groups)) return route(req, res)
    subscribeFor(res, mapRead$, () => {
      isMapRead = true
      route(req, res)
    })
  }
}

/** The map has the users too. So users can log in while group 0 has no leader, and operators can recover it. */
const logsInAtMap = ({ url }: IncomingMessage, machine: ShardedServer): boolean =>
  url === '/v1/login' && !isLed(machine, rootGroup) && present(machine.raft.leader$) !== null

/** Our own client finds the leader by itself, so it need not wait here. Others would not know what to do. */
const isOfOwnClient = (url: string): boolean => url.startsWith('/v1/batch')

/** False for requests about this machine, for those that name a group which it has, and for our own client. */
const needsMap = (req: IncomingMessage, groups: ShardedServer): boolean => {
  const { group, url: within } = targetOf(req, [])
  return group !== null && !isOfOwnClient(within) && (ofGroups.test(req.url ?? '/') || groups.server(group) === undefined)
}

/**
 * True for a watch of our own client, which follows the parts itself. One of release `131b461f` does not say so. It
 * runs on JavaScript, always names a revision, and differs from an `EventSource`, which forbids caches.
 */
const watchesOneGroup = ({ url = '', headers }: IncomingMessage): boolean =>
  headers.accept === acceptsOneGroup ||
  (headers.accept === 'text/event-stream' &&
    /&from=\d+$/.test(url) &&
    !('cache-control' in headers || 'last-event-id' in headers) &&
    /^($|node|undici|Mozilla|Bun|Deno)/.test(headers['user-agent'] ?? ''))

/** The group of a request, as far as its URL says, and its URL there. Null: it is about this machine. */
const targetOf = (
  { url = '/', headers }: IncomingMessage,
  parts: ReadonlyArray<Part>,
): { readonly group: number | null; readonly url: string } => {
  const named = /^\/groups\/(\d{1,10})(\/.*)$/.exec(url)
  if (named !== null) return { group: Number(named[1]), url: named[2]! }
  if (!ofGroups.test(url)) return { group: null, url }
  if (headers.accept === acceptsOneGroup) return { group: rootGroup, url }
  const { path, query } = splitUrl(url)
  const key = decodePiece(/^\/v1\/kv\/([^/]+)/.exec(path)?.[1] ?? /(?:^|&)prefix=([^&]*)/.exec(query)?.[1] ?? '')
  return { group: (either.isLeft(key) ? undefined : parts.find(({ prefix }) => key.right.startsWith(prefix)))?.group ?? rootGroup, url }
}
