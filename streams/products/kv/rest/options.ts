import type { SchedulerLike } from 'rxjs'
import { checkCredentials, type Renewable } from '../../../base/tls/credentials.js'
import type { HttpCredentials } from '../../../base/http/credentials.js'
import { flag, fn, having, list, optional, orNull, record, scheduler, text, whole } from '../../../../src/options/checks.js'
import { checked } from '../../../../src/options/given.js'
import { InvalidOption } from '../../../../src/options/invalidOption.js'
import { defaultClock } from '../../../server/options/options.js'
import { checkUsers, type KvUser } from '../auth/access.js'
import type { ClientPortTuning } from '../auth/clientPort.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import type { KvServer } from '../server/kvServer.js'
import { warn } from '../../../base/warn.js'

/**
 * The options of `kvHttp`.
 *
 * @example
 * const options: KvHttpOptions = { server: kvServer, port: 7401, cluster: 'shop', hostNames: ['kv.example.org'] }
 * kvHttp(options).subscribe()
 */
export interface KvHttpOptions extends Partial<KvHttpTuning> {
  /** The server that answers the requests, from `createKvServer`. */
  readonly server: KvServer
  /** Port 0 takes any free port. */
  readonly port: number
  /** The name of the cluster, which the dashboard shows. Default: none. */
  readonly cluster?: string | undefined
}

/**
 * The bounds of the HTTP server, with their defaults. docs/kv/http.md says what happens at each bound.
 *
 * @example
 * const tuning: Partial<KvHttpTuning> = {
 *   groups: null,
 *   host: '127.0.0.1', peers: { n2: 'https://127.0.0.1:7402' }, hostNames: ['kv.example.org'], scheduler,
 *   tls: credentialFiles({ cert: 'n1.pem', key: 'n1.key', ca: 'ca.pem' }),
 *   users: [{ name: 'grafana', token: 'f1a7c1e0b9d24d6e', may: ['read'] }], corsOrigins: ['https://app.example.org'],
 *   dashboard: true, steps: './data/n1/steps', tokenTtlMs: 3_600_000, leaderWaitMs: 2_000, answerTimeoutMs: 5_000, maxRequests: 1_024,
 *   maxBodyBytes: 1 << 20, maxBatchBytes: 4 << 20, maxBatch: 1_024, maxBufferedBytes: 64 << 20,
 *   maxAnswerBytes: 32 << 20, answerStallMs: 5_000, rangeLimit: 100,
 *   maxWatches: 100, maxWatchBehind: 1_000, maxWatchBytes: 16 << 20, watchStallMs: 10_000, watchHeartbeatMs: 5_000,
 *   maxConnections: 1_024, maxConnectionsPerAddress: 256, maxPipelined: 16,
 *   lingerMs: 2_000, headersTimeoutMs: 5_000, requestTimeoutMs: 30_000, keepAliveMs: 60_000,
 *   failureTolerance: () => null, whyNotReady: () => null, onTrouble: (warning) => console.error(warning),
 * }
 * kvHttp({ server: kvServer, port: 7401, ...tuning }).subscribe()
 */
