import { filter, merge } from 'rxjs'
import { whole } from '../../src/options/checks.js'
import { withDefaults } from '../../src/options/given.js'
import { heapOf } from '../../src/products/store/log/heap.js'
import type { AnySlice } from '../../src/products/store/reduce/definition.js'
import { outsideRequests } from '../base/asyncContext.js'
import { createWiredRaft, type Raft } from '../server/createRaft.js'
import { whenReplayed } from '../server/life/replayed.js'
import { linger } from '../server/lead/lingering.js'
import { type RaftOptions, type Tuning, tuningIn } from '../server/options/options.js'
import { reporting } from '../server/members/reports.js'
import type { IfScan, InputOf, ScanRaftOptions, ScanServer } from '../server/scanRaft.js'
import { takingOver } from '../server/lead/takeOver.js'
import { isScanMachine } from '../stateMachine/scanDefinition.js'
import type { Codec } from '../wire/codec.js'
import { type Store, storeOf } from '../products/store/createStore.js'
import type { CommandTypeOf, StateOf } from '../products/store/define/slice.js'
import { missingSlicesOf } from '../products/store/internals.js'
import { defaultDrainMs, type StoreOptions } from '../products/store/options.js'
import { oldSpaceHere } from '../products/store/serve/heapLimit.js'
import { raftAnswers } from './admin/raftAnswers.js'
import { storeAnswers } from '../products/store/open/storeAnswers.js'
import { raftContents, storeContents } from './backup/contents.js'
import { createMonitor } from '../products/store/monitor/monitor.js'
import { requireNode26 } from './nodeVersion.js'
import { knownOpenRaftOptions, knownOpenStoreOptions, type OpenRaftOptions, type OpenStoreOptions, type Own } from './optionNames.js'
import { dataIn, othersIn } from './options.js'
import { overloadAt } from './overload.js'
import { openReplica, type Replica } from './replica.js'
import type { Platform } from './runtime.js'
import { type Site, siteOf } from './site.js'
import { abstentionAt, archiveAt, restartsAt, storeFigures } from '../products/store/open/storeParts.js'

/**
 * Opens a replica of a store on this machine, with its data on the disk. It is the same call on every replica and at
 * every start: the replica bootstraps the cluster or joins it, and the cluster heals by itself (docs/replicas.md). It
 * resolves once it has applied what it knew to be committed. That needs no leader, but commands and reads wait for one.
 * Rejects with `InvalidOption` or `OpenError`.
 *
 * @example
 * const { HOSTNAME, PEERS, SECRET } = process.env
 * const store = await openStore({ id: HOSTNAME, peers: PEERS, secret: SECRET, data: '/data', slices: { counter } })
 * await store.dispatch(counter.added(1)).result() // on the disks of a majority
 */
