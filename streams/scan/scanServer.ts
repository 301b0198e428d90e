import type { SchedulerLike } from 'rxjs'
import { isOfScan } from '../../src/dataKind.js'
import { withAdded } from '../../src/scan/marks.js'
import { stateIn } from '../../src/scan/snapshot.js'
import { completeSafely } from '../base/rx/watcher.js'
import type { DataOwner } from '../server/contract/foreignData.js'
import { LeaderWork } from '../server/life/leaderWork.js'
import { ServerStates } from '../server/life/majorChanges.js'
import { whenReplayed } from '../server/life/replayed.js'
import type { RaftOptions } from '../server/options/options.js'
import type { Raft } from '../server/contract/raftServer.js'
import type { ScanMembers, ScanRaftOptions, ScanServer, ScanTestWiring } from '../server/scanRaft.js'
import type { MakeRaft, Wiring } from '../server/contract/wiring.js'
import { hasBounds } from '../sinks/snapshotPolicy.js'
import type { StateMachine } from '../stateMachine/stateMachine.js'
import { json } from '../wire/codec.js'
import { presentState } from './fromNow.js'
import { ScanAdmission } from './admission.js'
import { KeyedCalls } from './keyedCalls.js'
import { keyMetricsOf } from '../server/machine/leaderKeys.js'
import type { MachineOutcome } from './outcome.js'
import { outcomesOf } from './outcomes.js'
import { logReadability, readableState, unreadableCondition, unwritableCondition, whyUnreadable } from './readability.js'
import { readWithoutKeys } from './readWithoutKeys.js'
import { type JudgedEntry, RunningScan } from './runningScan.js'
import { PendingProposals, scanClients } from './scanClients.js'
import { type ScanConfig, scanConfigOf } from './scanConfig.js'
import { fn } from '../../src/options/checks.js'
import { InvalidOption } from '../../src/options/invalidOption.js'
import type { LogIndex } from '../../src/raft/ids.js'
import { signalIn, type WaitOptions } from '../base/abort.js'
import { StatesObservable } from '../base/rx/states.js'
import { readNames, type ReadOptions } from '../sinks/reads.js'
import { liveOf, type LiveScan } from './live.js'
import { type PlainProposal, ScanProposal } from './scanProposal.js'

/** Makes the server of a `scanMachine` from a plain one. Each part is made from the parts above it. */
export const createScanServer = <C, S, R>(
  options: ScanRaftOptions<C, S, R, C, unknown>,
  wiring: Wiring & ScanTestWiring & { readonly judge?: (judged: JudgedEntry) => void },
  makeRaft: MakeRaft<C, MachineOutcome>,
): ScanServer<C, S, R, C, never> => {
  const config = scanConfigOf(options, wiring)
  const pending = new PendingProposals()
  const work = new LeaderWork()
  const scan = new RunningScan(config.code, config.scheduler, () => pending.count > 0, wiring.judge)
  const admission = new ScanAdmission({ ...config, scan, hasWorked: work.hasWorked })
  const keyedCalls = new KeyedCalls({ ...config, scan, termOfWork: work.termOfWork, server: () => admission.server })
  const parts: ScanParts = { pending, work, scan, keyedCalls }
  const { state$ = new ServerStates() } = wiring
  whenReplayed(state$).subscribe(() => scan.endReplay())
  const raft = makeRaft(raftOptionsOf(options, config, parts, admission), raftWiringOf({ ...wiring, state$ }, config, parts, admission))
  connect(raft, config, parts)
  return { ...raft, ...scanMembers(raft, scan, config.scheduler) } as ScanServer<C, S, R, C, never>
}

interface ScanParts {
  readonly pending: PendingProposals
  readonly work: LeaderWork
  readonly scan: RunningScan
  readonly keyedCalls: KeyedCalls
}

/** A snapshot is due when a restart would replay the log for this long. */
const maxReplayMs = 5_000

