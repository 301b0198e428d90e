import {
  concat,
  defer,
  EMPTY,
  filter,
  first,
  forkJoin,
  map,
  merge,
  NEVER,
  type Observable,
  of,
  switchMap,
  take,
  tap,
  throwError,
} from 'rxjs'
import { isFounder } from '../../src/raft/autopilot/bootstrap.js'
import type { NodeId } from '../../src/raft/ids.js'
import type { Address } from '../../src/raft/state/address.js'
import { members } from '../../src/raft/state/configuration.js'
import { Autopilot, type AutopilotOptions } from './autopilot/autopilot.js'
import { noCluster } from '../../src/raft/autopilot/clusterRecord.js'
import type { Events } from './autopilot/events.js'
import type { PeerPort } from './autopilot/peerPort.js'
import type { ByteNetwork } from '../network/bytes/networkOver.js'
import { type Network, type NetworkEvent, type NetworkUser, unknownUser } from '../network/network.js'
import { type TcpHooks, type TcpNetworkOptions, tcpSettings } from '../network/tcp/options.js'
import { type TcpNetwork, tcpNetwork } from '../network/tcp/tcpNetwork.js'
import type { Conditions } from '../server/life/conditions.js'
import { defaultClock } from '../server/options/options.js'
import type { Raft } from '../server/contract/raftServer.js'
import { clusterRecordOnDisk, ensureDirectory } from '../storage/disk/clusterFile.js'
import { type DiskOptions, type DiskStorage, diskStorage } from '../storage/disk/diskStorage.js'
import { readIdentity } from '../storage/disk/identity.js'
import { conditionBehind, type Notify } from '../storage/disk/notice.js'
import { withSideDirectory } from '../storage/disk/sideDirectory.js'
import type { HostStorage } from '../storage/hostStorage.js'
import { replicaMap } from '../storage/map/replicaMap.js'
import type { OpenStorage, Storage } from '../storage/storage.js'
import { adminPort } from './admin/adminPort.js'
import { BytePort } from './bytePort.js'
import type { ResolvedReplica } from './options.js'
import { TcpPort } from './tcpPort.js'
import { optionWarnings } from './optionWarnings.js'

/** What a server runs on: a storage and a network. Nothing is opened before the server starts. */
export interface Runtime {
  readonly network: Network
  readonly storage: Storage
  /** Null if an operator makes the directory, and changes the members. */
  readonly autopilot: Autopilot | null
  /** Emits the network of each founding; replays the last. Empty for a server without a port. */
  readonly tcp$: Observable<TcpNetwork>
}

/** The settings that only `rxraft serve` has. */
export interface RuntimeOptions extends Pick<AutopilotOptions, 'clientPort'> {
  readonly tcp: Omit<TcpNetworkOptions, 'clusterId' | 'incarnation'>
  readonly disk: DiskOptions
}

/** The parts of a machine that a simulation replaces. Each has the real one as its default. */
export interface Platform {
  readonly disk?: DiskOptions
  /** In place of TCP. */
  readonly port?: PeerPort
  /** In place of the command line, which needs TCP: gets the function that `rxraft found` calls. */
  readonly takeFound?: (found: Autopilot['found']) => void
  /** Measures the event loop while it has a subscriber. */
  readonly stall$?: Observable<unknown>
  /** Completes when the thread pool has had time for a job. */
  readonly poolJob$?: Observable<unknown>
}

/** For a directory that an operator has made. It may hold several groups. */
export const manualRuntime = (
  data: string,
  { tcp, disk }: RuntimeOptions,
): Observable<Runtime & { readonly network: TcpNetwork; readonly storage: DiskStorage & HostStorage }> =>
  readIdentity(data).pipe(
    map(({ clusterId, incarnation }) => {
      const network = tcpNetwork({ ...tcp, clusterId, incarnation })
      return { network, storage: diskStorage(data, disk), autopilot: null, tcp$: of(network) }
    }),
  )

/** For a replica that looks after itself. Throws `InvalidOption`. */
export const automaticRuntime = (
  options: ResolvedReplica,
  events: Events,
  conditions: Conditions,
  { clientPort, disk, ...hooks }: Partial<RuntimeOptions> & Platform & TcpHooks = {},
): Runtime & { readonly autopilot: Autopilot } => {
  const { id, data, listen, network: own, scheduler = defaultClock } = options
  const { port, tcp$, beside } = own === undefined ? overTcp(options, hooks) : overBytes(options, own, hooks)
  if (hooks.port === undefined) for (const warning of optionWarnings(options)) events.notice(warning)
  const kept = withFounderTest(id, storageFor(options, events, { id, notify: notifying(events, conditions), ...disk }))
  const localData = listen === null && data !== null ? data : undefined
  const settings = { ...options, clientPort, localData, hasOwnStorage: options.storage !== undefined }
  const autopilot = new Autopilot({ ...settings, scheduler, port, conditions, ...kept }, events)
  const network: Network =
    beside === undefined ? autopilot.network : (message$, user = unknownUser) => merge(beside(user), autopilot.network(message$, user))
  return { network, storage: autopilot.storage, autopilot, tcp$ }
}

