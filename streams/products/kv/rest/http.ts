import { createServer, type Server, type ServerOptions, STATUS_CODES } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { AsyncSubject, BehaviorSubject, combineLatest, Observable, startWith, type Subscriber, type TeardownLogic } from 'rxjs'
import { awaitableClose, type Close } from '../../../base/calls/awaitableClose.js'
import { disposing, type Disposing } from '../../../base/dispose.js'
import { KvAccess } from '../auth/access.js'
import { unprovenAt } from '../auth/clientPort.js'
import { storeUsers } from '../auth/storeUsers.js'
import { gateway } from '../gateway/gateway.js'
import { problem } from '../../../base/http/answer.js'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { noMembers } from '../../../../src/raft/state/configuration.js'
import { ClientAddresses } from '../../../base/http/clientAddresses.js'
import { boundConnections } from '../../../base/http/connections.js'
import { liveDashboard } from './dashboard.js'
import { type Ends, endsOf, type ServerMaker } from '../../../base/http/ends.js'
import { eventBudget } from './eventBudget.js'
import { oncePerTurn } from '../oncePerTurn.js'
import type { HttpContext } from './httpContext.js'
import { handler } from './handler.js'
import { Histogram } from '../../../server/metrics/durations.js'
import { type Handle, pipelined } from '../../../base/http/pipelining.js'
import { failUnlessListening, unusable } from '../../../base/http/listenError.js'
import { type KvHttpOptions, type ResolvedHttp, resolvedHttp } from './options.js'
import { peersOf } from '../gateway/peers.js'
import { rebuilding } from '../gateway/rebuilding.js'
import { machineMembers } from './machineMembers.js'
import { machineUsers } from './machineUsers.js'
import { byteBudget } from '../../../base/http/byteBudget.js'
import { urlAt } from '../../../base/http/connector.js'
import type { KvServer } from '../server/kvServer.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import { type GroupHandler, groupsHandler } from './groups.js'
import { bugReporter } from '../../../base/http/bugs.js'
import { scoped } from '../../../base/http/requestScope.js'
import { listenHost } from '../../../base/net/interfaces.js'
import { stall$ } from '../../../replica/recorder/eventLoop.js'

/**
 * An HTTP server that listens.
 *
 * @example
 * kvHttp({ server: kvServer, port: 0 }).subscribe(({ url, close }: KvListening) => {
 *   console.log(`listening at ${url}`)
 *   process.once('SIGTERM', () => close().subscribe())
 * })
 */
export interface KvListening extends Disposing {
  /** The address at which it listens. */
  readonly host: string
  /** The port at which it listens. If the option `port` was 0, the system has chosen this one. */
  readonly port: number
  /** `http://host:port`, with TLS `https://host:port`. */
  readonly url: string
  /** Accepts no more connections, ends watches, answers the requests in flight, and completes. */
  close(): Close
}

/** The interval at which Node looks for connections whose time is up. */
const checkMs = 1_000

/** A key of 4,096 bytes, each percent-encoded, and space for the rest. */
const maxHeaderBytes = 20 << 10

/**
 * Serves the store over HTTP (docs/kv/http.md). Subscribing starts to listen and emits the address; unsubscribing
 * breaks every connection. Fails with a `KvHttpError`; throws `InvalidOption` if an option cannot work.
 *
 * @example
 * const peers = { n1: 'http://127.0.0.1:7401', n2: 'http://127.0.0.1:7402', n3: 'http://127.0.0.1:7403' }
 * kvHttp({ server: kvServer, port: 7401, peers }).subscribe(({ url }) => console.log(`listening at ${url}`))
 */
export const kvHttp = (httpOptions: KvHttpOptions): Observable<KvListening> => {
  const options = resolvedHttp(httpOptions)
  return new Observable((subscriber) => {
    const begin = (ends: Ends<Server>): void =>
      void new Observable<KvListening>((inner) => listen(ends, options, inner)).subscribe(subscriber)
    subscriber.add(
      endsOf(options, makerOf(boundsOf(options))).subscribe({
        next: begin,
        error: (error: unknown) => subscriber.error(unusable('The certificate for clients', error)),
      }),
    )
  })
}

/** Serves until the returned function is called. With users, it refuses everyone until they are known. */
const listen = (ends: Ends<Server>, options: ResolvedHttp, subscriber: Subscriber<KvListening>): TeardownLogic => {
  const { server, connector } = ends
  const { groups } = options
  const main = groupHandler(contextOf(ends, options), groups)
  const { context } = main
  const running = stall$.subscribe() // for /metrics
  if (options.users !== null) {
    running.add(context.access.follow(options.users, (why) => subscriber.error(unusable('The users', why))))
  }
  const handlerOfGroup = (one: KvServer): GroupHandler => {
    const own = { ...options, server: one }
    const { gateway, addresses, users } = contextOf(ends, own)
    return groupHandler({ ...context, options: own, gateway, addresses, users }, one.group === rootGroup ? groups : null)
  }
  serveOver(server, context, groups === null ? main.handle : groupsHandler(main, groups, connector, handlerOfGroup))
  const close = (): Close => {
    const closed$ = new AsyncSubject<never>()
    context.closing$.next(true)
    server.close(() => {
      subscriber.complete()
      closed$.complete()
    })
    return awaitableClose(closed$, options.scheduler)
  }
  failUnlessListening(server, options, (error) => subscriber.error(error))
  server.listen(options.port, listenHost(options.host), () => {
    const { host } = options
    const { port } = server.address() as AddressInfo
    subscriber.next({ host, port, url: urlAt({ host, port, isSecure: options.tls !== null }), close, ...disposing(close) })
  })
  return () => {
    running.unsubscribe()
    main.stop()
    connector.destroy()
    server.close()
    server.closeAllConnections()
  }
}