export const openStore = <Slices extends Readonly<Record<string, AnySlice>>>(
  options: OpenStoreOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> =>
  opening(() => openStoreOn({ storeOf }, knownOpenStoreOptions(options)))

/** A wrong option and an older Node reject the promise. */
const opening = <A>(open: () => Promise<A>): Promise<A> =>
  outsideRequests(async () => {
    requireNode26()
    return open()
  })

/** The same on a given platform: `simulateStore` has its own. Each part is made from the parts above it. */
export const openStoreOn = async <Slices extends Readonly<Record<string, AnySlice>>>(
  platform: Platform & { readonly storeOf: typeof storeOf<Slices> },
  given: OpenStoreOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> => {
  const site = siteOf(platform, given)
  const data = dataIn(given.data)
  const options = storeOptionsIn(given, site)
  const archive = given.archive === undefined ? undefined : archiveAt(site, data, given.archive, options.drainMs)
  const restarts = restartsAt(site, data, options, archive?.backlog)
  // The state machine is wrapped by the restarts, and then by the abstention.
  const abstention = abstentionAt(site, restarts.createMachine)
  const monitor = createMonitor({ scheduler: given.scheduler, warn: options.onTrouble, inform: (line) => site.events.notice(line, 'info') })
  const overload = overloadAt(site)
  const { store, internals } = platform.storeOf(
    { ...options, id: site.id, network: site.network, storage: restarts.storage, codeMonitor: monitor },
    {
      shared: site.wiring,
      reporting,
      takeOver: takingOver,
      queueWatch: overload,
      protocols: [abstention.protocol, archive?.protocol ?? {}],
      createMachine: abstention.createMachine,
      abstains: abstention.abstains,
      onClose: restarts.onClose,
      afterStop$: archive?.lastUpload$,
    },
  )
  return openReplica(site, {
    server: store,
    internals,
    raft: store.raft,
    parts: [storeFigures, restarts, abstention, monitor, overload, archive ?? {}],
    readIndex: internals.settledReadIndex,
    // A replica that needs the leader's snapshot cannot finish its replay alone.
    replayed$: merge(internals.replayed$, abstention.condition$.pipe(filter(Boolean))),
    missingSlices: () => missingSlicesOf(internals),
    contents: (how) => storeContents(store, internals, how),
    answers: (replica) => storeAnswers(replica, store, internals),
    failure$: monitor.failure$,
  })
}

/** The options of the store itself, with the defaults in which `openStore` differs from `createStore`. */
const storeOptionsIn = <O extends OpenStoreOptions & Omit<StoreOptions<never>, Own | 'slices'>>(given: O, { events }: Site) => {
  const options = withDefaults({ onTrouble: events.notice, lingerMs: 2, drainMs: defaultDrainMs }, othersIn(given))
  return { oneWayCommits: true, onEvent: events.report.bind(events), heap: heapOf(oldSpaceHere()), ...options }
}

/**
 * Opens a replica of a `scanMachine` on this machine, as `openStore` does. Followers forward proposals.
 *
 * @example
 * import { scanMachine } from 'rxraft'
 *
 * const sum = scanMachine((total: number, n: number) => total + n, 0)
 * const server = await openRaft({ id: 'n1', peers: 'local', data: './data', stateMachine: sum })
 * console.log(await server.propose(1).result())
 */
export function openRaft<C, S, R, Input, E = never>(
  options: OpenRaftOptions & Omit<ScanRaftOptions<C, S, R, Input, E>, Own>,
): Promise<ScanServer<C, S, R, InputOf<C, Input>, E> & Replica>
/**
 * Opens a Raft server with your own state machine on this machine, with a disk and TCP. It resolves without waiting for
 * a leader, and proposals wait for one. Followers forward proposals, unless `forwardProposals` is false.
 *
 * @example
 * import { utf8 } from 'rxraft'
 *
 * const server = await openRaft({ id: 'n1', peers: 'local', data: './data', codec: utf8 })
 * server.changes().subscribe((change) => console.log(change))
 */
export function openRaft<C = Uint8Array, R = undefined, Input = C>(
  options: OpenRaftOptions & Omit<RaftOptions<C, R, Input>, Own> & { readonly codec: Codec<C, Input> },
): Promise<Raft<C, R, Input> & Replica>
/** The same from options that may lack a codec. Of fewer than four signatures, TypeScript 5 would blame each one. */
export function openRaft<C = Uint8Array, R = undefined, Input = C>(
  // eslint-disable-next-line @typescript-eslint/unified-signatures -- see above
  options: OpenRaftOptions & Omit<RaftOptions<C, R, Input>, Own>,
): Promise<Raft<C, R, Input> & Replica>
/** Opens either kind of replica. A compiler explains a wrong call by this signature, and so names the wrong option. */
export function openRaft<C, S, R, Input, E>(
  options: OpenRaftOptions & IfScan<S, Omit<ScanRaftOptions<C, S, R, Input, E>, Own>, Omit<RaftOptions<C, R, Input>, Own>>,
): Promise<IfScan<S, ScanServer<C, S, R, InputOf<C, Input>, E>, Raft<C, R, Input>> & Replica>
export function openRaft(options: OpenRaftOptions & Partial<Tuning>): Promise<unknown> {
  return opening(() => openRaftOn({}, knownOpenRaftOptions(options)))
}

/** The same on a given platform, such as a simulated one. */
export const openRaftOn = async (platform: Platform, given: OpenRaftOptions & Partial<Tuning>): Promise<Raft & Replica> => {
  const site = siteOf(platform, given)
  const options = raftOptionsIn(given)
  const handOver = { reporting: reporting(), takeOver: takingOver }
  const overload = overloadAt(site)
  const server: Raft = createWiredRaft(
    { ...options, id: site.id, network: site.network, storage: site.storage },
    { ...site.wiring, handOver, linger, queueWatch: overload, heapBytes: oldSpaceHere() },
  )
  return openReplica(site, {
    server,
    internals: null,
    raft: server,
    parts: [overload],
    replayed$: isScanMachine((given as Pick<RaftOptions, 'stateMachine'>).stateMachine) ? whenReplayed(site.wiring.state$) : undefined,
    readIndex: () => server.readIndex().progress$,
    contents: raftContents(server, given.scheduler),
    answers: raftAnswers,
  })
}

/** The options of the server itself, with the defaults in which `openRaft` differs from `createRaft`. */
const raftOptionsIn = (given: OpenRaftOptions & Partial<Tuning>): Partial<Tuning> & { readonly leaderWaitMs: number } => {
  const { leaderWaitMs = Math.max(10_000, 4 * tuningIn(given).electionTimeoutMs.max) } = given
  whole(0)('leaderWaitMs', leaderWaitMs)
  return {
    oneWayCommits: true,
    ...withDefaults({ forwardProposals: true, fastReads: true, tolerateSlowness: true }, othersIn(given)),
    leaderWaitMs,
  }
}
