import type { AddressInfo, Server, Socket } from 'node:net'
import { AsyncSubject, Observable, type Subscriber, Subject, Subscription, takeUntil, type TeardownLogic } from 'rxjs'
import { awaitableClose, type Close } from '../../../base/calls/awaitableClose.js'
import { disposing, type Disposing } from '../../../base/dispose.js'
import { KvAccess } from '../auth/access.js'
import { unprovenAt } from '../auth/clientPort.js'
import { gateway } from '../gateway/gateway.js'
import { peersOf } from '../gateway/peers.js'
import { ClientAddresses } from '../../../base/http/clientAddresses.js'
import { boundConnections } from '../../../base/http/connections.js'
import { type Ends, endsOf } from '../../../base/http/ends.js'
import { refusedBySender } from '../../../base/http/hosts.js'
import { failUnlessListening, unusable } from '../../../base/http/listenError.js'
import { storeUsers } from '../auth/storeUsers.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { asCertified, withoutCertificate, withoutUsers } from './certificateUser.js'
import { clientUrlsOf } from './clientUrls.js'
import { type EtcdContext, idsOf } from './context.js'
import { connectionsOf, etcdListener, headersTimeoutMs } from './connections.js'
import { counted } from './counted.js'
import { answerCall, type Method, type Methods } from './grpc.js'
import { errorCodes } from './http2/frame.js'
import { answerHttp } from './jsonGateway.js'
import { memberChanges } from './memberChanges.js'
import { type KvEtcdOptions, resolvedEtcd, type ResolvedEtcd } from './options.js'
import { requiringLeader } from './requireLeader.js'
import { budgetsOf } from './budget.js'
import { unlessOutvoted } from './outvoted.js'
import { portMetricsOf } from './portMetrics.js'
import { answerProbe } from './probeStream.js'
import { mayWait } from './routes.js'
import { authService } from './services/auth.js'
import { clusterService } from './services/cluster.js'
import { healthService } from './services/health.js'
import { kvService } from './services/kv.js'
import { leaseService } from './services/lease.js'
import { maintenanceService } from './services/maintenance.js'
import { electionService, lockService } from './services/concurrency.js'
import { watchService } from './services/watch.js'
import { failure } from './status.js'
import { type ServerHealth, serverHealth } from '../monitor/health.js'
import { bugReporter } from '../../../base/http/bugs.js'
import type { Handle } from '../../../base/http/pipelining.js'
import { scoped } from '../../../base/http/requestScope.js'
import { listenHost } from '../../../base/net/interfaces.js'

/**
 * A server of etcd's API that listens.
 *
 * @example
 * kvEtcd({ server: kvServer, port: 0 }).subscribe(({ host, port, close }: EtcdListening) => {
 *   console.log(`etcdctl --endpoints ${host}:${port} get greeting`)
 *   process.once('SIGTERM', () => close().subscribe())
 * })
 */
export interface EtcdListening extends Disposing {
  /** The address at which it listens. */
  readonly host: string
  /** The port at which it listens. If the option `port` was 0, the system has chosen this one. */
  readonly port: number
  /**
   * Accepts no more connections, ends watches, answers the requests in flight, and completes. Clients that have not
   * left after `answerTimeoutMs` are cut off.
   */
  close(): Close
}

/**
 * Serves the store to clients of etcd (docs/kv/etcd.md), over gRPC. Subscribing starts to listen and emits the address;
 * unsubscribing breaks every connection. Fails with a `KvHttpError` if it cannot listen. Throws `InvalidOption`.
 *
 * @example
 * const peers = { n1: 'http://127.0.0.1:7401', n2: 'http://127.0.0.1:7402', n3: 'http://127.0.0.1:7403' }
 * kvEtcd({ server: kvServer, port: 7601, peers }).subscribe(({ port }) => console.log(`etcd's API at port ${port}`))
 */
export const kvEtcd = (etcdOptions: KvEtcdOptions): Observable<EtcdListening> => {
  const options = resolvedEtcd(etcdOptions)
  return new Observable((subscriber) => {
    const begin = (ends: Ends<Server>): void =>
      void new Observable<EtcdListening>((inner) => listen(ends, options, inner)).subscribe(subscriber)
    subscriber.add(
      endsOf({ ...limits, tls: options.tls }, etcdListener).subscribe({
        next: begin,
        error: (error: unknown) => subscriber.error(unusable('The certificate for clients of etcd', error)),
      }),
    )
  })
}

const limits = { keepAliveMs: 60_000, headersTimeoutMs }

