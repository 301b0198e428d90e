import { withDefaults } from '../../src/options/given.js'
import { whole } from '../../src/options/checks.js'
import type { Unarchived } from '../../src/store/archive/progress.js'
import { clockOf, defaultClock } from '../base/time/defaultClock.js'
import { warnOfMisspelling } from '../base/warn.js'
import { present } from '../base/rx/present.js'
import { createRaft, createStoreRaft, type Raft } from '../raft/server/createRaft.js'
import type { InputOf, ScanRaft, ScanRaftOptions } from '../raft/scan/scanServer.js'
import { drainingFollowers } from '../raft/server/draining.js'
import { createHandOver } from '../raft/server/handOver.js'
import { linger } from '../raft/server/lingering.js'
import { reporting } from '../raft/server/reports.js'
import { withResigning } from '../raft/server/resigning.js'
import type { ServerHooks } from '../raft/server/hooks.js'
import { hashAlarmFamily } from '../raft/server/metricFamilies.js'
import { type RaftOptions, tuned, type Tuning } from '../raft/server/options.js'
import { type Store, storeOver, type StoreWiring } from '../store/createStore.js'
import { dueFamilies } from '../store/jobs/due/metrics.js'
import { clockFamily } from '../store/lead/wrongClock.js'
import { pageFamilies } from '../store/serve/metrics.js'
import { defaultDrainMs, type StoreOptions } from '../store/options.js'
import { internalsOfStore, missingSlicesOf } from '../store/internals.js'
import type { CommandTypeOf, StateOf } from '../store/define/slice.js'
import { createAbstention } from '../store/versions/abstention.js'
import { raftAnswers } from './admin/raftAnswers.js'
import { storeAnswers } from './admin/storeAnswers.js'
import { attachArchive } from './archive/attachArchive.js'
import { archiveFamilies } from './archive/health.js'
import { type ArchiveOptions, tunedArchive } from './archive/options.js'
import { withGossip } from './gossip.js'
import { warnOfIgnoredOptions, warnOfIgnoredSnapshotOptions } from './ignoredOptions.js'
import { createMonitor } from './monitor/monitor.js'
import { oldSpaceHere } from '../store/serve/heapLimit.js'
import { othersIn, type ReplicaOptions } from './options.js'
import { sizeFamilies } from './probes.js'
import { openReplica, type Replica } from './replica.js'
import { QuickRestarts } from './restart/quickRestarts.js'
import type { Platform } from './runtime.js'
import { raftContents, storeContents } from './backup/contents.js'
import { heapOf } from '../../src/store/log/heap.js'
import type { AnySlice } from '../../src/store/reduce/definition.js'

/** The options that a replica sets by itself. */
type Own = 'id' | 'network' | 'storage' | 'scheduler' | 'lost' | 'group'

/** The options that `openStore` has beside those of its store. */
interface OpenStoreOptions extends ReplicaOptions {
  /** Saves the store continuously, so that any recent moment can be restored. Default: no archive. */
  readonly archive?: ArchiveOptions | undefined
}

/**
 * Opens a replica of a store on this machine, with its data on the disk. It is the same call on every replica and at
 * every start: the replica bootstraps the cluster or joins it, and the cluster heals by itself (docs/replicas.md). It
 * resolves without waiting for a leader, and commands and reads wait for one. Rejects with `InvalidOption` or
 * `OpenError`.
 *
 * @example
 * const { HOSTNAME, PEERS, SECRET } = process.env
 * const store = await openStore({ id: HOSTNAME, peers: PEERS, secret: SECRET, data: '/data', slices: { counter } })
 * await store.dispatch(counter.added(1)).result() // on the disks of a majority
 */
