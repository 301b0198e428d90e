import {
  catchError,
  combineLatest,
  concat,
  defer,
  EMPTY,
  filter,
  finalize,
  ignoreElements,
  map,
  merge,
  mergeMap,
  type Observable,
  of,
  ReplaySubject,
  shareReplay,
  Subject,
  switchMap,
  take,
  takeUntil,
  tap,
} from 'rxjs'
import { existsSync } from 'node:fs'
import { rootGroup } from '../../src/kv/part.js'
import { machineOf } from '../../streams/open/machine.js'
import { tunedReplica } from '../../streams/open/options.js'
import { urlAt } from '../../streams/base/http/connector.js'
import { kvHttp } from '../../streams/api/rest/http.js'
import { eachServer } from '../../streams/shards/health.js'
import type { TcpNetworkOptions } from '../../streams/raft/network/tcp/options.js'
import { type TcpNetwork, tcpNetwork } from '../../streams/raft/network/tcp/tcpNetwork.js'
import { flightRecorder } from '../../streams/recorder/flightRecorder.js'
import { defaultTuning } from '../../streams/raft/server/options.js'
import { type DiskOptions, diskStorage } from '../../streams/raft/storage/disk/diskStorage.js'
import { type Identity, readIdentity } from '../../streams/raft/storage/disk/identity.js'
import { clusterFile } from '../../streams/raft/storage/disk/layout.js'
import type { DiskNotice } from '../../streams/raft/storage/disk/notice.js'
import { credentialFiles } from '../../streams/base/tls/credentialFiles.js'
import { refuse } from '../commandError.js'
import type { Peer } from '../config/peer.js'
import type { Settings } from '../config/settings.js'
import { writingAddresses } from './addresses.js'
import type { AutopilotSetup } from './autopilot.js'
import type { TlsFiles } from './credentials.js'
import { disablingAuth } from './disablingAuth.js'
import { type EtcdPorts, servingEtcd } from './etcd.js'
import { version } from '../version.js'
import { type RunningMachine, machineIn, type MachineOptions, machineWith } from './machine.js'
import { memoryHere, shareOf } from './memory.js'
import { removal } from './removal.js'
import { keepHeapSmall, stateIn } from './state.js'
import { userFile } from './users.js'
import { withoutShards } from './withoutShards.js'
import type { ServerTuning } from './tuning.js'
import type { ViewEvent } from '../view/reduce.js'
import { type Recording, recordingIn } from './recording.js'

export interface Setup extends Partial<TlsFiles> {
  readonly self: Peer
  /** All servers of the cluster; with an autopilot, its founders. */
  readonly peers: ReadonlyArray<Peer>
  readonly directory: string
  /** Without it, the operator makes the directory and changes the members. */
  readonly autopilot?: AutopilotSetup | undefined
  /** In place of `peerTls`. */
  readonly secret?: string | undefined
  /** The name or address to listen on, if it differs from the one that others use. */
  readonly listen?: string | undefined
  /** More host names under which clients reach this server. */
  readonly hostNames?: ReadonlyArray<string> | undefined
  /** The file with the users. Without it, everyone may do everything. */
  readonly users?: string | undefined
  readonly corsOrigins?: ReadonlyArray<string> | undefined
  /** Serve the dashboard. Default true. */
  readonly dashboard?: boolean | undefined
  /** Without it, clients of etcd are not served. */
  readonly etcd?: EtcdPorts | undefined
  /** The beginnings of keys that get a group of their own. */
  readonly shards?: ReadonlyArray<string> | undefined
  /** Refuse a directory of another cluster. */
  readonly cluster?: string | undefined
  /** Disable the users in the store. */
  readonly disableAuth?: boolean | undefined
  readonly tuning: ServerTuning
  /** They share its memory. Default 1. */
  readonly serversInProcess?: number
  /** Where the store is kept. Undefined: as the data directory has it. */
  readonly state?: Settings['state']
  /** The disk space for its last steps; 0: they are not recorded. Default 64 MiB. */
  readonly recorderBytes?: number | undefined
}

/** A server that has joined its cluster and answers HTTP. */
export interface Serving {
  readonly id: string
  readonly url: string
  /** What an operator should see. */
  readonly events$: Observable<ViewEvent>
  /** Warnings, as sentences. They do not stop the server. */
  readonly warning$: Observable<string>
  /** Finishes requests, then writes, then closes everything. Completes when that is done. */
  stop(): Observable<never>
}