const raftOptionsOf = <C, S, R>(
  options: ScanRaftOptions<C, S, R, C, unknown>,
  { tuning, maxEntryBytes }: ScanConfig,
  { scan }: ScanParts,
  admission: ScanAdmission,
): RaftOptions<C, MachineOutcome> => {
  const isReplayLong = (): boolean =>
    scan.replayMs >= maxReplayMs || (admission.server?.log.bytes ?? 0) + maxEntryBytes > tuning.maxLogBytes
  return {
    ...options,
    codec: options.codec ?? json<C>(),
    // With the wiring of a scan, the state machine gets bytes. It has an outcome for each command that is awaited.
    stateMachine: scan.stateMachine as StateMachine<unknown, MachineOutcome>,
    snapshots: { ...options.snapshots, take: scan.take, isAnnotated: true, ...(!hasBounds(options.snapshots) && { isReplayLong }) },
  }
}

const dataOwner: DataOwner = { kind: 'Scan', isOwn: isOfScan, takesOver: (other) => other === 'Plain' }

/** The change of a large state may take milliseconds, so a turn ends after this time. */
const maxApplyMsPerTurn = 8

const raftWiringOf = (
  wiring: Wiring,
  { code, conditions, keyLimits, tuning }: ScanConfig,
  { pending, work, scan, keyedCalls }: ScanParts,
  admission: ScanAdmission,
): Wiring => ({
  ...wiring,
  conditions,
  work,
  dataOwner,
  protocols: admission.protocols,
  electionWaiting: admission.electionWaiting,
  keyMetrics: () => keyMetricsOf(scan.keys, keyLimits),
  scan: {
    proposals: (how) => scanClients({ ...how, retries: keyedCalls }, admission, pending),
    commandOf: (value, bytes) => withAdded(bytes, code.findAdded(value, bytes), tuning.maxCommandBytes),
    proposeOnce: keyedCalls.propose,
    changeOf: scan.changeOf,
    stateIn: (snapshot) => stateIn(code, snapshot),
    readPart: readWithoutKeys,
    presentState: (sources) => presentState(scan, sources),
    views: (sources) => ({ outcomes: outcomesOf(scan, sources) }),
    hasApplied: (index) => scan.index >= index && scan.isReadable$.value,
    maxApplyMsPerTurn,
  },
})

/** Lets the parts report their conditions, and end when the server stops. */
const connect = (raft: Pick<Raft, 'role$'>, config: ScanConfig, { scan, keyedCalls }: ScanParts): void => {
  const { conditions, warn, heartbeatMs, scheduler } = config
  conditions.follow(unreadableCondition(scan))
  conditions.follow(unwritableCondition(scan))
  const logging = logReadability(scan, warn, heartbeatMs, scheduler)
  // A subscriber of `stopped$` would count as the user's, and so would silence the warning about a failure.
  raft.role$.subscribe({ complete: () => completeSafely(scan.value$) }).add(logging)
  raft.role$.subscribe({ complete: keyedCalls.stop })
}

type Members = Omit<ScanMembers<unknown, unknown, never, unknown>, 'propose'> &
  Record<'read$' | 'propose' | 'snapshot', unknown> & {
    /** No public type has it: only the answers to the command line read it. */
    readonly live?: LiveScan
  }

/** The members that a scan adds to a plain server, or replaces. */
const scanMembers = <C>(raft: Raft<C, MachineOutcome>, scan: RunningScan, scheduler: SchedulerLike): Members => ({
  value$: new StatesObservable(scan.value$, { scheduler }),
  readValue: (how) => raft.read$(() => readableState(scan), { ...how, signal: signalIn(how, readNames), waitsForLeader: true }),
  read$: (read: (index: LogIndex) => unknown, how?: ReadOptions) => {
    fn('read', read)
    return raft.read$((index) => {
      readableState(scan)
      return read(index)
    }, how)
  },
  // A `ScanProposal` has all public members of a `Proposal`, so the server can stand where a `Raft` is expected.
  propose: (command: C, how?: WaitOptions & { readonly idempotencyKey?: unknown }) =>
    // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- each call of a server is one
    new ScanProposal(raft.propose(command, how) as PlainProposal<unknown>, how?.idempotencyKey !== undefined),
  snapshot: () => {
    throw new InvalidOption('snapshots', 'are taken by scanMachine itself: set snapshots.everyEntries to take them sooner')
  },
  whyUnreadable: () => whyUnreadable(scan),
  live: liveOf(scan),
})