export const openStore = <Slices extends Readonly<Record<string, AnySlice>>>(
  options: OpenStoreOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> =>
  openStoreOn({ createStore: (given, wiring) => storeOver(createStoreRaft, given, wiring) }, options)

/** The same on a given platform: `simulateStore` has its own. */
export const openStoreOn = <Slices extends Readonly<Record<string, AnySlice>>>(
  platform: Platform & { readonly createStore: (options: StoreOptions<Slices>, wiring: StoreWiring) => Store<StateOf<Slices>> },
  options: OpenStoreOptions & Omit<StoreOptions<Slices>, Own>,
): Promise<Store<StateOf<Slices>, CommandTypeOf<Slices>> & Replica> =>
  openReplica(platform, options, (parts, events, conditions, origin) => {
    warnOfMisspelling(options, ['archive'])
    const archive = options.archive === undefined ? null : tunedArchive(options.archive)
    const others = withDefaults({ onTrouble: events.notice, lingerMs: 2 }, othersIn(options))
    const heap = heapOf(oldSpaceHere())
    const missingSlices = (): ReadonlyArray<string> => missingSlicesOf(internalsOfStore(server))
    const isRestoring = (): boolean => internalsOfStore(server).isRestoring()
    const reports = reporting({ isRestoring, countMissingSlices: () => missingSlices().length })
    const hooks: ServerHooks = { logWarning: events.notice }
    const raft = (): Store<unknown>['raft'] => server.raft
    const { drainMs = defaultDrainMs } = options
    const scheduler = clockOf(options.scheduler ?? defaultClock)
    const unarchived = (): Unarchived | null => (archiving === null ? [] : archiving.unarchived())
    const store = (): Pick<Store<unknown>, 'raft' | 'hashAlarm$'> => server
    const restarts = new QuickRestarts({ ...options, ...parts, ...origin, store, drainMs, unarchived, warn: events.notice, scheduler })
    const { createMachine, storage, unarchivedIn } = restarts
    const { gossip, network: gossiping } = withGossip(parts.network, () => present(raft().state$))
    const network = archive === null ? parts.network : gossiping
    const abstention = createAbstention({ ...options, ...parts, network, createMachine, raft, warn: events.notice })
    const inform = (line: string): void => events.notice(line, 'info')
    const codeMonitor = createMonitor({ scheduler: options.scheduler, warn: others.onTrouble, inform })
    const own = { ...hooks, ...parts, storage, ...abstention.hooks, codeMonitor }
    const server = platform.createStore({ onEvent: events.report.bind(events), heap, ...others, ...own }, { conditions, reports })
    conditions.follow(abstention.condition$)
    warnOfIgnoredSnapshotOptions(options.snapshots, events.notice)
    restarts.attach()
    const archiving = archive && attachArchive(server, { ...archive, ...origin, gossip, drainMs, unarchivedIn, notice: events.notice })
    codeMonitor.attach(server)
    return {
      server,
      raft: server.raft,
      readIndex: internalsOfStore(server).settledReadIndex,
      missingSlices,
      failure$: codeMonitor.failure$,
      contents: (how) => storeContents(server, how),
      answers: (replica) => storeAnswers(replica, server),
      details: () => ({
        version: server.getVersion(),
        activation: server.activation(),
        formerCode: server.formerCode(),
        ...(archiving && { archive: archiving.health() }),
      }),
      families: () => [
        ...sizeFamilies(server.size()),
        hashAlarmFamily(Number(present(server.hashAlarm$) !== null)),
        clockFamily(internalsOfStore(server).clock.verdict()),
        ...pageFamilies(internalsOfStore(server).pageCounts),
        ...dueFamilies(internalsOfStore(server)),
        ...codeMonitor.families(),
        ...(archiving === null ? [] : archiveFamilies(archiving.health())),
      ],
    }
  })

/** The options that `openRaft` has beside those of its server. */
interface OpenRaftOptions extends ReplicaOptions {
  /**
   * The longest time that a proposal or `readValue` waits while no leader is known. Then it is `NotLeader`. Default:
   * ten seconds, or four times `electionTimeoutMs.max` if that is longer.
   */
  readonly leaderWaitMs?: number | undefined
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
): Promise<ScanRaft<C, S, R, InputOf<C, Input>, E> & Replica>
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
  options: OpenRaftOptions & Omit<RaftOptions<C, R, Input>, Own>,
): Promise<Raft<C, R, Input> & Replica>
export function openRaft(options: OpenRaftOptions & Partial<Tuning>): Promise<unknown> {
  return openRaftOn({}, options)
}

/** The same on a given platform, such as a simulated one. */
export const openRaftOn = (platform: Platform, options: OpenRaftOptions & Partial<Tuning>): Promise<Raft & Replica> =>
  openReplica(platform, options, (parts, events, conditions) => {
    const handOver = createHandOver({ conditions, reports: reporting() })
    const hooks: ServerHooks = {
      leaderWaitMs: leaderWaitIn(options),
      logWarning: events.notice,
      handOver,
      draining: withResigning(drainingFollowers),
      linger,
    }
    const server = createRaft({ ...withDefaults({ forwardProposals: true }, othersIn(options)), ...hooks, ...parts })
    warnOfIgnoredOptions(options, events.notice)
    return {
      server,
      raft: server,
      contents: raftContents(server, options.scheduler),
      answers: raftAnswers,
    }
  })

const leaderWaitIn = (options: OpenRaftOptions & Partial<Tuning>): number => {
  warnOfMisspelling(options, ['leaderWaitMs'])
  const { leaderWaitMs = Math.max(10_000, 4 * tuned(options).electionTimeoutMs.max) } = options
  whole(0)('leaderWaitMs', leaderWaitMs)
  return leaderWaitMs
}
