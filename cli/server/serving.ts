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
  shareReplay,
  switchMap,
  take,
  takeUntil,
  tap,
} from 'rxjs'
import { existsSync } from 'node:fs'
import { rootGroup } from '../../src/products/kv/part.js'
import { kvHttp } from '../../streams/products/kv/rest/http.js'
import { urlAt } from '../../streams/base/http/connector.js'
import { credentialFiles } from '../../streams/base/tls/credentialFiles.js'
import { rewording } from '../../streams/replica/advice.js'
import { healthOf, type ReplicaHealth } from '../../streams/replica/health.js'
import { openHealthOf } from '../../streams/replica/openHealth.js'
import { resolvedReplica } from '../../streams/replica/options.js'
import { recorded, type Recording, recordingIn } from '../../streams/replica/recording.js'
import {
  notifying,
  manualRuntime,
  automaticRuntime,
  type Runtime,
  type RuntimeOptions,
  starting,
} from '../../streams/replica/diskAndPort.js'
import { watchSlowWrites } from '../../streams/replica/slowWrites.js'
import { Events } from '../../streams/replica/autopilot/events.js'
import type { AdmitAdmin } from '../../streams/network/tcp/options.js'
import { Conditions } from '../../streams/server/life/conditions.js'
import { present } from '../../streams/base/rx/present.js'
import { defaultClock, defaultTuning } from '../../streams/server/options/options.js'
import { readIdentity } from '../../streams/storage/disk/identity.js'
import { clusterFile } from '../../streams/storage/disk/layout.js'
import { eachServer } from '../../streams/products/kv/shards/health.js'
import { refuse } from '../commandError.js'
import type { Settings } from '../config/settings.js'
import { version } from '../version.js'
import type { ViewEvent } from '../view/reduce.js'
import { happened } from '../view/serverEvents.js'
import { writingAddresses } from './addresses.js'
import type { AutopilotSetup } from './autopilot.js'
import type { TlsFiles } from './credentials.js'
import { disablingAuth } from './disablingAuth.js'
import { type EtcdPorts, servingEtcd } from './etcd.js'
import { foundingPort } from './foundingPort.js'
import type { Membership } from './member.js'
import { memoryHere, shareOf } from './memory.js'
import { removal } from './removal.js'
import { type KvService, serviceIn, unshardedService } from './service.js'
import { keepHeapSmall, stateIn } from './state.js'
import type { ServerTuning } from './tuning.js'
import { userFile } from './users.js'
import { withoutShards } from './withoutShards.js'

/** The flags that a server takes as they are. */
type Flag = 'cluster' | 'listen' | 'hostNames' | 'corsOrigins' | 'dashboard' | 'shards' | 'state' | 'recorderBytes' | AccessFlag
type AccessFlag = 'users' | 'storeUsers' | 'openClients' | 'insecure'
type Flags = { readonly [Name in Flag]?: Settings[Name] | undefined }

export interface Setup extends Flags, Membership, Partial<TlsFiles> {
  /** Without it, the operator makes the directory and changes the members. With it, `peers` are the founders. */
  readonly autopilot?: AutopilotSetup | undefined
  /** In place of `peerTls`. */
  readonly secret?: string | undefined
  /** Without it, clients of etcd are not served. */
  readonly etcd?: EtcdPorts | undefined
  /** Disable the users in the store. */
  readonly disableAuth?: boolean | undefined
  readonly tuning: ServerTuning
  /** They share its memory. Default 1. */
  readonly serversInProcess?: number
}

/** A server that has joined its cluster and answers HTTP. */
export interface Serving {
  readonly id: string
  readonly url: string
  /** What an operator should see. */
  readonly events$: Observable<ViewEvent>
  /** Finishes requests, then writes, then closes everything. Completes when that is done. */
  stop(): Observable<never>
}

/**
 * Runs a server with its disk, its network and its HTTP server. Emits when all three are ready, and completes when it
 * was stopped. Fails with an error whose `message` says what to do: a port that is taken, a directory that cannot be
 * used, or later the reason why the server stopped. Unsubscribing kills it.
 */
