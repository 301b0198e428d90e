import { concat, defer, map, NEVER, type Observable, of, switchMap, take, tap, throwError } from 'rxjs'
import { isFounder } from '../../src/raft/autopilot/bootstrap.js'
import type { Address } from '../../src/raft/state/address.js'
import { members } from '../../src/raft/state/configuration.js'
import { Autopilot, type AutopilotOptions } from '../raft/autopilot/autopilot.js'
import { noCluster } from '../../src/raft/autopilot/clusterRecord.js'
import type { PeerPort } from '../raft/autopilot/peerPort.js'
import { type TcpNetworkOptions, tcpSettings } from '../raft/network/tcp/options.js'
import { defaultClock } from '../raft/server/options.js'
import { clusterRecordOnDisk, ensureDirectory } from '../raft/storage/disk/clusterFile.js'
import { type DiskOptions, diskStorage } from '../raft/storage/disk/diskStorage.js'
import type { OpenStorage, Storage } from '../raft/storage/storage.js'
import type { TunedReplica } from './options.js'
import { TcpPort } from './tcpPort.js'

/** The settings that only `rxraft serve` has. */
export interface MachineOptions {
  /** Clients reach it there, on the host at which the other replicas do. */
  readonly clientPort?: number
  readonly tcp?: Partial<TcpNetworkOptions>
  readonly disk?: DiskOptions
}

export interface Machine {
  readonly autopilot: Autopilot
  /** Null for a replica without a port. */
  readonly port: TcpPort | null
  /** Emits once, when the others can connect. */
  readonly listening$: Observable<unknown>
}

/** The autopilot on a real disk and TCP. It opens nothing before its server starts. Throws `InvalidOption`. */
export const machineOf = (options: TunedReplica, { clientPort, tcp, disk }: MachineOptions = {}): Machine => {
  const { id, cluster: clusterId, data, listen, own, secret = null, tls = null, scheduler = defaultClock } = options
  const port =
    listen === null ? null : new TcpPort(tcpSettings({ ...tcp, id, clusterId, listen, peers: {}, secret, tls, scheduler }), { ...own })
  const files = diskStorage(data, {
    id,
    notify: ({ _tag, message }) => autopilot.events.report({ _tag: 'Notice', level: _tag === 'Progress' ? 'info' : 'warn', message }),
    ...disk,
  })
  const autopilot: Autopilot = new Autopilot({
    ...options,
    clientPort,
    scheduler,
    port: port ?? noPort(options.peers.get(id)!),
    ...directoryOf(options, files),
  })
  const listening$ =
    port === null
      ? of(null)
      : port.network$.pipe(
          switchMap((network) => network.listening$),
          take(1),
        )
  return { autopilot, port, listening$ }
}

/** The log and the founding in a data directory. Only both together show whether it is that of a founder. */
const directoryOf = ({ id, cluster: clusterId, data }: TunedReplica, files: Storage): Pick<AutopilotOptions, 'storage' | 'record'> => {
  const file = clusterRecordOnDisk(data)
  let record = noCluster
  const founds = ({ recovered: { log, incarnation } }: OpenStorage): boolean =>
    members(log.configuration).length > 0 ||
    (record.founding !== null && isFounder({ id, incarnation: incarnation! }, record.founding))
  const opened$ = defer(() => files.open()).pipe(map((opened) => ({ ...opened, isFounder: () => founds(opened) })))
  return {
    storage: { open: () => concat(ensureDirectory(data, { id, clusterId }), opened$) },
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
