import type { SchedulerLike } from 'rxjs'
import { addressByName } from '../../src/raft/autopilot/byName.js'
import { defaultHealing, type Healing } from '../../src/raft/autopilot/healing.js'
import { isNodeId, type NodeId } from '../../src/raft/ids.js'
import type { Address } from '../../src/raft/state/address.js'
import type { WaitOptions } from '../base/abort.js'
import { allInterfaces, isLoopback, isUnspecified } from '../base/net/interfaces.js'
import { type Check, check, flag, fn, optional, orNull, whole } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { namesIn } from '../../src/options/names.js'
import { known } from '../../src/options/given.js'
import type { Credentials, Renewable } from '../base/tls/credentials.js'
import type { Secret } from '../base/tls/secret.js'
import type { ReplicaEvent } from '../../src/raft/autopilot/events.js'
import type { ByteNetwork } from '../network/bytes/networkOver.js'
import type { MapStorage } from '../storage/map/storageOver.js'
import { name } from '../storage/disk/bootstrap.js'
import { addressIn, defaultPort, foundersByName, foundersIn, type Peers, unreachable } from './peers.js'

/**
 * The options for the disk, the network and the cluster of a replica. Usually only `id` differs between replicas. You
 * can pass values of `process.env` directly: if a required one is not set, the error names the option.
 */
export interface ReplicaOptions extends WaitOptions {
  /** The name of this replica: `[a-z0-9][a-z0-9._-]{0,63}`. */
  readonly id: string | undefined
  /**
   * The replicas that bootstrap the cluster, as in `n1=10.0.0.1:7501,n2=…`, or as an array or a record by name. Name
   * usually three, never two, and at most seven. Replicas that join later need no entry. `app-0.app` is short for
   * `app-0=app-0.app:7501`. A host name is looked up for each connection, so a peer may change its IP address.
   * `'local'` runs a single replica for development, with a port only for the command line. With `network`, give only
   * names: `n1,n2,n3`.
   */
  readonly peers: Peers | undefined
  /**
   * The data directory of this replica. It is made if it is missing. Default: none, which only `openRaft` with
   * `storage` allows.
   */
  readonly data?: string | undefined
  /**
   * Your own network, from `networkOver` (docs/sinks.md). `listen`, `secret` and `tls` then concern only the
   * command line, and `address` is refused. Default: TCP.
   */
  readonly network?: ByteNetwork | undefined
  /** Your own storage, from `storageOver` (docs/sinks.md). Default: the log is in `data`. */
  readonly storage?: MapStorage | undefined
  /**
   * A random string of at least 32 characters, which all replicas share. Anyone who has it can join and read all data.
   * To rotate it, pass an array or several lines: the replica offers the secrets in turn, and accepts all. Without
   * `secret` or `tls`, all addresses must be loopback. With `network`, it protects only the port for the command line.
   * Default: none, or the secret of `network`.
   */
  readonly secret?: Secret | undefined
  /**
   * A certificate that names this replica: `{ ca, cert, key }` as PEM texts, or `credentialFiles(paths)`, which reloads
   * renewed files. It cannot be combined with `secret`. Default: no certificate.
   */
  readonly tls?: Renewable<Credentials> | undefined
  /**
   * The name of the cluster. Replicas with another name are refused. A restored copy keeps the name, so only another
   * `secret` keeps staging and production apart. To keep directories that `bootstrap` has made for `createStore`, pass
   * their `clusterId` here, and the old `id`. Default `rxraft`.
   */
  readonly cluster?: string | undefined
  /**
   * The address at which the others reach this replica. `0.0.0.0` and `::` cannot be called, so they belong in
   * `listen`. Default: its entry in `peers`. A replica outside `peers` uses the IP address from which it reaches the
   * founders, and their port.
   */
  readonly address?: string | Address | undefined
  /**
   * The address at which this replica listens. Default: the port of `address` on all interfaces, unless all addresses
   * are loopback. That includes IPv6, unless all addresses are IPv4. With `network`, only the command line and the
   * dashboard call there, and the replica has no port unless you set one.
   */
  readonly listen?: string | Address | undefined
  /**
   * If true, empty founders bootstrap a new cluster by themselves. They do so again after they have all lost their
   * disks, so choose true only for data that you can throw away. If false, they wait for `rxraft found`, or for a
   * restore. Default: true only if all of `peers` are on loopback.
   */
  readonly mayFound?: boolean | undefined
  /**
   * False for a replica of a second service: it reads and dispatches, but is never promoted, and so never leads. Its
   * name must not be in `peers`. Default true.
   */
  readonly mayVote?: boolean | undefined
  /**
   * If true, the leader replaces, promotes and removes members by itself. An object changes the limits for that.
   * Default: true, but false for a cluster that `rxraft init` or `bootstrap` has created.
   */
  readonly heal?: boolean | Partial<Healing> | undefined
  /** Gets each value of `event$`. Null: nothing is logged. Default: a line on the console's standard error. */
  readonly log?: ((event: ReplicaEvent) => void) | null | undefined
  /**
   * The disk space for the last steps, which `rxraft incident` reads. Give at least 1 MiB, or 0 to record nothing.
   * Default 64 MiB.
   */
  readonly recorderBytes?: number | undefined
  /** The clock for the replica's timers, which a test may replace. Default: the real clock. */
  readonly scheduler?: SchedulerLike
}