export const serving = (setup: Setup): Observable<Serving> => {
  const exists$ = setup.autopilot?.mayBeEmpty === true ? EMPTY : readIdentity(setup.directory).pipe(ignoreElements())
  const run$ = defer(() => {
    const events = new Events(defaultClock)
    keepHeapSmall()
    return assemble(setup, events).pipe(mergeMap((assembled) => run(setup, assembled, events)))
  })
  return concat(exists$, run$)
}

interface Assembled {
  readonly runtime: Runtime
  readonly service: KvService
}

/** Puts the service on its disk and its network. */
const assemble = (setup: Setup, events: Events): Observable<Assembled> => {
  const { self, directory: data, cluster, autopilot, secret, shards } = setup
  const { id } = self
  const conditions = new Conditions()
  const notify = notifying(events, conditions)
  const state = stateIn(data, setup.state, notify)
  const tuning = { ...setup.tuning, otherBytes: recordingOf(setup).countedBytes, ...(state && { state }) }
  const sizing = { tuning, memory: shareOf(memoryHere(), setup.serversInProcess ?? 1) }
  // A directory of `init` has the name of its cluster in its identity.
  const isNamed = cluster !== undefined && (autopilot === undefined || !existsSync(clusterFile(data)))
  const disk = { id, notify, growBytes: growBytesFor(tuning), ...(isNamed && { clusterId: cluster }) }
  const tcp = networkOptions(setup, events.notice)
  if (autopilot === undefined)
    return manualRuntime(data, { tcp, disk }).pipe(
      mergeMap((runtime) => serviceIn({ id, ...runtime, ...sizing, shards, conditions }).pipe(map((service) => ({ runtime, service })))),
    )

  const { address, mayFound, heal } = autopilot
  const { peers, listen, tls } = tcp
  const options = resolvedReplica({ id, peers, data, cluster, listen, address, mayFound, heal, secret, tls: tls ?? undefined })
  const admitAdmin: AdmitAdmin = (socket, mayBe) => admin(socket, mayBe)
  const runtime = automaticRuntime(options, events, conditions, { clientPort: self.httpPort, tcp, disk, admitAdmin })
  const reword = rewording(runtime.autopilot, 'start the servers with --heal, or say `rxraft member readmit NAME`')
  const { isHeld$, reachesAll } = runtime.autopilot
  const wiring = { conditions, reword, isHeld$, reachesAll }
  const service = unshardedService({ id, network: runtime.network, storage: runtime.storage }, sizing, wiring)
  const { raft } = service.server
  const admin = foundingPort(options, runtime.autopilot, raft)
  const slowWrites$ = watchSlowWrites({
    id: raft.id,
    server: () => present(raft.state$),
    scheduler: defaultClock,
    warn: events.notice,
  })
  conditions.follow(slowWrites$.pipe(takeUntil(raft.stopped$)))
  runtime.autopilot.steer(raft)
  return of({ runtime, service })
}

const run = (setup: Setup, assembled: Assembled, events: Events): Observable<Serving> => {
  const { runtime, service } = assembled
  const { id } = setup.self
  const { stopped$ } = service.raft
  recorded(service.groups ?? service.server.raft, recordingOf(setup), version()).subscribe(events.notice)
  const reported$ = events.event$.pipe(
    filter(({ _tag }) => _tag !== 'Leader'), // The view shows each leader already.
    map(({ level, message }) => happened(id, level === 'info' ? 'Plain' : 'Bad', message)),
  )
  const up$ = clientPorts(setup, assembled, events.notice).pipe(
    mergeMap(({ url, close }) => {
      const stop = (): Observable<never> => concat(close(), service.close().pipe(ignoreElements()))
      const served: Serving = { id, url, events$: merge(service.view$, reported$), stop }
      return merge(
        starting(runtime, service, service.raft).pipe(map(() => served)),
        upkeep(setup, assembled).pipe(tap(events.notice), ignoreElements()),
      )
    }),
  )
  return merge(up$, stopped$.pipe(mergeMap((reason) => ('message' in reason ? refuse(reason) : [])))).pipe(
    takeUntil(stopped$.pipe(filter(({ _tag }) => _tag === 'Closed'))),
    finalize(() => service.kill()),
  )
}

