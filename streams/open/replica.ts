import type { Readable } from 'node:stream'
import { firstValueFrom, map, merge, type Observable, Subject, takeUntil } from 'rxjs'
import type { NodeId } from '../../src/raft/ids.js'
import { signalIn, type WaitOptions, whenAborted } from '../base/abort.js'
import { IterableObservable } from '../base/rx/iterable.js'
import { printable } from '../base/text/printable.js'
import { wallNowOf } from '../base/time/clock.js'
import { warn } from '../base/warn.js'
import type { Autopilot, Piloted } from '../raft/autopilot/autopilot.js'
import type { ReplicaEvent } from '../../src/raft/autopilot/events.js'
import { Events } from '../raft/autopilot/events.js'
import type { Network } from '../raft/network/network.js'
import { Conditions } from '../raft/server/conditions.js'
import type { Raft, StopReason } from '../raft/server/createRaft.js'
import type { MetricFamily } from '../raft/server/metricFamilies.js'
import { defaultClock } from '../raft/server/options.js'
import { describeFailure } from '../raft/server/stopReason.js'
import type { FileSystem } from '../raft/storage/disk/fileSystem.js'
import type { Notify } from '../raft/storage/disk/notice.js'
import { agesFile, historyFile, restartSnapshotFile, wrongIndexesFile } from '../raft/storage/disk/layout.js'
import { type TextFile, textFile } from '../raft/storage/disk/textFile.js'
import type { Storage } from '../raft/storage/storage.js'
import { stall$ as realStall$ } from '../recorder/eventLoop.js'
import type { AdmitAdmin } from '../raft/network/tcp/options.js'
import { accessOf } from './admin/access.js'
import type { Answers } from './admin/answers.js'
import type { Administered } from './admin/raftAnswers.js'
import { servingLocally } from './admin/localPort.js'
import { serveAdmin } from './admin/serve.js'
import { rejectionText, rewordRejections } from './advice.js'
import { type ReplicaOptions, type TunedReplica, tunedReplica } from './options.js'
import { countedBackups } from './backup/counted.js'
import { type Backup, backupStream, type Contents } from './backup/format.js'
import { healthOf, type ReplicaHealth } from './health.js'
import { type Probes, probesOf } from './probes.js'
import { recorded, recordingIn } from './recording.js'
import { type RestartFile, restartFile } from './restart/restartFile.js'
import { notifying, pilotedRuntime, type Platform, starting } from './runtime.js'

/** The properties and methods that `openStore` and `openRaft` add to their server. */
export interface Replica extends Probes {
  /**
   * Emits what the replica does and notices, such as joining or a new leader, each with a message. Replays the last 64
   * events.
   */
  readonly event$: IterableObservable<ReplicaEvent>
  /** Returns the replica's current health, which `/readyz` reports too. */
  health(): ReplicaHealth
  /**
   * Streams a backup for `restoreReplica`. The backup includes every write that was acknowledged before it began. It
   * waits for a leader, and the cluster serves meanwhile. If the stream fails, discard its bytes.
   */
  backup(options?: WaitOptions): Readable
}

/**
 * Why a replica could not be opened. `reason` is that of its `stopped$`.
 *
 * @example
 * await openStore({ id: 'n1', peers: 'local', data: './data', slices: { counter } }).catch((error) => {
 *   if (error instanceof OpenError && error.reason._tag === 'Locked') alarm('it runs already')
 * })
 */
export class OpenError extends Error {
  override readonly name = 'OpenError'
  constructor(
    readonly reason: StopReason,
    options?: { readonly cause?: unknown },
  ) {
    super('message' in reason ? describeFailure(reason) : 'Aborted: the replica was not opened.', options)
  }
}

/** The parts from which a server is made. */
interface Parts {
  readonly id: NodeId
  readonly network: Network
  readonly storage: Storage
  readonly oneWayCommits: boolean
}

/** The cluster to which the data of a server belongs, and the files beside its log. */
interface Origin {
  readonly cluster: string
  readonly history: Autopilot['history']
  readonly historyFile: TextFile
  readonly agesFile: TextFile
  readonly wrongIndexesFile: TextFile
  readonly restartFile: RestartFile
  readonly diskFull$: Observable<void>
}

type AnyRaft = Omit<Raft<never>, 'apply$' | 'applyFrom' | 'changes'>

/** A server that is not started yet. */
interface Made<S> {
  readonly server: S
  readonly raft: AnyRaft
  readonly contents: (options: WaitOptions) => Promise<Contents>
  /** Its answers to the command line. */
  readonly answers: (replica: Administered) => Answers
  /** The read that shows its readiness, if that of `raft` is answered too early. */
  readonly readIndex?: Piloted['readIndex']
  /** The slices in its state that its code lacks. */
  readonly missingSlices?: Piloted['missingSlices']
  /** The part of its health that only its state machine knows. */
  readonly details?: () => Partial<ReplicaHealth>
  /** Sentences about code that has failed, for its flight recorder. */
  readonly failure$?: Observable<string>
  /** The metrics of its state machine. */
  readonly families?: () => ReadonlyArray<MetricFamily>
}