/** The names of `ReplicaOptions`, except `scheduler`, which the server needs too. */
export const replicaNames = [
  'id',
  'peers',
  'data',
  'network',
  'storage',
  'secret',
  'tls',
  'cluster',
  'address',
  'listen',
  'mayFound',
  'mayVote',
  'heal',
  'log',
  'recorderBytes',
  'signal',
] as const

/** The options of the server itself. */
export const othersIn = <O extends object>(options: O): Omit<O, Exclude<keyof ReplicaOptions, 'scheduler'>> =>
  Object.fromEntries(Object.entries(options).filter(([key]) => !replicaNames.some((name) => name === key))) as O

/** The place of a replica among the others. */
export interface ReplicaPlace {
  readonly peers: ReadonlyMap<NodeId, Address>
  /** Without a host, the replica finds it out. */
  readonly own: { readonly host: string | null; readonly port: number }
  /** Null: it has no port, or only a local one for the command line. */
  readonly listen: Address | null
  /** What its port demands. */
  readonly secret?: Secret | undefined
}

/** Fills in the defaults and checks the options. `tcpSettings` checks `secret` and `tls`. Throws `InvalidOption`. */
export const resolvedReplica = (options: ReplicaOptions) => {
  const { cluster = 'rxraft', mayFound, mayVote = true, heal, log, recorderBytes } = options
  const { id, data } = directoryIn(options)
  check(
    { cluster, mayFound, mayVote, log, recorderBytes },
    {
      cluster: name,
      mayFound: optional(flag),
      mayVote: flag,
      log: optional(orNull(fn)),
      recorderBytes: optional(whole(recorderBytes === 0 ? 0 : 1 << 20)),
    },
  )
  const place = options.network === undefined ? placeIn(id, options) : placeOnNetwork(id, cluster, options.network, options)
  const resolved = { ...options, id, data, cluster, mayVote, ...healingIn(heal), ...place }
  if (!mayVote && resolved.peers.has(id))
    throw new InvalidOption('mayVote', `must not be false for ${id}, because founders vote: give it a name that is not in \`peers\``)
  // A cluster on one machine is for development and tests.
  return { ...resolved, mayFound: mayFound ?? [...resolved.peers.values()].every(({ host }) => isLoopback(host)) }
}

/** The name of a replica, and its directory. That is null only beside a `storage`. Throws `InvalidOption`. */
export const directoryIn = ({
  id,
  data,
  storage,
}: Pick<ReplicaOptions, 'id' | 'data' | 'storage'>): { readonly id: NodeId; readonly data: string | null } => {
  if (id === undefined || id === '') throw new InvalidOption('id', 'is not set: give each replica a name of its own, such as its host name')
  if (!isNodeId(id)) throw new InvalidOption('id', `must match [a-z0-9][a-z0-9._-]{0,63}, not ${JSON.stringify(id)}`)
  if (storage !== undefined) madeBy('storageOver', 'MapStorage')('storage', storage)
  return { id, data: storage !== undefined && data === undefined ? null : dataIn(data) }
}

/** Throws `InvalidOption`. */
export const dataIn = (data: unknown): string => {
  if (typeof data !== 'string' || data.trim() === '')
    throw new InvalidOption('data', 'is not set: name the directory for the data of this replica')
  return data
}

