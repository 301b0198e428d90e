import type { SchedulerLike } from 'rxjs'
import { flag, fn, having, list, orNull, record, scheduler, text, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import type { HttpCredentials } from '../../../base/http/credentials.js'
import { checkUsers, type KvUser } from '../auth/access.js'
import type { ClientPortTuning } from '../auth/clientPort.js'
import type { KvServer } from '../server/kvServer.js'
import { defaultClock } from '../../../server/options/options.js'
import { checkCredentials, type Renewable } from '../../../base/tls/credentials.js'
import { warn } from '../../../base/warn.js'

/**
 * The options of `kvEtcd`.
 *
 * @example
 * const peers = { n1: 'http://127.0.0.1:7401', n2: 'http://127.0.0.1:7402', n3: 'http://127.0.0.1:7403' }
 * const clientUrls = { n1: 'http://127.0.0.1:7601', n2: 'http://127.0.0.1:7602', n3: 'http://127.0.0.1:7603' }
 * const options: KvEtcdOptions = { server: kvServer, port: 7601, peers, clientUrls }
 * kvEtcd(options).subscribe()
 */
export interface KvEtcdOptions extends Partial<KvEtcdTuning> {
  /** The server that answers the requests, from `createKvServer`. */
  readonly server: KvServer
  /** Port 0 takes any free port. */
  readonly port: number
}

/**
 * The bounds of etcd's API, with their defaults.
 *
 * @example
 * import { credentialFiles } from 'rxraft/node'
 *
 * const tuning: Partial<KvEtcdTuning> = {
 *   host: '127.0.0.1', peers: { n2: 'http://127.0.0.1:7402' }, clientUrls: { n2: 'http://127.0.0.1:7602' },
 *   tls: credentialFiles({ cert: 'n1.pem', key: 'n1.key', ca: 'ca.pem' }), leaderWaitMs: 2_000, answerTimeoutMs: 5_000,
 *   maxRequestBytes: 1 << 20, maxBufferedBytes: 32 << 20, maxConnections: 1_024, maxConnectionsPerAddress: 256,
 *   maxRequests: 1_024, maxWatches: 1_000, maxCallsPerConnection: 100, progressMs: 5_000, hostNames: ['kv.example.org'],
 *   users: [{ name: 'grafana', token: 'f1a7c1e0b9d24d6e', may: ['read'] }], tokenTtlMs: 3_600_000, scheduler, random,
 *   whyNotReady: () => null, onTrouble: (warning) => console.error(warning),
 * }
 * kvEtcd({ server: kvServer, port: 7601, ...tuning }).subscribe()
 */
export interface KvEtcdTuning extends Partial<ClientPortTuning> {
  /** Default 127.0.0.1. */
  readonly host: string
  /**
   * TLS with these certificates, the same as those of `kvHttp`. A stream renews them without a restart. Default null:
   * no TLS.
   */
  readonly tls: Renewable<HttpCredentials> | null
  /**
   * The addresses at which the other servers answer HTTP (`kvHttp`). The defaults of `clientUrls` follow from them.
   * Other members answer at their client address in the configuration. Default none.
   */
  readonly peers: Readonly<Record<string, string>>
  /**
   * The users, as those of `kvHttp`: give both the same. A client shows a token, or logs in with the name of its user
   * and the token as its password. Default null.
   */
  readonly users: Renewable<ReadonlyArray<KvUser>> | null
  /** Other host names under which clients reach this server over HTTP/1.1, as those of `kvHttp`. Default none. */
  readonly hostNames: ReadonlyArray<string>
  /**
   * The addresses at which the servers answer etcd's clients, who ask for them (`MemberList`). Default for each server:
   * its address for HTTP, with a port that is as far from that one as `port` is on this server.
   */
  readonly clientUrls: Readonly<Record<string, string>>
  /** How long a request waits for a leader. Default 4,000. */
  readonly leaderWaitMs: number
  /** How long a request may take in all. Default 10,000. */
  readonly answerTimeoutMs: number
  /**
   * The most bytes of a request, as gRPC sends it. Give all servers the same. The limits of the store must allow as
   * much. Default 1,572,864 (1.5 MiB), as in etcd.
   */
  readonly maxRequestBytes: number
  /**
   * The most bytes that are kept for clients, in all: requests that are not whole, and answers that were not read.
   * Beyond it, the next long ones wait. While they do, a client that takes or sends less than 256 KiB in ten seconds is
   * cut. A single answer may be longer. Default 128 MiB.
   */
  readonly maxBufferedBytes: number
  /** The most connections; the next one is closed at once. Default 4,096. */
  readonly maxConnections: number
  /**
   * The most connections from one address; the next one is closed at once. All clients of a proxy have its address.
   * Default 2,048.
   */
  readonly maxConnectionsPerAddress: number
  /** The most requests in flight, without watches. Default 8,192. */
  readonly maxRequests: number
  /** The most watches. Default 10,000. */
  readonly maxWatches: number
  /**
   * The most calls on one connection, watches included. Clients learn this limit, and keep the next one back until
   * another has ended. Default 10,000.
   */
  readonly maxCallsPerConnection: number
  /** The interval at which watches that ask for it are sent their position. Default 600,000, as in etcd. */
  readonly progressMs: number
  /**
   * How long a token is valid (`Authenticate`). It ends at once with a new password of its user. Default 86,400,000: a
   * day.
   */
  readonly tokenTtlMs: number
  /** A further reason for 503 at `/readyz`, the same as that of `kvHttp`. Default: null, for none. */
  readonly whyNotReady?: () => string | null
  /** Gets a sentence if a request fails because of a bug. The server goes on. Default: a warning on the console. */
  readonly onTrouble: (warning: string) => void
  /** The clock for its timers. Default: real time. */
  readonly scheduler: SchedulerLike
  /** Uniform in [0, 1), for the ids of leases. Default `Math.random`. */
  readonly random: () => number
}

export type ResolvedEtcd = KvEtcdOptions & Required<KvEtcdTuning>

const defaults = {
  host: '127.0.0.1',
  tls: null,
  peers: {},
  users: null,
  storeUsers: false,
  openClients: false,
  hostNames: [],
  clientUrls: {},
  leaderWaitMs: 4_000,
  answerTimeoutMs: 10_000,
  maxRequestBytes: 1_572_864,
  maxBufferedBytes: 128 << 20,
  maxConnections: 4_096,
  maxConnectionsPerAddress: 2_048,
  maxRequests: 8_192,
  maxWatches: 10_000,
  maxCallsPerConnection: 10_000,
  progressMs: 600_000,
  tokenTtlMs: 86_400_000,
  whyNotReady: () => null,
  onTrouble: warn,
}

/** The options with defaults. Throws `InvalidOption`. */
export const resolvedEtcd = (options: KvEtcdOptions): ResolvedEtcd =>
  checked(options, { ...defaults, scheduler: defaultClock, random: Math.random }, etcdChecks())

export const etcdChecks = () => ({
  server: having('submit', 'submitAll', 'watch', 'store'),
  port: whole(0, 65_535),
  host: text,
  tls: orNull((name, value) => checkCredentials(name, value, ['cert', 'key'])),
  peers: record,
  users: orNull(checkUsers),
  storeUsers: flag,
  openClients: flag,
  hostNames: list(text),
  clientUrls: record,
  leaderWaitMs: whole(),
  answerTimeoutMs: whole(),
  maxRequestBytes: whole(),
  maxBufferedBytes: whole(),
  maxConnections: whole(),
  maxConnectionsPerAddress: whole(),
  maxRequests: whole(),
  maxWatches: whole(),
  maxCallsPerConnection: whole(1, 2 ** 32 - 1),
  progressMs: whole(),
  tokenTtlMs: whole(),
  whyNotReady: fn,
  onTrouble: fn,
  scheduler,
  random: fn,
})
