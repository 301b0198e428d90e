import { isOfScan } from '../../../src/dataKind.js'
import { fn, optional, record } from '../../../src/options/checks.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import type { LogIndex } from '../../../src/raft/ids.js'
import { stateIn } from '../../../src/scan/snapshot.js'
import { signalIn, type WaitOptions } from '../../base/abort.js'
import { IterableObservable } from '../../base/rx/iterable.js'
import { completeSafely } from '../../base/rx/watcher.js'
import { wallNowOf } from '../../base/time/clock.js'
import { clockOf, defaultClock } from '../../base/time/defaultClock.js'
import type { DataOwner } from '../server/foreignData.js'
import { handOverFor } from '../server/handOver.js'
import { LeaderWork } from '../server/leaderWork.js'
import { tuned, type Tuning } from '../server/options.js'
import type { Raft } from '../server/raftServer.js'
import type { ScanMembers, ScanRaftOptions, ScanServer, ScanTestWiring } from '../server/scanRaft.js'
import { consoleOf } from '../server/warnings.js'
import type { MakeRaft, ScanWiring, Wiring } from '../server/wiring.js'
import type { ReadOptions } from '../sinks/reads.js'
import { defaultSnapshots, type SnapshotOptions } from '../sinks/snapshotPolicy.js'
import type { ScanMachine } from '../stateMachine/scanDefinition.js'
import type { StateMachine } from '../stateMachine/stateMachine.js'
import { json } from '../wire/codec.js'
import { presentState } from './fromNow.js'
import { Gate } from './gate.js'
import { KeyedCalls } from './keyedCalls.js'
import { keyLimitsOf, keyMetricsOf } from './keyUpkeep.js'
import type { Outcome } from './outcome.js'
import { outcomesOf } from './outcomes.js'
import { logReadability, readableState, unreadableCondition, whyUnreadable } from './readability.js'
import { type Judged, RunningScan } from './runningScan.js'
import { scanClients } from './scanClients.js'
import { ScanProposal } from './scanProposal.js'
import { userCodeOf } from './userCode.js'

/** The change of a large state may take milliseconds, so a turn ends after this time. */
const maxApplyMsPerTurn = 8
const maxReplayMs = 5_000

const dataOwner: DataOwner = { kind: 'Scan', isOwn: isOfScan, takesOver: (other) => other === 'Plain' }