/**
 * Answers for one server, and keeps current what it knows of members and users. In a sharded store the machine may have
 * no replica of group 0, whose users count for it too. The map of `groups` has them.
 */
const groupHandler = (context: HttpContext, groups: ShardedServer | null = null): GroupHandler => {
  const { options, users, addresses } = context
  const usersOfMachine = groups === null ? users : storeUsers({ ...options, server: machineUsers(groups) })
  // Only the map's group has the addresses of all machines, and it goes on when group 0 leaves this machine.
  const configurations = [options.server, groups].flatMap((one) => one?.raft.configuration$.pipe(startWith(noMembers)) ?? [])
  const following = combineLatest(configurations).subscribe((all) => addresses.follow(...all))
  following.add(users.known$.subscribe())
  following.add(usersOfMachine.known$.subscribe())
  const dashboard = options.dashboard ? liveDashboard(context) : null
  following.add(dashboard?.collecting)
  const stop = (): void => {
    following.unsubscribe()
    context.gateway.stop()
  }
  const members = groups === null ? null : machineMembers(groups, options)
  const ofMachine = { ...context, machine: groups, users: usersOfMachine, gateway: { ...context.gateway, ...members } }
  return { context, ofMachine, handle: handler(context, dashboard), handleForMachine: handler(ofMachine, dashboard), stop }
}

const contextOf = ({ connector, asksForCertificates, isCertified }: Ends<Server>, options: ResolvedHttp): HttpContext => {
  const addresses = new ClientAddresses(options.peers, options.tls !== null)
  return {
    options,
    machine: null,
    addresses,
    connector,
    access: new KvAccess(),
    users: storeUsers(options),
    isCertified,
    isUnproven: unprovenAt(options, asksForCertificates),
    gateway: gateway({ ...options, peers: peersOf({ ...options, isRebuilding: rebuilding(options.server) }) }),
    buffered: { bytes: 0 },
    answerBudget: byteBudget(options.maxAnswerBytes),
    changeTexts: oncePerTurn(options.scheduler),
    eventBudget: eventBudget(options.maxWatchBytes),
    counted: {
      answers: {},
      answerTimes: { GET: new Histogram(), PUT: new Histogram(), POST: new Histogram(), DELETE: new Histogram() },
      watchesCut: 0,
      answersCut: 0,
      connections: 0,
      backups: 0,
      connectionsRefused: { maxConnections: 0, maxConnectionsPerAddress: 0, openFiles: 0, maxPipelined: 0 },
    },
    closing$: new BehaviorSubject(false),
  }
}

const makerOf = (bounds: ServerOptions): ServerMaker<Server> => ({
  plain: () => createServer(bounds),
  secure: (tls) => createSecureServer({ ...bounds, ...tls }),
})

const boundsOf = ({ headersTimeoutMs, requestTimeoutMs, keepAliveMs }: ResolvedHttp): ServerOptions => ({
  maxHeaderSize: maxHeaderBytes,
  headersTimeout: headersTimeoutMs,
  requestTimeout: requestTimeoutMs,
  keepAliveTimeout: keepAliveMs,
  connectionsCheckingInterval: checkMs,
})

const serveOver = (server: Server, context: HttpContext, answer: Handle): void => {
  const { requestTimeoutMs, keepAliveMs, answerTimeoutMs, watchHeartbeatMs } = context.options
  boundConnections(server, context)
  // The connection is silent, even for the keep-alives of a watch. So the client is gone.
  server.timeout = 2 * Math.max(keepAliveMs, requestTimeoutMs, answerTimeoutMs, watchHeartbeatMs)
  const handle = pipelined(context, scoped(bugReporter(context.options.onTrouble), answer))
  server.on('request', handle)
  server.on('checkContinue', handle) // `readBody` sends "continue" when it begins to read.
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => refuseConnection(error, socket, context.options))
}

/**
 * Answers bytes that are not HTTP or that came too slowly. There is no request to answer, so it writes to the socket.
 * Like `lingeringClose` it reads for a while, and then closes both directions: the client may never close its own.
 */
const refuseConnection = (error: NodeJS.ErrnoException, socket: Duplex, { scheduler, lingerMs }: ResolvedHttp): void => {
  // Other errors end a connection, or come before its TLS handshake is over.
  const isReadable = /^(HPE|ERR_HTTP)_/.test(error.code ?? '')
  if (!socket.writable || !isReadable) return void socket.destroy()
  const { status, body } = connectionProblem(error.code ?? '')
  const timeUp = scheduler.schedule(() => socket.destroy(), lingerMs)
  socket.once('close', () => timeUp.unsubscribe())
  socket.resume().once('end', () => socket.destroy())
  socket.end(
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nconnection: close\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
  )
}

const connectionProblem = (code: string): ReturnType<typeof problem> => {
  switch (code) {
    case 'HPE_HEADER_OVERFLOW':
      return problem(431, 'HeadersTooLarge', `Path and headers have at most ${maxHeaderBytes} bytes together: shorten them.`)
    case 'HPE_INVALID_URL':
      return problem(400, 'BadHttp', 'The URL has a space, a control character or one outside of ASCII: percent-encode it.')
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return problem(408, 'RequestTimeout', 'The request did not arrive in time: send it at once.')
    default:
      return problem(400, 'BadHttp', `This is not HTTP/1.1 (${code}).`)
  }
}