/** A replica needs more of its sinks than the interfaces `Network` and `Storage` have. */
const madeBy =
  (maker: string, tag: string): Check =>
  (option, sink) => {
    if ((sink as { readonly _tag?: unknown } | null)?._tag !== tag)
      throw new InvalidOption(option, `must come from ${maker} (docs/sinks.md): give any other one to createRaft or createStore`)
  }

export type ResolvedReplica = ReturnType<typeof resolvedReplica>

const healingIn = (heal: ReplicaOptions['heal']): { readonly heals: boolean | null; readonly healing: Healing } => {
  if (heal === undefined || typeof heal === 'boolean') return { heals: heal ?? null, healing: defaultHealing }
  const healing = { ...defaultHealing, ...known(heal, namesIn(defaultHealing), { within: 'heal' }) }
  for (const [key, value] of Object.entries(healing)) whole(key === 'maxVoters' ? 3 : 1)(`heal.${key}`, value)
  if (healing.maxVoters % 2 === 0) throw new InvalidOption('heal.maxVoters', 'must be odd: one voter more survives no further failure')
  return { heals: true, healing }
}

const placeIn = (id: NodeId, options: ReplicaOptions): ReplicaPlace => {
  const local = { host: '127.0.0.1', port: defaultPort }
  if (options.peers === 'local') return { peers: new Map([[id, local]]), own: local, listen: null }
  const peers = foundersIn(options.peers)
  const ports = new Set([...peers.values()].map(({ port }) => port))
  const [port = defaultPort] = peers.has(id) ? [peers.get(id)!.port] : ports
  const given = options.listen === undefined ? undefined : addressIn('listen', options.listen, port)
  const address = options.address === undefined ? peers.get(id) : addressIn('address', options.address, port)
  if (address !== undefined && isUnspecified(address.host) && address.host !== peers.get(id)?.host)
    throw unreachable('address', address.host)
  const hosts = [...peers.values(), ...(address === undefined ? [] : [address])].map(({ host }) => host)
  const isNear = hosts.every(isLoopback)
  if (address === undefined && given === undefined && ports.size > 1)
    throw new InvalidOption(
      'id',
      `${id} is not in \`peers\` (${[...peers.keys()].join(', ')}): correct it, or give this further replica an \`address\``,
    )
  const listen = given ?? { host: isNear ? (address?.host ?? local.host) : allInterfaces(hosts), port: address?.port ?? port }
  const far = [...hosts, listen.host].find((host) => !isLoopback(host))
  if ((options.secret ?? options.tls ?? null) === null && far !== undefined)
    throw new InvalidOption(
      'secret',
      `is not set, and ${far} is not a loopback address. A replica that joins gets all data: give all replicas the same secret (\`openssl rand -hex 32\`), or \`tls\``,
    )
  const isSpecific = given !== undefined && !isUnspecified(given.host)
  return { peers, own: address ?? { host: isSpecific ? given.host : null, port: listen.port }, listen }
}

/** On a user's own network, the port serves only the command line. */
const placeOnNetwork = (id: NodeId, cluster: string, network: ByteNetwork, options: ReplicaOptions): ReplicaPlace => {
  madeBy('networkOver', 'ByteNetwork')('network', network)
  const { id: itsId, cluster: itsCluster = cluster, secrets } = network.settings
  if (itsId !== id || itsCluster !== cluster)
    throw new InvalidOption(
      'network',
      `is that of ${itsId} of the cluster ${itsCluster}, and this is ${id} of ${cluster}: give both the same names`,
    )
  if (options.address !== undefined)
    throw new InvalidOption('address', 'cannot be used with `network`, which reaches a replica by its name')
  const listen = options.listen === undefined ? null : addressIn('listen', options.listen)
  const hasTls = (options.tls ?? null) !== null
  const secret = options.secret ?? (hasTls || secrets.length === 0 ? undefined : secrets)
  if (listen !== null && !isLoopback(listen.host) && secret === undefined && !hasTls)
    throw new InvalidOption(
      'secret',
      `is not set, and ${listen.host} is not a loopback address. The command line reads all data: give a secret, or \`tls\``,
    )
  return { peers: foundersByName(options.peers), own: addressByName(id), listen, secret }
}

export const ownNames = ['id', 'network', 'storage', 'scheduler', 'lost', 'group'] as const

/** The options of a server that a replica sets by itself, or takes in another form. */
export type Own = (typeof ownNames)[number]