/**
 * Runs a server with its disk, its network and its HTTP server. Emits when all three are ready, and completes when it
 * was stopped. Fails with an error whose `message` says what to do: a port that is taken, a directory that cannot be
 * used, or later the reason why the server stopped. Unsubscribing kills it.
 */
export const serving = (setup: Setup): Observable<Serving> => {
  const { autopilot, directory } = setup
  if (autopilot === undefined) return readIdentity(directory).pipe(mergeMap((identity) => run(setup, byOperator(identity))))
  return concat(autopilot.mayBeEmpty ? EMPTY : readIdentity(directory).pipe(ignoreElements()), run(setup, byAutopilot(autopilot)))
}

/** Puts a machine on its disk and its network. With an autopilot, each founding has a network of its own. */
type Assembly = (
  setup: Setup,
  parts: Pick<MachineOptions, 'id' | 'tuning' | 'memory'> & { readonly tcp: TcpSetup; readonly disk: DiskOptions },
) => { readonly machine$: Observable<RunningMachine>; readonly network$: Observable<TcpNetwork> }

const byOperator =
  ({ clusterId, incarnation }: Identity): Assembly =>
  ({ directory, cluster, shards }, { tcp, disk, ...parts }) => {
    const network = tcpNetwork({ ...tcp, clusterId, incarnation })
    const storage = diskStorage(directory, { ...disk, ...(cluster !== undefined && { clusterId: cluster }) })
    return { machine$: machineIn({ ...parts, network, storage, shards }), network$: of(network) }
  }

const byAutopilot =
  ({ address, mayFound, heal }: AutopilotSetup): Assembly =>
  ({ self, directory: data, cluster }, { tcp, disk, ...parts }) => {
    const { id, peers, listen, secret, tls } = tcp
    const options = tunedReplica({
      id,
      peers,
      data,
      cluster,
      listen,
      address,
      mayFound,
      heal,
      secret: secret ?? undefined,
      tls: tls ?? undefined,
    })
    // A directory of `init` has the name of its cluster in its identity.
    const named = cluster === undefined || existsSync(clusterFile(data)) ? {} : { clusterId: cluster }
    const { autopilot, port } = machineOf(options, { clientPort: self.httpPort, tcp, disk: { ...disk, ...named } })
    return { machine$: of(machineWith(autopilot, parts)), network$: port!.network$ }
  }

/** The warnings of a server that starts are kept until it is shown. */
const maxWarnings = 16

const run = (setup: Setup, assemble: Assembly): Observable<Serving> =>
  defer(() => {
    const { self, directory } = setup
    const { id } = self
    const warning$ = new ReplaySubject<string>(maxWarnings)
    const onTrouble = (warning: string): void => warning$.next(warning)
    const progress$ = new Subject<ViewEvent>()
    const full$ = new Subject<void>()
    const notify = ({ _tag, message }: DiskNotice): void => {
      if (_tag === 'Progress') progress$.next({ _tag: 'Happened', at: Date.now(), server: id, mood: 'Plain', text: message })
      else onTrouble(message)
      if (_tag === 'Full' || _tag === 'NoFileLeft') full$.next()
    }
    const state = stateIn(directory, setup.state, notify)
    keepHeapSmall()
    const tuning = { ...setup.tuning, otherBytes: recordingOf(setup).countedBytes, ...(state && { state }) }
    const { machine$, network$ } = assemble(setup, {
      id,
      tuning,
      memory: shareOf(memoryHere(), setup.serversInProcess ?? 1),
      tcp: networkOptions(setup, onTrouble),
      disk: { id, notify, growBytes: growBytesFor(tuning) },
    })
    return machine$.pipe(
      mergeMap((machine) => {
        // Only a leader does this, and the others may be better off.
        const handingOver$ = full$.pipe(
          tap(() => machine.handOver()),
          ignoreElements(),
        )
        return serve(setup, machine, network$, { warning$, onTrouble, progress$ }).pipe((serving$) =>
          merge(serving$, handingOver$.pipe(takeUntil(machine.raft.stopped$))),
        )
      }),
    )
  })

const recordingOf = ({ directory, recorderBytes, tuning }: Setup): Recording => recordingIn(directory, recorderBytes, tuning.quotaBytes)

/** What the parts of a server report to its operator. */
interface Notices {
  readonly progress$: Observable<ViewEvent>
  readonly warning$: Observable<string>
  readonly onTrouble: (warning: string) => void
}

