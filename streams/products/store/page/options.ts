import type { SchedulerLike } from 'rxjs'
import { check, fn, scheduler, span, text, whole } from '../../../../src/options/checks.js'
import { known } from '../../../../src/options/given.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { namesIn } from '../../../../src/options/names.js'
import { defaultClock, withClock } from '../../../base/time/defaultClock.js'
import type { OfflineStorage } from './offline/types.js'
import type { RemoteQueries } from './queries/types.js'
import type { Queries } from '../../../../src/products/store/query/query.js'
import type { AnySlice } from '../../../../src/products/store/reduce/definition.js'
import { webSocketUrl } from '../../../base/net/webSocketUrl.js'
import { appNames } from '../appNames.js'

/**
 * The members of a `WebSocket` that a page uses. The browsers' class fits, and so does the class from the package `ws`.
 */
export interface PageSocket {
  /** Sends a message. */
  send(text: string): void
  /** Ends the connection. */
  close(): void
  /** Calls `listener` for each event of this type. */
  addEventListener(type: 'open' | 'error', listener: () => void): void
  /** Calls `listener` for each message. */
  addEventListener(type: 'message', listener: (event: { readonly data: unknown }) => void): void
  /** Calls `listener` when the connection has ended. */
  addEventListener(type: 'close', listener: (event: { readonly code: number; readonly reason: string }) => void): void
}

/**
 * The options of `connectStore`.
 *
 * @example
 * import { WebSocket } from 'ws'
 *
 * type Slices = { counter: typeof counter }
 * const options: ConnectOptions<Slices> = {
 *   url: ['wss://n1.example.org/store', 'wss://n2.example.org/store'],
 *   slices: { counter }, webSocket: WebSocket, token: 'f1a7c1e0b9d24d6e',
 *   maxPending: 1_000, connectTimeoutMs: 10_000, reconnectMs: { min: 200, max: 10_000 }, scheduler, random,
 * }
 * connectStore(options)
 */
export interface ConnectOptions<
  Slices extends Readonly<Record<string, AnySlice>>,
  Q extends Queries = Queries,
> extends Partial<ConnectTuning> {
  /** The URL of `serveStore`, or the URLs of several replicas. When a connection fails, the page tries the next URL. */
  readonly url: string | ReadonlyArray<string>
  /** The slices of the servers, or some of them. The page gets no others. */
  readonly slices: Slices
  /**
   * The version of the store that this page was built for. The page shows only states of this version, and its commands
   * name it, so that the store can convert them (docs/versions.md). Default: the page shows any version, and its
   * commands are refused once a version above 1 is active.
   */
  readonly version?: number | undefined
  /** Lets the page follow the queries of its servers: see `remoteQueries`. Default: it has only its view. */
  readonly queries?: RemoteQueries<Q> | undefined
  /** Keeps the state and the pending commands when the page is closed: see `offlineStorage`. Default: they are lost. */
  readonly offline?: OfflineStorage | undefined
}

/**
 * The options of a page's connection, with their defaults.
 *
 * @example
 * import { WebSocket } from 'ws'
 *
 * const tuning: Partial<ConnectTuning> = {
 *   webSocket: WebSocket, token: async () => (await fetch('/token')).text(),
 *   maxPending: 100, connectTimeoutMs: 5_000, reconnectMs: { min: 500, max: 30_000 }, scheduler, random,
 * }
 */
export interface ConnectTuning {
  /** The `WebSocket` class to connect with. Default: the global one. */
  readonly webSocket: new (url: string) => PageSocket
  /**
   * The credential that the server's `authenticate` receives. A function is called for each new connection, so it can
   * refresh the token. It may return nothing if no user is logged in. A page that had a user then keeps that user for
   * about five seconds, or for about 30 seconds if commands are pending. `renewToken()` skips this wait.
   *
   * Let the function refresh an expired token before it returns one. Without `offline`, the page learns its user only
   * from a server. So if the first token expires before a server has seen it, its commands end as `Refused`.
   *
   * Default: no token.
   */
  readonly token: string | null | (() => string | null | undefined | Promise<string | null | undefined>)
  /** The most commands that were dispatched here and have not ended. The next one is `Overloaded`. Default 1,000. */
  readonly maxPending: number
  /** How long a server may take to let the page in. Then the next one is tried. Default 10,000. */
  readonly connectTimeoutMs: number
  /**
   * The waits between two connections. They double from `min` to `max`, and up to half is taken off at random. After a
   * server has refused the token, the host or the origin, the page uses `max` at once. Default 200 to 10,000.
   */
  readonly reconnectMs: { readonly min: number; readonly max: number }
  /** The clock for reconnects and time limits, which a test can replace. Default: real time. */
  readonly scheduler: SchedulerLike
  /** Returns a random number in [0, 1), which spreads out reconnects. Default `Math.random`. */
  readonly random: () => number
}

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const resolvedConnect = <Slices extends Readonly<Record<string, AnySlice>>>(options: ConnectOptions<Slices>) => {
  const defaults = {
    webSocket: (globalThis as { readonly WebSocket?: ConnectTuning['webSocket'] }).WebSocket,
    token: null,
    maxPending: 1_000,
    connectTimeoutMs: 10_000,
    reconnectMs: { min: 200, max: 10_000 },
    scheduler: defaultClock,
    random: Math.random,
  }
  const names = [...appNames, 'url', 'queries', 'offline', ...namesIn(defaults)] as const
  const given = known(options as ConnectOptions<Slices> & Partial<Record<(typeof appNames)[number], unknown>>, names)
  const { url, slices, offline, queries, version, ...tuning } = withClock({ ...defaults, ...given })
  const urls = typeof url === 'string' ? [url] : url
  if (!Array.isArray(urls) || urls.length === 0) throw new InvalidOption('url', 'must be an address, or an array with some')
  for (const one of urls) webSocketUrl('url', one)
  if (version !== undefined) whole()('version', version)
  if (offline !== undefined && typeof (offline as Partial<OfflineStorage> | null)?.visit !== 'function')
    throw new InvalidOption('offline', 'must be made by `offlineStorage({ name, user })`')
  if (queries !== undefined && typeof (queries as Partial<RemoteQueries> | null)?.attach !== 'function')
    throw new InvalidOption('queries', 'must be `remoteQueries<typeof queries>()`: a page needs only their type')
  check<ConnectTuning>(tuning as ConnectTuning, {
    webSocket: fn,
    token: (name, value) => (typeof value === 'function' || value === null ? undefined : text(name, value)),
    maxPending: whole(),
    connectTimeoutMs: whole(),
    reconnectMs: span(),
    scheduler,
    random: fn,
  })
  return { ...(tuning as ConnectTuning), urls: urls as ReadonlyArray<string>, slices, offline, queries, builtFor: version }
}
