import { either } from 'fp-ts'
import type { Socket } from 'node:net'
import type { Observable, SchedulerLike } from 'rxjs'
import { checkCredentials, type Credentials, type Renewable } from '../../base/tls/credentials.js'
import { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { realClock } from '../../base/time/clock.js'
import { flag, fn, optional, orNull, record, scheduler, span, text, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import type { Address } from '../../../src/raft/state/address.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { NetworkError, NetworkUser } from '../network.js'
import { checkPeerName } from '../port/options.js'
import { isLoopback } from '../../base/net/interfaces.js'
import { checkSecret, type Secret } from '../../base/tls/secret.js'
import type { NetworkTiming } from '../timeLimit.js'
import type { HandshakeRejection } from './refusal.js'

/** The settings that must be the same on every server of a cluster, by name. */
export type Constants = Readonly<Record<string, number | string | boolean>>

/**
 * The options of `tcpNetwork`.
 *
 * @example
 * const options: TcpNetworkOptions = {
 *   id: 'n1', clusterId: 'shop', incarnation, constants: { electionTimeoutMinMs: 300 },
 *   listen: { host: '127.0.0.1', port: 7501 }, peers: { n2: { host: '127.0.0.1', port: 7502 } },
 *   maxFrameBytes: 8 << 20, maxQueueMessages: 1_024, maxQueueBytes: 16 << 20, maxConnections: 32, maxConnectionsPerAddress: 8,
 *   connectTimeoutMs: 500, handshakeTimeoutMs: 1_000, idleTimeoutMs: 900, backoffMs: { min: 20, max: 500 },
 *   metricsMs: 500, random, scheduler,
 *   tls: credentialFiles({ ca: 'ca.pem', cert: 'n1.pem', key: 'n1.key' }),
 * }
 * tcpNetwork(options)
 */
export interface TcpNetworkOptions {
  /** This server. */
  readonly id: string
  /** Servers of another cluster are refused. At most 128 characters. */
  readonly clusterId: string
  /**
   * The identity of this server's data directory: 32 hexadecimal digits. Default: the incarnation of its storage. A
   * storage without one, such as the default `memoryStorage`, needs this option.
   */
  readonly incarnation?: string
  /** Where to listen. Port 0 takes any free port; `listening$` emits it. */
  readonly listen: Address
  /**
   * The addresses of other servers. A member that is not listed is called at its address in the configuration, if it
   * has one. The list is read again at each attempt, so an address may change. An entry for `id` itself is ignored.
   * Servers that are not in the list are still heard.
   */
  readonly peers: Readonly<Record<string, Address>>
  /**
   * Mutual TLS 1.3 with the other servers. Each server shows a certificate that an authority in `ca` has signed, and
   * that has the id of the server as a DNS name (`DNS:n1`). Give it to all servers or to none. A stream renews the
   * certificate without a restart. Default null.
   */
  readonly tls?: Renewable<Credentials> | null
  /**
   * Encrypts the connections with TLS 1.3 and a shared secret of at least 32 characters, in place of `tls`. To rotate
   * it without downtime, pass an array or several lines. The server offers each in turn. Default null.
   */
  readonly secret?: Secret | null
  /**
   * True allows `listen` beyond loopback without `secret` or `tls`. Everyone who reaches the port can then act as a
   * server. Default false.
   */
  readonly insecure?: boolean
  /** Settings that both ends compare in the handshake, as they do with `maxFrameBytes`. Default none. */
  readonly constants?: Constants
  /**
   * The longest frame to send or receive, without the four bytes of its length. A longer frame that arrives closes its
   * connection. A longer one to send is a `NetworkError`. `openRaft` and `openStore` use the default, so they refuse a
   * `maxCommandBytes`, `maxBytesPerMessage` or `maxSnapshotChunkBytes` that does not fit into it. Default 16 MiB.
   */
  readonly maxFrameBytes?: number
  /**
   * The most messages that wait for one peer, in each group. The next one is dropped, and the server gets
   * `Unreachable`. Default 4,096.
   */
  readonly maxQueueMessages?: number
  /**
   * The most bytes that wait for one peer, in each group, although a single message may be larger. The next message is
   * dropped. Default 32 MiB.
   */
  readonly maxQueueBytes?: number
  /**
   * The most accepted connections. The next one replaces the oldest that has not said hello. If all have, it is
   * refused. Keep this limit and the next above the number of peers. Default 64.
   */
  readonly maxConnections?: number
  /**
   * The most accepted connections from one address. The next one replaces the oldest from there that has not said
   * hello. Default 32.
   */
  readonly maxConnectionsPerAddress?: number
  /** The time limit for a connection to open. Default 1,000. */
  readonly connectTimeoutMs?: number
  /** The time limit after that for both ends to greet. Default 2,000. */
  readonly handshakeTimeoutMs?: number
  /**
   * A connection counts as dead if nothing arrives for this long. Both ends send three keep-alives in that time.
   * Default 1,500.
   */
  readonly idleTimeoutMs?: number
  /**
   * The wait between two attempts to connect. It doubles from `min` to `max`, and a random part of up to half is taken
   * off. Default 50 to 1,000.
   */
  readonly backoffMs?: { readonly min: number; readonly max: number }
  /** The time between two values of `metrics$` when nothing happens. Default 1,000. */
  readonly metricsMs?: number
  /** Uniform in [0, 1). Default `Math.random`. */
  readonly random?: () => number
  /** The clock for its timers. Default: real time. */
  readonly scheduler?: SchedulerLike
}

/** Takes over a connection of the command line and returns null, or says why it is refused. */
export type AdmitAdmin = (socket: Socket, mayBe: (peer: NodeId) => boolean) => HandshakeRejection | null

/** The hooks by which a replica uses the port. */
export interface TcpHooks extends Pick<NetworkTiming, 'slackMs'> {
  /** Replaces `peers` while the network runs. */
  readonly peers$?: Observable<TcpNetworkOptions['peers']>
  /** Answers the question of a probe. `mayBe` is false for a name that the caller has not proved. Null: no answer. */
  readonly answerProbe?: (question: Uint8Array, socket: Socket, mayBe: (peer: NodeId) => boolean) => Uint8Array | null
  readonly admitAdmin?: AdmitAdmin | undefined
}

export interface TcpSettings extends Required<TcpNetworkOptions>, TcpHooks {
  readonly id: NodeId
  readonly incarnation: Incarnation
  /** The constants of the server of group 0; null while there is none. */
  readonly first: Constants | null
}

/** The same before the storage is known. It may have to supply the incarnation. */
export type TcpOptions = Omit<TcpSettings, 'incarnation' | 'first'> & { readonly incarnation: Incarnation | null }

/** The incarnation that was given, or that of the storage. Throws a `NetworkError` if there is none. */
export const knownIncarnation = ({ id, incarnation }: Pick<TcpOptions, 'id' | 'incarnation'>, user: NetworkUser): Incarnation => {
  const known = incarnation ?? user.directory ?? user.incarnation
  if (known !== null) return known
  const reason: unknown = {
    _tag: 'NetworkFailed',
    message: `The storage of ${id} has no incarnation. Use one that has, or give the network the option \`incarnation\`.`,
  } satisfies NetworkError
  throw reason
}

export const defaultMaxFrameBytes = 16 << 20

const defaults = {
  tls: null,
  secret: null,
  insecure: false,
  constants: {},
  maxFrameBytes: defaultMaxFrameBytes,
  maxQueueMessages: 4_096,
  maxQueueBytes: 32 << 20,
  maxConnections: 64,
  maxConnectionsPerAddress: 32,
  connectTimeoutMs: 1_000,
  handshakeTimeoutMs: 2_000,
  idleTimeoutMs: 1_500,
  backoffMs: { min: 50, max: 1_000 },
  metricsMs: 1_000,
  random: Math.random,
  scheduler: realClock,
}

/** The settings of a running network, whose first user is the server of `group`. Throws a `NetworkError`. */
export const settingsFor = (user: NetworkUser, options: TcpOptions, group = 0): TcpSettings => ({
  ...options,
  incarnation: knownIncarnation(options, user),
  first: group === 0 ? (user.constants ?? {}) : null,
})

/** Checks by what a server is known to the others. Throws `InvalidOption`. */
export const identityOf = (options: Pick<TcpNetworkOptions, 'id' | 'clusterId' | 'incarnation'>) => {
  const id = NodeId.decode(options.id)
  if (either.isLeft(id)) throw new InvalidOption('id', `must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(options.id)}`)
  const incarnation = options.incarnation === undefined ? either.right(null) : Incarnation.decode(options.incarnation)
  if (either.isLeft(incarnation))
    throw new InvalidOption('incarnation', `must be 32 hexadecimal digits, not ${JSON.stringify(options.incarnation)}`)
  const { clusterId } = options
  text('clusterId', clusterId)
  const { length } = clusterId
  if (length === 0 || length > 128) throw new InvalidOption('clusterId', `must have 1 to 128 characters, not ${length}`)
  return { id: id.right, clusterId, incarnation: incarnation.right }
}

/** Fills in the defaults and checks the options. `undefined` counts as left out. Throws `InvalidOption`. */
export const tcpSettings = (options: TcpNetworkOptions): TcpOptions => {
  const settings = checked(options, defaults, checks)
  const identity = identityOf(options)
  for (const [peer, address] of Object.entries(settings.peers)) {
    checkPeerName(peer)
    checkAddress('peers', `${peer} must be at`, address)
  }
  if (settings.tls !== null && settings.secret !== null) throw new InvalidOption('secret', 'cannot be used with tls: give one of the two')
  checkAddress('listen', 'must be', settings.listen)
  if ((settings.secret ?? settings.tls) === null && !settings.insecure && !isLoopback(settings.listen.host))
    throw new InvalidOption(
      'secret',
      `is not set, so everyone who reaches ${settings.listen.host} could act as a server. Give all servers the same secret ` +
        '(`openssl rand -hex 32`), or `tls`. In a network that only they can reach, you can give `insecure: true`',
    )
  return { ...settings, ...identity }
}

const checks = {
  id: text,
  clusterId: text,
  incarnation: optional(text),
  listen: record,
  peers: record,
  tls: orNull((name, value) => checkCredentials(name, value, ['ca', 'cert', 'key'])),
  secret: orNull(checkSecret),
  insecure: flag,
  constants: record,
  maxFrameBytes: whole(),
  maxQueueMessages: whole(),
  maxQueueBytes: whole(),
  maxConnections: whole(),
  maxConnectionsPerAddress: whole(),
  connectTimeoutMs: whole(),
  handshakeTimeoutMs: whole(),
  idleTimeoutMs: whole(),
  backoffMs: span(),
  metricsMs: whole(),
  random: fn,
  scheduler,
}

const checkAddress = (option: string, must: string, address: Address): void => {
  const { host, port } = { ...address }
  if (typeof host !== 'string' || host === '' || host.length > 253 || !Number.isInteger(port) || port < 0 || port >= 65_536)
    throw new InvalidOption(option, `${must} a host of 1 to 253 characters and a port from 0 to 65535, not ${host} and ${String(port)}`)
}