const serve = (
  setup: Setup,
  machine: RunningMachine,
  network$: Observable<TcpNetwork>,
  { warning$, onTrouble, progress$ }: Notices,
): Observable<Serving> => {
  const { self, peers, listen = self.host, hostNames = [], corsOrigins = [], dashboard = true, users, etcd, clientTls = null } = setup
  const { server, groups, autopilot, events$ } = machine
  const { state$, stopped$ } = machine.raft
  const forClients = {
    users: users === undefined ? null : userFile(users, onTrouble).pipe(shareReplay({ bufferSize: 1, refCount: true })),
    host: listen,
    hostNames,
    onTrouble,
    tls: clientTls === null ? null : credentialFiles(clientTls, { onTrouble }),
    peers: Object.fromEntries(peers.map(({ id, host, httpPort: port }) => [id, urlAt({ host, port, isSecure: clientTls !== null })])),
  }
  const { directory: steps, maxBytes } = recordingOf(setup)
  if (steps !== null) flightRecorder(groups ?? server.raft, { directory: steps, build: version(), maxBytes }).subscribe(onTrouble)
  const httpOptions = {
    ...forClients,
    server,
    steps,
    groups,
    port: self.httpPort,
    corsOrigins,
    dashboard,
    failureTolerance: () => autopilot?.failureTolerance() ?? null,
    whyNotReady: () => autopilot?.whyNotReady() ?? null,
  }
  // An autopilot may not have made its directory yet.
  const http$ = readIdentity(setup.directory).pipe(
    map(({ clusterId }) => clusterId),
    catchError(() => of(setup.cluster)),
    mergeMap((cluster) => kvHttp({ ...httpOptions, cluster })),
  )
  const etcd$ = etcd === undefined ? of(null) : servingEtcd(etcd, machine, forClients, onTrouble)

  const takingPart$ = defer(() => {
    machine.start()
    return combineLatest([
      state$.pipe(take(1)),
      network$.pipe(
        switchMap(({ listening$ }) => listening$),
        take(1),
      ),
    ])
  })
  const up$ = combineLatest([http$, etcd$]).pipe(
    mergeMap(([http, etcd]) =>
      takingPart$.pipe(
        map((): Serving => {
          const stop = () => concat(merge(http.close(), etcd?.close() ?? EMPTY), machine.close().pipe(ignoreElements()))
          return {
            id: self.id,
            url: http.url,
            events$: merge(events$, progress$),
            warning$,
            stop,
          }
        }),
      ),
    ),
  )
  const failed$ = stopped$.pipe(mergeMap((reason) => ('message' in reason ? refuse(reason) : [])))
  const closed$ = stopped$.pipe(filter(({ _tag }) => _tag === 'Closed'))
  const urls = Object.entries(forClients.peers).flatMap(([id, url]) => (id === self.id ? [] : [url]))
  const servers$ = groups === null ? of(server) : eachServer(groups)
  const root$ = servers$.pipe(filter(({ group }) => group === rootGroup))
  const addressing$ = merge(servers$, groups === null ? EMPTY : of(groups)).pipe(mergeMap(({ raft }) => writingAddresses(raft, peers)))
  const noted$ = merge(
    setup.disableAuth === true ? root$.pipe(switchMap(disablingAuth), take(1)) : EMPTY,
    groups === null ? withoutShards(self.id, { metrics$: network$.pipe(switchMap(({ metrics$ }) => metrics$)) }) : EMPTY,
    urls.length > 0 && autopilot === null ? removal((groups ?? server).raft, { endpoints: urls, ...clientTls }) : EMPTY,
  )
  return merge(up$, failed$, noted$.pipe(tap(onTrouble), ignoreElements()), addressing$).pipe(
    takeUntil(closed$),
    finalize(() => machine.kill()),
  )
}

/** A log file grows ahead of what is written. That must not fill a small quota. */
const growBytesFor = ({ quotaBytes }: ServerTuning): number => Math.min(1 << 20, Math.ceil((quotaBytes ?? Infinity) / 32))

type TcpSetup = Omit<TcpNetworkOptions, 'clusterId' | 'incarnation'>

const networkOptions = (
  { self, peers, listen = self.host, peerTls = null, secret, tuning: { electionTimeoutMs } }: Setup,
  onTrouble: (warning: string) => void,
): TcpSetup => ({
  id: self.id,
  secret: secret ?? null,
  listen: { host: listen, port: self.peerPort },
  peers: Object.fromEntries(peers.map((peer) => [peer.id, { host: peer.host, port: peer.peerPort }])),
  tls: peerTls === null ? null : credentialFiles(peerTls, { onTrouble }),
  // These must be the same on every server; otherwise elections fail. The handshake compares them.
  constants: { minElectionTimeoutMs: (electionTimeoutMs ?? defaultTuning.electionTimeoutMs).min },
})
