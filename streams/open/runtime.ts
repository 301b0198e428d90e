import { concat, defer, EMPTY, first, forkJoin, map, NEVER, type Observable, of, switchMap, take, tap, throwError } from 'rxjs'
import { isFounder } from '../../src/raft/autopilot/bootstrap.js'
import type { Address } from '../../src/raft/state/address.js'
import { members } from '../../src/raft/state/configuration.js'
import { Autopilot, type AutopilotOptions } from '../raft/autopilot/autopilot.js'
import { noCluster } from '../../src/raft/autopilot/clusterRecord.js'
import type { Events } from '../raft/autopilot/events.js'
import type { PeerPort } from '../raft/autopilot/peerPort.js'
import type { Network } from '../raft/network/network.js'
import { type TcpHooks, type TcpNetworkOptions, tcpSettings } from '../raft/network/tcp/options.js'
import { type TcpNetwork, tcpNetwork } from '../raft/network/tcp/tcpNetwork.js'
import type { Conditions } from '../raft/server/life/conditions.js'
import { defaultClock } from '../raft/server/options/options.js'
import type { Raft } from '../raft/server/contract/raftServer.js'
import { clusterRecordOnDisk, ensureDirectory } from '../raft/storage/disk/clusterFile.js'
import { type DiskOptions, type DiskStorage, diskStorage } from '../raft/storage/disk/diskStorage.js'
import { readIdentity } from '../raft/storage/disk/identity.js'
import { conditionBehind, type Notify } from '../raft/storage/disk/notice.js'
import type { HostStorage } from '../raft/storage/hostStorage.js'
import type { OpenStorage, Storage } from '../raft/storage/storage.js'
import type { TunedReplica } from './options.js'
import { TcpPort } from './tcpPort.js'
import { trapsIn } from './traps.js'

/** What a server runs on: a data directory and a TCP port. Nothing is opened before the server starts. */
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
export const operatedRuntime = (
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
export const pilotedRuntime = (
  options: TunedReplica,
  events: Events,
  conditions: Conditions,
  { clientPort, tcp, disk, port: given, admitAdmin, slackMs }: Partial<RuntimeOptions> & Platform & TcpHooks = {},
): Runtime & { readonly autopilot: Autopilot } => {
  const { id, cluster: clusterId, data, listen, own, secret = null, tls = null, scheduler = defaultClock } = options
  const tcpPort =
    listen === null || given !== undefined
      ? null
      : new TcpPort(
          { ...tcpSettings({ ...tcp, id, clusterId, listen, peers: {}, secret, tls, scheduler }), admitAdmin, slackMs },
          { ...own },
        )
  if (tcpPort !== null) for (const warning of trapsIn(options)) events.notice(warning)
  const port = given ?? tcpPort ?? noPort(options.peers.get(id)!)
  const files = diskStorage(data, { id, notify: notifying(events, conditions), ...disk })
  const settings = { ...options, clientPort, localData: listen === null ? data : undefined }
  const autopilot = new Autopilot({ ...settings, scheduler, port, conditions, ...directoryOf(options, files, disk) }, events)
  return { network: autopilot.network, storage: autopilot.storage, autopilot, tcp$: tcpPort?.network$ ?? EMPTY }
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

/** The log and the founding in a data directory. Only both together show whether it is that of a founder. */
const directoryOf = (
  { id, cluster: clusterId, data }: TunedReplica,
  files: Storage,
  { fileSystem }: DiskOptions = {},
): Pick<AutopilotOptions, 'storage' | 'record'> => {
  const file = clusterRecordOnDisk(data, fileSystem)
  let record = noCluster
  // The returned function must not keep the server's first log in memory.
  const founderTest = ({ log, incarnation }: OpenStorage['recovered']): (() => boolean) => {
    const hasMembers = members(log.configuration).length > 0
    return () => hasMembers || (record.founding !== null && isFounder({ id, incarnation: incarnation! }, record.founding))
  }
  const opened$ = defer(() => files.open()).pipe(map((opened) => ({ ...opened, isFounder: founderTest(opened.recovered) })))
  return {
    storage: { open: () => concat(ensureDirectory(data, { id, clusterId }, fileSystem), opened$) },
    record: {
      read: () => file.read().pipe(tap((found) => (record = found))),
      write: (next) => file.write((record = next)),
    },
  }
}

const noPort = (address: Address): PeerPort => ({
  address: () => address,
  network: () => () => NEVER,
  probe: () => throwError(() => new Error("`peers` is 'local'")),
})
