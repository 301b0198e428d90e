import { createHash } from 'node:crypto'
import type { Server as HttpServer } from 'node:http'
import type { Server as HttpsServer } from 'node:https'
import { isObservable, type Observable } from 'rxjs'
import { checkPeerName, type MessagePortNetworkOptions, portChecks, portDefaults } from '../port/options.js'
import { identityOf, type TcpNetworkOptions } from '../tcp/options.js'
import { fn, having, optional, orNull, span, text, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { webSocketUrl } from '../../base/net/webSocketUrl.js'

/** The addresses of servers, by their names. */
export type WebSocketUrls = Readonly<Record<string, string>>

/**
 * The options of `webSocketNetwork`.
 *
 * @example
 * import { createServer } from 'node:http'
 *
 * const options: WebSocketNetworkOptions = {
 *   id: 'n1', clusterId: 'shop', incarnation, server: createServer().listen(7501), path: '/raft',
 *   peers: { n2: 'ws://10.0.0.2:7501/raft', n3: 'ws://10.0.0.3:7501/raft' }, ca: null,
 *   token: 'f1a7c1e0b9d24d6e', authenticate: (token) => token === 'f1a7c1e0b9d24d6e',
 *   maxFrameBytes: 8 << 20, maxInFlight: 1_000, maxInFlightBytes: 8 << 20, maxConnections: 16,
 *   connectTimeoutMs: 500, answerTimeoutMs: 900, idleTimeoutMs: 900, backoffMs: { min: 20, max: 500 },
 *   random, scheduler,
 * }
 * webSocketNetwork(options)
 */
export interface WebSocketNetworkOptions
  extends Omit<MessagePortNetworkOptions, 'peers'>, Pick<TcpNetworkOptions, 'clusterId' | 'incarnation' | 'idleTimeoutMs' | 'backoffMs'> {
  /**
   * Your server for HTTP or HTTPS. The others connect to it. With a `path` it may have other WebSockets too. It is
   * yours to start and to close.
   */
  readonly server: HttpServer | HttpsServer
  /** The path at which the others connect. Default null: any. */
  readonly path?: string | null
  /**
   * The addresses of the other servers. Of two servers, the one whose name comes first calls the other. So give all
   * servers the whole list. An entry for `id` itself is ignored. A stream of lists changes it. This network ignores the
   * addresses in the log.
   */
  readonly peers: WebSocketUrls | Observable<WebSocketUrls>
  /** The certificates of the authorities that this server trusts, in PEM. Default null: Node's built-in authorities. */
  readonly ca?: string | null
  /**
   * The token that this server sends when it connects, and by default also expects: visible ASCII characters, without
   * spaces. It is needed unless you give `authenticate`, even on loopback, because a proxy may pass on callers from
   * anywhere. Default null.
   */
  readonly token?: string | null
  /**
   * Judges the token of the server `from`. It is asked once for each connection. If it throws, or takes longer than
   * `connectTimeoutMs`, the server is refused. `() => true` lets everyone in. Default: a comparison with `token`.
   */
  readonly authenticate?: (token: string | null, from: string) => boolean | Promise<boolean>
  /**
   * The longest message to send or receive. All servers have the same. A longer one that arrives closes its connection.
   * A longer one to send is a `NetworkError`. Default 16 MiB.
   */
  readonly maxFrameBytes?: number
  /** The most accepted connections, with those that `authenticate` judges. The next one is refused. Default 64. */
  readonly maxConnections?: number
  /** The time limit for a connection to open. Default 2,000. */
  readonly connectTimeoutMs?: number
}

const defaults = {
  path: null,
  ca: null,
  token: null,
  maxFrameBytes: 16 << 20,
  maxConnections: 64,
  connectTimeoutMs: 2_000,
  idleTimeoutMs: 1_500,
  backoffMs: { min: 50, max: 1_000 },
}

export type WebSocketSettings = ReturnType<typeof webSocketSettings>

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const webSocketSettings = (options: WebSocketNetworkOptions) => {
  const { peers, ...resolved } = checked(
    options,
    { ...portDefaults, ...defaults },
    {
      ...portChecks,
      clusterId: text,
      incarnation: optional(text),
      server: having('on', 'address'),
      path: orNull(text),
      ca: orNull(text),
      token: orNull(visible),
      authenticate: optional(fn),
      maxFrameBytes: whole(),
      maxConnections: whole(),
      connectTimeoutMs: whole(),
      idleTimeoutMs: whole(),
      backoffMs: span(),
    },
  )
  if (!isObservable(peers)) checkUrls(peers)
  return { ...resolved, ...identityOf(options), peers, authenticate: resolved.authenticate ?? isToken(resolved.token) }
}

/** It compares hashes, so that its time reveals nothing about the token. */
const isToken = (token: string | null): ((shown: string | null, from: string) => boolean) => {
  if (token === null)
    throw new InvalidOption(
      'token',
      'must be given, the same at all servers (`openssl rand -hex 32`). To let everyone in, give `authenticate: () => true`',
    )
  const hashOf = (given: string): string => createHash('sha256').update(given).digest('hex')
  return (shown) => shown !== null && hashOf(shown) === hashOf(token)
}

const visible = (name: string, value: unknown): void => {
  text(name, value)
  if (!/^[\x21-\x7e]+$/.test(value as string)) throw new InvalidOption(name, 'must be visible ASCII characters without spaces')
}

/** Throws `InvalidOption` if a name or an address cannot work. */
export const checkUrls = (urls: WebSocketUrls): void => {
  for (const [peer, url] of Object.entries(urls)) {
    checkPeerName(peer)
    webSocketUrl(`peers.${peer}`, url)
  }
}