export interface KvHttpTuning extends Partial<ClientPortTuning> {
  /**
   * The machine of a sharded store (`createShardedServer`). Then this port answers for all groups: `/groups/7/v1/kv/a`
   * asks group 7, and `/v1/kv/a` the group that has the key. Default null.
   */
  readonly groups: ShardedServer | null
  /** Default 127.0.0.1. */
  readonly host: string
  /**
   * HTTPS with these certificates. Give it to all servers or to none. A stream renews them without a restart. Default
   * null: HTTP.
   */
  readonly tls: Renewable<HttpCredentials> | null
  /**
   * The addresses at which other servers answer HTTP: `{ n2: 'http://127.0.0.1:7402' }`. This server may be among them.
   * Other members answer at their client address in the configuration, if they have one. The list is read at each use,
   * so you can fill in ports later. Default none.
   */
  readonly peers: Readonly<Record<string, string>>
  /**
   * Other host names under which clients reach this server. Addresses, `host` and the hosts of the other servers always
   * work. A request for another host gets 403. Default none.
   */
  readonly hostNames: ReadonlyArray<string>
  /**
   * The users. Each request shows the token of its user in `authorization: Bearer TOKEN`. Give all servers the
   * same users. A stream renews them without a restart. Default null.
   */
  readonly users: Renewable<ReadonlyArray<KvUser>> | null
  /**
   * How long a token of `POST /v1/login` is valid. It ends at once with a new password of its user. Default
   * 86,400,000: a day.
   */
  readonly tokenTtlMs: number
  /** The origins whose pages may ask this server: `https://app.example.org`. Default none but its own. */
  readonly corsOrigins: ReadonlyArray<string>
  /** Serve a page at `/` that shows the cluster live (docs/monitoring.md). It writes nothing. Default true. */
  readonly dashboard: boolean
  /** The directory of a `flightRecorder`, for `GET /v1/steps`. Default null: none. */
  readonly steps: string | null
  /** The value of the gauge `rxraft_failure_tolerance`, as an autopilot knows it. Default: null, for no gauge. */
  readonly failureTolerance: () => number | null
  /** A further reason for 503 at `/readyz`, as an autopilot knows it. Default: null, for none. */
  readonly whyNotReady?: () => string | null
  /** How long a request waits for a leader before it gets 503. Default 4,000. */
  readonly leaderWaitMs: number
  /** How long a request may take in all. Then a write gets 504, and a read 503. Default 10,000. */
  readonly answerTimeoutMs: number
  /** The most requests in flight, without watches; the next one gets 429. Default 8,192. */
  readonly maxRequests: number
  /**
   * The largest body of a single value or a transaction. A larger one gets 413 before it is read. Default
   * 1,572,864 (1.5 MiB), as at etcd's port.
   */
  readonly maxBodyBytes: number
  /** The largest body of a batch. A larger one gets 413 before it is read. Default 8 MiB. */
  readonly maxBatchBytes: number
  /** The most commands in a batch; more get 400. Default 4,096. */
  readonly maxBatch: number
  /** The most bytes of bodies in memory, together; the next body gets 429. Default 256 MiB. */
  readonly maxBufferedBytes: number
  /**
   * The most bytes that answers to reads and batches keep in memory until they are sent, together: keys and values, and
   * their encoded form. The next read gets 503. Default 128 MiB.
   */
  readonly maxAnswerBytes: number
  /** How long a client may read nothing of its answer. Then its connection is broken. Default 10,000. */
  readonly answerStallMs: number
  /** The keys in one answer to a range if the request has no limit. Default 1,000. */
  readonly rangeLimit: number
  /** The most watches; the next one gets 429. Default 1,000. */
  readonly maxWatches: number
  /**
   * The most revisions that a watch may be behind while its client reads nothing. Then it is closed. Default 10,000.
   */
  readonly maxWatchBehind: number
  /**
   * The most bytes of long events that are being sent to watches. The values of a revision count once. Beyond the
   * bound, the watches that are furthest behind are closed. Default 64 MiB.
   */
  readonly maxWatchBytes: number
  /** How long the client of a watch may read nothing. Then the watch is closed. Default 30,000. */
  readonly watchStallMs: number
  /** The time between two keep-alives of a watch. Default 10,000. */
  readonly watchHeartbeatMs: number
  /** The most connections; the next one is closed at once. Default 4,096. */
  readonly maxConnections: number
  /**
   * The most connections from one address; the next one is closed at once. All clients of a proxy have its address.
   * Default 2,048.
   */
  readonly maxConnectionsPerAddress: number
  /**
   * The most requests on one connection that wait for the answer to an earlier one. The next one closes the connection.
   * Default 64.
   */
  readonly maxPipelined: number
  /**
   * How long a refused connection or body is still read and thrown away, so that its client gets the answer. Default
   * 5,000.
   */
  readonly lingerMs: number
  /** The time limit for the headers, from connecting or from the last answer. Default 10,000. */
  readonly headersTimeoutMs: number
  /** The time limit for a request, from its first byte to its last. Default 60,000. */
  readonly requestTimeoutMs: number
  /** How long an idle connection is kept. Default 65,000. */
  readonly keepAliveMs: number
  /** Gets a sentence if a request fails because of a bug. The server goes on. Default: a warning on the console. */
  readonly onTrouble: (warning: string) => void
  /** The clock for its timers. Default: real time. */
  readonly scheduler: SchedulerLike
}

