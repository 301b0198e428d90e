import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { filter, map, merge, Observable, skip, Subject, type Subscriber, Subscription } from 'rxjs'
import type { WebSocket } from 'ws'
import { bugReporter } from '../../../base/http/bugs.js'
import { rejectionOf } from '../../../base/http/hosts.js'
import { listenError } from '../../../base/http/listenError.js'
import { inTurn } from '../../../base/rx/inTurn.js'
import type { Store } from '../createStore.js'
import { closeCodes, outvoted, outvotedText } from '../../../../src/products/store/page/messages.js'
import { failed, type Failed } from '../../../../src/products/store/page/server.js'
import { internalsOfStore, type StoreInternals } from '../internals.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { awaitReadIndex } from '../../../server/calls/linearizableReads.js'
import { PageAccess, errorReporter } from './access.js'
import {
  type AnyServeStoreOptions,
  type Authenticated,
  type ServeStoreOptions,
  type ResolvedServeStore,
  resolvedServeStore,
} from './options.js'
import { type PagesKey, pagesKey } from './pagesKey.js'
import type { PagesContext } from './context.js'
import type { Feeds } from './feed.js'
import { watchMajority } from './freshness.js'
import { Line } from './line.js'
import { countReason } from './metrics.js'
import { sendElsewhere, servePage } from './page.js'
import { rejectionReporter } from './rejections.js'
import { SocketServer } from '../../../network/ws/socketServer.js'
import { ViewFeeds } from './views/viewFeeds.js'
import { WholeStateFeeds } from './wholeState.js'
import { checkedNowOf } from '../lead/clockCheck.js'

/**
 * Where pages can connect.
 *
 * @example
 * const urlOf = ({ host, port }: StoreListening) => `ws://${host}:${port}`
 * serveStore(store, { port: 0, authenticate: () => true }).subscribe((listening) => console.log(urlOf(listening)))
 */
export interface StoreListening {
  readonly host: string
  readonly port: number
}

/**
 * Serves a store of `createStore` or `openStore` to pages and other processes, which follow it with `connectStore`.
 * Subscribing starts to listen and emits the address; unsubscribing breaks every connection, and so does the end of the
 * store. Fails with a `KvHttpError` if it cannot listen. Throws `InvalidOption`.
 *
 * @example
 * const serving = serveStore(store, { port: 8080, authenticate: (token) => token === 'f1a7c1e0b9d24d6e' })
 * serving.subscribe(({ port }) => console.log(`pages connect to port ${port}`))
 */
export const serveStore = <S, Type extends string = string, Result extends Authenticated = boolean>(
  store: Store<S, Type>,
  options: ServeStoreOptions<NoInfer<S>, NoInfer<Type>, Result>,
): Observable<StoreListening> => {
  const resolved = resolvedServeStore(options as unknown as AnyServeStoreOptions)
  const internals = internalsOfStore(store)
  const hasLeader$ = store.raft.leader$.pipe(map((leader) => leader !== null))
  return new Observable((subscriber) => subscriber.add(listen(internals, pagesKey(internals), hasLeader$, resolved, subscriber)))
}

const listen = (
  store: StoreInternals,
  { key$, give$ }: PagesKey,
  hasLeader$: Observable<boolean>,
  options: ResolvedServeStore,
  subscriber: Subscriber<StoreListening>,
): Subscription => {
  const { host, port, path, maxConnections, maxMessageBytes } = options
  const lifetime = new Subscription()
  const report = errorReporter(options.onTrouble, options.scheduler)
  const feeds: Feeds = options.view === undefined ? new WholeStateFeeds(store, options) : new ViewFeeds(store, options, report)
  const line = new Line(options.scheduler, () => feeds.onIdle?.())
  const bug$ = new Subject<Failed>()
  const failed$ = merge(bug$, watchMajority(store))
  const turn$ = inTurn(options.scheduler, enterAtOnce)
  const reportRejection = rejectionReporter(report, options.scheduler)
  const access = new PageAccess(options, report, checkedNowOf(store.clock, options.scheduler))
  const reportBug = bugReporter(options.onTrouble)
  const context = { store, options, feeds, line, key$, hasLeader$, turn$, failed$, access, report, reportBug }
  let pages = 0
  lifetime.add(store.replica$.pipe(skip(1)).subscribe((replica) => update(context, replica, bug$)))
  const own = options.server === undefined ? createServer((_, res) => res.writeHead(426).end('This port speaks WebSocket only.\n')) : null
  const server = own ?? options.server!
  const sockets = new SocketServer({
    server,
    ...(path === undefined ? {} : { path }),
    maxPayload: maxMessageBytes,
    verifyClient: (_, answer) => void turn$.subscribe(() => answer(sockets.clients.size < maxConnections + maxRefused)),
  })
  sockets.on('connection', (socket, req) => {
    socket.on('error', () => undefined) // `close` follows.
    // A browser hides from a page why a WebSocket was refused. So it is opened, and closed with the reason.
    const refuseAs = (why: keyof typeof closeCodes, reason: string): void => {
      countReason(store.pageCounts.refusedPages, why)
      socket.close(closeCodes[why], reason)
    }
    const rejection = rejectionOf(req, options, { urls: () => [] })
    if (rejection !== null) return refuseAs('pageRefused', reportRejection(rejection, req.headers))
    if (store.isStopped$.value) return refuseAs('noMajority', outvoted)
    if (store.isClosing$.value) return sendElsewhere(socket)
    if (pages >= maxConnections) return refuseAs('full', 'The server has maxConnections pages: come back later.')
    pages++
    servePage(socket, req.socket, context).subscribe({ complete: () => pages-- })
  })
  sockets.on('error', (error) => {
    if (server.listening) report('A connection could not be accepted, and the server goes on', error.message)
    else subscriber.error(listenError(error, { host, port: port ?? 0 }))
  })
  const emitAddress = (): void => subscriber.next({ host, port: (server.address() as AddressInfo).port })
  lifetime.add(store.isStopped$.pipe(filter(Boolean)).subscribe(() => sockets.clients.forEach(sendAway)))
  lifetime.add(feeds.run$?.subscribe({ error: reportBug }))
  if (!store.hasCaughtUp$.value) lifetime.add(awaitReadIndex(store).subscribe())
  lifetime.add(give$.subscribe({ error: reportBug }))
  lifetime.add(store.stopped$.subscribe(() => subscriber.complete()))
  lifetime.add(() => {
    for (const socket of sockets.clients) socket.terminate()
    sockets.close()
    own?.close()
  })
  if (server.listening) emitAddress()
  else sockets.on('listening', emitAddress)
  if (own !== null) {
    own.maxConnections = maxConnections + maxRefused
    own.listen(port, host)
  }
  return lifetime
}

/** A throw that the feeds cannot blame on one user ends all pages. They return, and get the whole state. */
const update = ({ feeds, reportBug }: PagesContext, replica: ReplicaState, bug$: Subject<Failed>): void => {
  try {
    feeds.update(replica)
  } catch (error) {
    bug$.next(failed('bug'))
    reportBug(error)
  }
}

/** The page's state is wrong, so it must ask the next server for a whole one. */
const sendAway = (socket: WebSocket): void => {
  socket.send(outvotedText, () => undefined)
  socket.close(closeCodes.outvoted, outvoted)
}

/** Handshakes and admissions. Each takes about a millisecond. */
const enterAtOnce = 16

/** Pages that were refused and have not left. Beyond that, a page gets no reason. */
const maxRefused = 16