/** Makes the server of a `scanMachine` from a plain one. */
export const createScanServer = <C, S, R>(
  options: ScanRaftOptions<C, S, R, C, unknown>,
  wiring: Wiring & ScanTestWiring & { readonly judge?: (judged: Judged) => void },
  makeRaft: MakeRaft<C, Outcome>,
): ScanServer<C, S, R> => {
  checkSnapshots(options.snapshots)
  const { codec = json<C>() } = options
  const { conditions, warn = consoleOf(options.id), judge, keepsIndexes = false } = wiring
  const tuning = tuned(options)
  const { heartbeatMs, maxLogBytes, leaderNoop } = tuning
  const scheduler = clockOf(options.scheduler ?? defaultClock)
  const now = wallNowOf(scheduler)
  const maxEntryBytes = maxEntryBytesOf(tuning, options.snapshots)
  const keyLimits = keyLimitsOf(options)
  let isAwaited = (): boolean => false

  const code = userCodeOf(options.stateMachine as ScanMachine<C, unknown>, options.codec, warn)
  const scan = new RunningScan(code, scheduler, () => isAwaited(), judge)
  const work = new LeaderWork()
  const { hasWorked, termOfWork } = work
  conditions?.follow(unreadableCondition(scan))
  const openTerm = (): void => void server.readIndex().subscribe()
  const hasUpkeep = leaderNoop && !keepsIndexes
  const gate = new Gate({ scan, conditions, scheduler, now, heartbeatMs, maxEntryBytes, hasWorked, hasUpkeep, openTerm, keyLimits })
  conditions?.follow(gate.codecWatch.condition$)
  const { handOver = handOverFor(gate.codecWatch.condition$) } = wiring
  const keyedCalls = new KeyedCalls({ tuning, scheduler, termOfWork, scan, server: () => gate.server })
  const ofScan: ScanWiring = {
    proposals: (how) => {
      const clients = scanClients(how, gate)
      isAwaited = clients.isAwaited
      return clients
    },
    changeOf: scan.changeOf,
    stateIn: (snapshot) => stateIn(code, snapshot),
    presentState: (sources) => presentState(scan, sources),
    views: (sources) => ({ outcomes: outcomesOf(scan, sources) }),
    proposeOnce: keyedCalls.propose,
    keyMetrics: () => keyMetricsOf(scan, keyLimits),
    maxApplyMsPerTurn,
    hasApplied: (index) => scan.index >= index && scan.isReadable$.value,
  }
  const isReplayLong = (): boolean => scan.replayMs >= maxReplayMs || (gate.server?.log.bytes ?? 0) + maxEntryBytes > maxLogBytes
  // With this wiring the state machine gets bytes. It has an outcome for each command that a client waits for.
  const stateMachine = scan.stateMachine as unknown as StateMachine<C, Outcome>
  const snapshots = { ...options.snapshots, take: scan.take, isReplayLong, isAnnotated: true }
  const server = makeRaft(
    { ...options, codec, stateMachine, snapshots },
    { ...wiring, work, handOver, dataOwner, scan: ofScan, protocols: gate.protocols, electionWaiting: gate.electionWaiting },
  )
  const logging = logReadability(scan, warn, heartbeatMs, scheduler)
  server.role$.subscribe({ complete: () => completeSafely(scan.value$) }).add(logging)
  server.role$.subscribe({ complete: keyedCalls.stop })
  // A `ScanProposal` has all public members of a `Proposal`, so the server can stand where a `Raft` is expected.
  return { ...server, snapshot: refuseSnapshot, ...membersOf(server, scan) } as unknown as ScanServer<C, S, R>
}

const membersOf = <C>(
  server: Raft<C, Outcome>,
  scan: RunningScan,
): Omit<ScanMembers<unknown, unknown, C, unknown>, 'propose'> & Record<'read$' | 'propose', unknown> => ({
  value$: new IterableObservable(scan.value$),
  readValue: (how) => server.read$(() => readableState(scan), { ...how, signal: signalIn(how, 'consistency'), waitsForLeader: true }),
  read$: (read: (index: LogIndex) => unknown, how?: ReadOptions) => {
    fn('read', read)
    return server.read$((index) => {
      readableState(scan)
      return read(index)
    }, how)
  },
  propose: (command: C, how?: WaitOptions & { readonly idempotencyKey?: unknown }) =>
    new ScanProposal(server.propose(command, how), how?.idempotencyKey !== undefined),
  whyUnreadable: () => whyUnreadable(scan),
})

/** A longer entry is cut into pieces, which shift indexes. A small `maxCommandBytes` alone must not cause that. */
const maxEntryBytesOf = (tuning: Tuning, { everyBytes = defaultSnapshots.everyBytes }: SnapshotOptions = {}): number =>
  Math.max(
    tuning.maxCommandBytes,
    Math.min(tuning.maxBytesPerMessage, Math.floor(tuning.maxUncommittedBytes / 2), tuning.maxLogBytes - everyBytes),
  )

const checkSnapshots = (snapshots: SnapshotOptions | undefined): void => {
  optional(record)('snapshots', snapshots)
  for (const name of ['take', 'check'] as const)
    if (snapshots?.[name] !== undefined) throw new InvalidOption(`snapshots.${name}`, 'is made by scanMachine: leave it out')
}

const refuseSnapshot = (): never => {
  throw new InvalidOption('snapshots', 'are taken by scanMachine itself: set snapshots.everyEntries to take them sooner')
}