const MiB = 1 << 20

const defaults: Required<KvHttpTuning> = {
  groups: null,
  host: '127.0.0.1',
  tls: null,
  peers: {},
  hostNames: [],
  users: null,
  storeUsers: false,
  openClients: false,
  tokenTtlMs: 86_400_000,
  corsOrigins: [],
  dashboard: true,
  steps: null,
  failureTolerance: () => null,
  whyNotReady: () => null,
  leaderWaitMs: 4_000,
  answerTimeoutMs: 10_000,
  maxRequests: 8_192,
  maxBodyBytes: 1.5 * MiB,
  maxBatchBytes: 8 * MiB,
  maxBatch: 4_096,
  maxBufferedBytes: 256 * MiB,
  maxAnswerBytes: 128 * MiB,
  answerStallMs: 10_000,
  rangeLimit: 1_000,
  maxWatches: 1_000,
  maxWatchBehind: 10_000,
  maxWatchBytes: 64 * MiB,
  watchStallMs: 30_000,
  watchHeartbeatMs: 10_000,
  maxConnections: 4_096,
  maxConnectionsPerAddress: 2_048,
  maxPipelined: 64,
  lingerMs: 5_000,
  headersTimeoutMs: 10_000,
  requestTimeoutMs: 60_000,
  keepAliveMs: 65_000,
  onTrouble: warn,
  scheduler: defaultClock,
}

export type ResolvedHttp = KvHttpOptions & Required<KvHttpTuning>

/** Fills in the defaults and checks the options. Throws `InvalidOption`. */
export const resolvedHttp = (options: KvHttpOptions): ResolvedHttp => {
  const tuning = checked(options, defaults, {
    server: having('submit', 'submitAll', 'watch', 'store'),
    port: whole(0, 65_535),
    cluster: optional(text),
    groups: orNull(having('server')),
    host: text,
    tls: orNull((name, value) => checkCredentials(name, value, ['cert', 'key'])),
    peers: record,
    hostNames: list(text),
    users: orNull(checkUsers),
    storeUsers: flag,
    openClients: flag,
    tokenTtlMs: whole(),
    corsOrigins: list(text),
    dashboard: flag,
    steps: orNull(text),
    failureTolerance: fn,
    whyNotReady: fn,
    leaderWaitMs: whole(),
    answerTimeoutMs: whole(),
    maxRequests: whole(),
    maxBodyBytes: whole(),
    maxBatchBytes: whole(),
    maxBatch: whole(),
    maxBufferedBytes: whole(),
    maxAnswerBytes: whole(),
    answerStallMs: whole(),
    rangeLimit: whole(),
    maxWatches: whole(),
    maxWatchBehind: whole(),
    maxWatchBytes: whole(),
    watchStallMs: whole(),
    watchHeartbeatMs: whole(),
    maxConnections: whole(),
    maxConnectionsPerAddress: whole(),
    maxPipelined: whole(),
    lingerMs: whole(),
    headersTimeoutMs: whole(),
    requestTimeoutMs: whole(),
    keepAliveMs: whole(),
    onTrouble: fn,
    scheduler,
  })
  if (tuning.headersTimeoutMs > tuning.requestTimeoutMs)
    throw new InvalidOption('headersTimeoutMs', 'is a part of requestTimeoutMs, so not longer')
  for (const [id, url] of Object.entries(tuning.peers)) {
    if (typeof url !== 'string' || !/^https?:\/\/[^/]+$/.test(url) || !URL.canParse(url))
      throw new InvalidOption('peers', `${id} must be at http://host:port or https://host:port, not at ${url}`)
  }
  for (const origin of tuning.corsOrigins) {
    if (!URL.canParse(origin) || new URL(origin).origin !== origin)
      throw new InvalidOption('corsOrigins', `must be origins such as https://app.example.org, not ${origin}`)
  }
  for (const name of tuning.hostNames) {
    if (!/^[a-z0-9_-][a-z0-9._-]*$/i.test(name)) throw new InvalidOption('hostNames', `must be names without scheme and port, not ${name}`)
  }
  return tuning
}