/** Serves until the returned function is called. */
const listen = (ends: Ends<Server>, options: ResolvedEtcd, subscriber: Subscriber<EtcdListening>): TeardownLogic => {
  const { server, asksForCertificates, isCertified } = ends
  const isUnproven = unprovenAt(options, asksForCertificates)
  const lifetime = new Subscription()
  const addresses = new ClientAddresses(options.peers, options.tls !== null)
  const access = new KvAccess()
  if (options.users !== null) lifetime.add(access.follow(options.users, (why) => subscriber.error(unusable('The users', why))))
  const context = contextOf(options, { addresses, clientUrls: clientUrlsOf(options, addresses, server), access }, lifetime)
  const stopped$ = new Subject<never>()
  const methods = untilStopped(methodsOf(context, options), stopped$)
  const methodsOfClients = new WeakMap<Socket, Methods>()
  const methodsFor = (client: Socket): Methods => {
    if (isUnproven(client, context.users)) return withoutUsers
    const its = methodsOfClients.get(client) ?? (isCertified(client) ? asCertified(context, methods, client) : withoutCertificate)
    methodsOfClients.set(client, its)
    return its
  }
  const bounds = { ...options, budgets: budgetsOf(options.maxBufferedBytes, options.scheduler), reportBug: bugReporter(options.onTrouble) }
  const maxCalls = options.maxRequests + options.maxWatches
  let calls = 0
  const metrics = portMetricsOf(options.server)
  boundConnections(server, { options, counted: metrics })
  const { http, ...connections } = connectionsOf(server, {
    scheduler: options.scheduler,
    maxStreams: options.maxCallsPerConnection,
    onStream: (stream, client) => {
      if (++calls > maxCalls) {
        metrics.callsRefused++
        stream.reset(errorCodes.refusedStream)
      } else if (!answerProbe(context, stream)) answerCall(methodsFor(client), bounds, stream)
    },
    onStreamEnd: () => calls--,
  })
  const handle: Handle = (req, res) => {
    const refusal = refusedBySender(req, { ...options, corsOrigins: [] }, addresses)
    if (refusal === null) answerHttp(context, methodsFor(req.socket), bounds, req, res)
    else res.writeHead(refusal.status, refusal.headers).end(refusal.body as string)
  }
  http.on('request', scoped(bounds.reportBug, handle))
  failUnlessListening(server, options, (error) => subscriber.error(error))
  const close = (): Close => {
    const closed$ = new AsyncSubject<never>()
    server.close(() => {
      subscriber.complete()
      closed$.complete()
    })
    stopped$.error(failure('Stopped'))
    connections.close()
    subscriber.add(options.scheduler.schedule(() => connections.destroy(), options.answerTimeoutMs))
    return awaitableClose(closed$, options.scheduler)
  }
  const { port, host } = options
  server.listen(port, listenHost(host), () =>
    subscriber.next({ host, port: (server.address() as AddressInfo).port, close, ...disposing(close) }),
  )
  return () => {
    lifetime.unsubscribe()
    server.close()
    connections.destroy()
  }
}

/**
 * Methods that may wait for ever would not end by themselves, and no call ends whose request never comes. Here they end
 * with the error of `stopped$`.
 */
const untilStopped = (methods: Methods, stopped$: Observable<never>): Methods => ({
  get: (name) => {
    const method = methods.get(name)
    if (method === undefined) return undefined
    if (mayWait(name)) return (request$, call) => method(request$, call).pipe(takeUntil(stopped$))
    return (request$, call) => method(request$.pipe(takeUntil(stopped$)), call)
  },
})

/** What the services share, until `lifetime` is unsubscribed. */
const contextOf = (
  options: ResolvedEtcd,
  { addresses, clientUrls, access }: Pick<EtcdContext, 'access' | 'clientUrls'> & { readonly addresses: ClientAddresses },
  lifetime: Subscription,
): EtcdContext => {
  const { server, answerTimeoutMs: timeoutMs, scheduler } = options
  let term = 0
  lifetime.add(server.raft.configuration$.subscribe((configuration) => addresses.follow(configuration)))
  lifetime.add(server.raft.state$.subscribe(({ currentTerm }) => (term = currentTerm)))
  const through = gateway({
    ...options,
    // A watch keeps only its position in the history, so it may fall as far behind as the history reaches.
    maxWatchBehind: Number.MAX_SAFE_INTEGER,
    watchHeartbeatMs: options.progressMs,
    peers: peersOf(options),
  })
  lifetime.add(() => through.stop())
  const { watches } = portMetricsOf(server)
  const countWatches = (): number => through.counts().watches
  watches.add(countWatches)
  lifetime.add(() => watches.delete(countWatches))
  const users = storeUsers(options)
  lifetime.add(users.known$.subscribe())
  const changeMembers = memberChanges({ ...options, gateway: through, users })
  const health = (): ServerHealth => serverHealth(options, through)
  return {
    server,
    gateway: through,
    health,
    users,
    access,
    timeoutMs,
    scheduler,
    clientUrls,
    term: () => term,
    ids: idsOf(server),
    changeMembers,
  }
}

const methodsOf = (context: EtcdContext, { random, tokenTtlMs, scheduler }: ResolvedEtcd): Methods => {
  const services = {
    'etcdserverpb.KV': kvService(context),
    'etcdserverpb.Watch': watchService(context),
    'etcdserverpb.Lease': leaseService(context, random),
    'etcdserverpb.Cluster': clusterService(context),
    'etcdserverpb.Maintenance': maintenanceService(context),
    'etcdserverpb.Auth': authService(context, tokenTtlMs, wallNowOf(scheduler)),
    'v3lockpb.Lock': lockService(context, random),
    'v3electionpb.Election': electionService(context, random),
    'grpc.health.v1.Health': healthService(context),
  }
  const withLeader = requiringLeader(context)
  return new Map(
    Object.entries(services).flatMap(([service, methods]) =>
      Object.entries(methods).map(([name, method]): [string, Method] => {
        const path = `/${service}/${name}`
        const guarded = unlessOutvoted(context.server, path, withLeader(method))
        return [path, counted(portMetricsOf(context.server), scheduler, path, guarded)]
      }),
    ),
  )
}