/** Makes a server with an autopilot, and starts it. Resolves when its disk is read and its port is open. */
export const openReplica = async <S extends { start(): void; readonly stopped$: Observable<StopReason> }>(
  { stall$ = realStall$, ...platform }: Platform,
  options: ReplicaOptions & { readonly oneWayCommits?: boolean | undefined },
  make: (parts: Parts, events: Events, conditions: Conditions, origin: Origin) => Made<S>,
): Promise<S & Replica> => {
  const tuned = tunedReplica(options)
  const signal = signalIn({ signal: tuned.signal })
  const { id, data, log, recorderBytes, scheduler = defaultClock } = tuned
  const events = new Events(scheduler)
  const conditions = new Conditions()
  const diskFull$ = new Subject<void>()
  const notify: Notify = (notice) => {
    notifying(events, conditions)(notice)
    if (notice._tag === 'Full') diskFull$.next()
  }
  const disk = { notify, ...platform.disk }
  const runtime = pilotedRuntime(tuned, events, conditions, { ...platform, disk, admitAdmin: (socket, mayBe) => admitAdmin(socket, mayBe) })
  const { oneWayCommits = true } = options
  const { network, storage, autopilot } = runtime
  const origin = { cluster: tuned.cluster, history: () => autopilot.history(), diskFull$, ...filesIn(data, disk.fileSystem) }
  const made = make({ id, network, storage, oneWayCommits }, events, conditions, origin)
  const { server, raft, contents, families, answers, details, missingSlices, readIndex = () => raft.readIndex() } = made
  autopilot.steer({ ...raft, readIndex, missingSlices })
  rewordRejections(raft, autopilot)
  if (log !== null) events.event$.subscribe(log ?? (({ level, message }) => warn(`${id} ${level}: ${printable(message)}`)))
  raft.rejected$.subscribe((rejected) => events.holds({ _tag: 'Rejected', level: 'warn', message: rejectionText(rejected) }, 0))
  recorded(raft, { ...recordingIn(data, recorderBytes), failure$: made.failure$ }).subscribe(events.notice)
  const health = (): ReplicaHealth => ({ ...healthOf(autopilot, raft, server.stopped$), ...details?.() })
  const backups = countedBackups((how) => backupStream(withOrigin(contents, tuned, autopilot), signalIn(how)))
  const probes = probesOf(health, raft, () => [backups.family(), ...(families?.() ?? [])])
  const admitAdmin: AdmitAdmin = serveAdmin({
    welcome: { id, cluster: tuned.cluster },
    access: () => accessOf(tuned, health()),
    answers: answers({
      raft,
      readIndex,
      health,
      isUnable: (member) => autopilot.isUnable(member),
      metrics: () => probes.metrics(),
      backup: backups.uncounted,
      countBackup: backups.count,
      options: shownOptions(tuned),
      scheduler,
    }),
    events,
    scheduler,
  })

  const error = await firstValueFrom(
    merge(
      whenAborted(signal).pipe(map((cause) => new OpenError({ _tag: 'Killed' }, { cause }))),
      raft.stopped$.pipe(map((reason) => new OpenError(reason, 'cause' in reason ? { cause: reason.cause } : undefined))),
      starting(runtime, server, raft).pipe(map(() => null)),
    ),
  )
  if (error !== null) {
    raft.kill()
    throw error
  }
  server.stopped$.subscribe((reason) => {
    if ('message' in reason) events.report({ _tag: 'Stopped', level: 'error', message: `${id} has stopped. ${describeFailure(reason)}` })
    events.event$.complete()
  })
  stall$.pipe(takeUntil(raft.stopped$)).subscribe()
  if (tuned.listen === null && platform.port === undefined)
    await untilServing(servingLocally({ ...tuned, scheduler, admitAdmin }).pipe(takeUntil(raft.stopped$)), events)
  return Object.assign(server, { event$: new IterableObservable(events.event$), health, backup: backups.counted, ...probes })
}

const filesIn = (data: string, fileSystem?: FileSystem): Pick<Origin, keyof Origin & `${string}File`> => ({
  historyFile: textFile(historyFile(data), fileSystem),
  agesFile: textFile(agesFile(data), fileSystem),
  wrongIndexesFile: textFile(wrongIndexesFile(data), fileSystem),
  restartFile: restartFile(restartSnapshotFile(data), fileSystem),
})

const withOrigin =
  (contents: Made<unknown>['contents'], { cluster, scheduler = defaultClock }: TunedReplica, autopilot: Autopilot) =>
  async (options: WaitOptions): Promise<Backup> => {
    const now = wallNowOf(scheduler)()
    return { ...(await contents(options)), cluster, history: autopilot.history() ?? undefined, now }
  }

const shownOptions = ({ listen, peers, mayFound, mayVote, heals }: TunedReplica): Administered['options'] =>
  listen === null ? null : { peers: [...peers.keys()], mayFound, mayVote, heals: heals !== false }

/** Keeps the port open, and resolves when it serves. The replica goes on without one that cannot be opened. */
const untilServing = (serving$: Observable<void>, events: Events): Promise<void> =>
  new Promise((resolve) => {
    const error = ({ message }: Pick<Error, 'message'>): void => {
      events.notice(`The command line cannot reach this replica: ${message}`)
      resolve()
    }
    serving$.subscribe({ next: resolve, complete: resolve, error })
  })