/** Serves HTTP and the clients of etcd. Emits once, when both listen. */
const clientPorts = (
  setup: Setup,
  { runtime: { autopilot }, service }: Assembled,
  onTrouble: (warning: string) => void,
): Observable<{ readonly url: string; readonly close: () => Observable<never> }> => {
  const { self, listen: host = self.host, hostNames = [], corsOrigins = [], dashboard = true, etcd, clientTls = null } = setup
  const { server, groups } = service
  const users = setup.users === undefined ? null : userFile(setup.users, onTrouble).pipe(shareReplay({ bufferSize: 1, refCount: true }))
  const tls = clientTls === null ? null : credentialFiles(clientTls, { onTrouble })
  const health = (): ReplicaHealth | null => autopilot && openHealthOf(server.id, healthOf(autopilot, server.raft))
  const whyNotReady = (): string | null => health()?.reason ?? null
  const { storeUsers = false, insecure = false, openClients = insecure && !storeUsers } = setup
  const forClients = { whyNotReady, users, storeUsers, openClients, host, hostNames, onTrouble, tls, peers: urlsOf(setup) }
  const forHttp = { server, groups, steps: recordingOf(setup).directory, port: self.httpPort, corsOrigins, dashboard }
  const failureTolerance = (): number | null => health()?.failureTolerance ?? null
  const http$ = readIdentity(setup.directory).pipe(
    map(({ clusterId }) => clusterId),
    catchError(() => of(setup.cluster)), // An autopilot may not have made its directory yet.
    mergeMap((cluster) => kvHttp({ ...forClients, ...forHttp, failureTolerance, cluster })),
  )
  return combineLatest([http$, etcd === undefined ? of(null) : servingEtcd(etcd, service, forClients, onTrouble)]).pipe(
    map(([http, grpc]) => ({ url: http.url, close: () => merge(http.close(), grpc?.close() ?? EMPTY) })),
  )
}

/** The work beside a server that has started. Emits its warnings. */
const upkeep = (setup: Setup, { runtime: { autopilot, tcp$ }, service: { server, groups, warning$ } }: Assembled): Observable<string> => {
  const { self, peers, clientTls } = setup
  const endpoints = Object.entries(urlsOf(setup)).flatMap(([id, url]) => (id === self.id ? [] : [url]))
  const servers$ = groups === null ? of(server) : eachServer(groups)
  const root$ = servers$.pipe(filter(({ group }) => group === rootGroup))
  return merge(
    warning$,
    merge(servers$, groups === null ? EMPTY : of(groups)).pipe(mergeMap(({ raft }) => writingAddresses(raft, peers))),
    setup.disableAuth === true ? root$.pipe(switchMap(disablingAuth), take(1)) : EMPTY,
    groups === null ? withoutShards(self.id, { metrics$: tcp$.pipe(switchMap(({ metrics$ }) => metrics$)) }) : EMPTY,
    endpoints.length > 0 && autopilot === null ? removal((groups ?? server).raft, { endpoints, ...clientTls }) : EMPTY,
  )
}

const urlsOf = ({ peers, clientTls = null }: Setup): Readonly<Record<string, string>> =>
  Object.fromEntries(peers.map(({ id, host, httpPort: port }) => [id, urlAt({ host, port, isSecure: clientTls !== null })]))

const recordingOf = ({ directory, recorderBytes, tuning }: Setup): Recording => recordingIn(directory, recorderBytes, tuning.quotaBytes)

/** A log file grows ahead of what is written. That must not fill a small quota. */
const growBytesFor = ({ quotaBytes }: ServerTuning): number => Math.min(1 << 20, Math.ceil((quotaBytes ?? Infinity) / 32))

const networkOptions = (
  { self, peers, listen = self.host, peerTls = null, secret, insecure = false, tuning: { electionTimeoutMs } }: Setup,
  onTrouble: (warning: string) => void,
): RuntimeOptions['tcp'] => ({
  id: self.id,
  secret: secret ?? null,
  insecure,
  listen: { host: listen, port: self.peerPort },
  peers: Object.fromEntries(peers.map((peer) => [peer.id, { host: peer.host, port: peer.peerPort }])),
  tls: peerTls === null ? null : credentialFiles(peerTls, { onTrouble }),
  // These must be the same on every server; otherwise elections fail. The handshake compares them.
  constants: { minElectionTimeoutMs: (electionTimeoutMs ?? defaultTuning.electionTimeoutMs).min },
})