/** How a replica reaches the others, and how the command line reaches it. */
interface Ports extends Pick<Runtime, 'tcp$'> {
  readonly port: PeerPort
  /** What runs as long as the server does, and not only for one founding. */
  readonly beside?: (user: NetworkUser) => Observable<NetworkEvent>
}

const overTcp = (
  options: ResolvedReplica,
  { tcp, port: given, admitAdmin, slackMs }: Partial<RuntimeOptions> & Platform & TcpHooks,
): Ports => {
  const { id, cluster: clusterId, listen, own, secret = null, tls = null, scheduler = defaultClock } = options
  if (listen === null || given !== undefined) return { port: given ?? noPort(options.peers.get(id)!), tcp$: EMPTY }
  const settings = tcpSettings({ ...tcp, id, clusterId, listen, peers: {}, secret, tls, scheduler })
  const port = new TcpPort({ ...settings, admitAdmin, slackMs }, { ...own })
  return { port, tcp$: port.network$ }
}

const overBytes = (options: ResolvedReplica, { settings }: ByteNetwork, { admitAdmin, slackMs }: TcpHooks): Ports => {
  const { id, cluster, listen, secret = null, tls = null, scheduler = defaultClock } = options
  const port = new BytePort({ ...settings, cluster }, slackMs)
  if (listen === null) return { port, tcp$: EMPTY, beside: (user) => port.run(user) }
  const admin = adminPort({ id, clusterId: cluster, listen, secret, tls, scheduler }, admitAdmin)
  const rejected$ = defer(() => admin(NEVER)).pipe(filter(({ _tag }) => _tag === 'Rejected'))
  return { port, tcp$: of(admin), beside: (user) => merge(port.run(user), rejected$) }
}

/** Reports the notices of a disk. While the disk waits, that is a condition. */
export const notifying =
  (events: Events, conditions: Conditions): Notify =>
  (notice) => {
    conditions.follow(conditionBehind(notice))
    events.notice(notice.message, notice._tag === 'Progress' ? 'info' : 'warn')
  }

/** Starts a server. Emits once, when its disk is read and its port is open. */
export const starting = ({ tcp$ }: Runtime, server: { start(): void }, { state$ }: Pick<Raft, 'state$'>): Observable<unknown> =>
  defer(() => {
    server.start()
    const listening$ = tcp$.pipe(
      switchMap((network) => concat(network.listening$, NEVER)),
      first(null, null),
    )
    return forkJoin([state$.pipe(take(1)), listening$])
  })

type Kept = Pick<AutopilotOptions, 'storage' | 'record'>

/** The log and the founding of a replica: in its data directory, or in a user's own storage. */
const storageFor = ({ id, cluster, data, storage: own }: ResolvedReplica, events: Events, disk: DiskOptions): Kept => {
  const { fileSystem } = disk
  if (own !== undefined) {
    const { storage, record } = replicaMap(own.database, { id, cluster }, events.notice)
    return { storage: data === null ? storage : withSideDirectory(storage, data, fileSystem), record }
  }
  const files = diskStorage(data!, disk)
  const opened$ = defer(() => files.open())
  return {
    storage: { open: () => concat(ensureDirectory(data!, { id, clusterId: cluster }, fileSystem), opened$) },
    record: clusterRecordOnDisk(data!, fileSystem),
  }
}

/** Only the log and the founding together show whether a storage is that of a founder. */
const withFounderTest = (id: NodeId, { storage, record: stored }: Kept): Kept => {
  let record = noCluster
  // The returned function must not keep the server's first log in memory.
  const founderTest = ({ log, incarnation }: OpenStorage['recovered']): (() => boolean) => {
    const hasMembers = members(log.configuration).length > 0
    return () => hasMembers || (record.founding !== null && isFounder({ id, incarnation: incarnation! }, record.founding))
  }
  const opened$ = defer(() => storage.open()).pipe(map((opened) => ({ ...opened, isFounder: founderTest(opened.recovered) })))
  return {
    storage: { open: () => opened$ },
    record: {
      read: () => stored.read().pipe(tap((found) => (record = found))),
      write: (next) => stored.write((record = next)),
    },
  }
}

const noPort = (address: Address): PeerPort => ({
  address: () => address,
  network: () => () => NEVER,
  probe: () => throwError(() => new Error("`peers` is 'local'")),
})
