import type { Readable } from 'node:stream'
import { firstValueFrom, map, merge, type Observable, takeUntil } from 'rxjs'
import { BrandedError } from '../../src/brandedError.js'
import type { ReplicaEvent } from '../../src/raft/autopilot/events.js'
import { signalIn, type WaitOptions, whenAborted } from '../base/abort.js'
import { IterableObservable } from '../base/rx/iterable.js'
import { printable } from '../base/text/printable.js'
import { wallNowOf } from '../base/time/clock.js'
import { neverThrowing, warn } from '../base/warn.js'
import type { SteeredRaft } from './autopilot/autopilot.js'
import type { AdmitAdmin } from '../network/tcp/options.js'
import type { Raft, StopReason } from '../server/createRaft.js'
import type { MetricFamily } from '../server/metrics/metricFamilies.js'
import { RefusedCopies } from '../server/life/refusedCopies.js'
import { describeFailure } from '../server/life/stopReason.js'
import { stall$ } from './recorder/eventLoop.js'
import { accessOf } from './admin/access.js'
import type { Answers } from './admin/answers.js'
import { founding } from './admin/founding.js'
import { servingLocally } from './admin/localPort.js'
import type { Administered } from './admin/raftAnswers.js'
import { serveAdmin } from './admin/serve.js'
import { rejectionText } from './advice.js'
import { countedBackups } from './backup/counted.js'
import { type Backup, backupStream, type Contents } from './backup/format.js'
import { healthOf, type ReplicaHealth } from './health.js'
import { openHealthOf } from './openHealth.js'
import type { ResolvedReplica } from './options.js'
import type { Part } from './part.js'
import { type Probes, probesOf } from './probes.js'
import { recorded, recordingIn } from './recording.js'
import { starting } from './diskAndPort.js'
import type { ReplicaResources } from './resources.js'
import { explainingOwnCopy } from './ownCopy.js'
import { watchSlowWrites } from './slowWrites.js'
import { outsideRequests } from '../base/asyncContext.js'
import { requireNode26 } from './nodeVersion.js'

/** The properties and methods that `openStore` and `openRaft` add to their server. */
export interface Replica extends Probes {
  /**
   * Emits what the replica does and notices, such as joining or a new leader, each with a message. Replays the last 64
   * events.
   */
  readonly event$: IterableObservable<ReplicaEvent>
  /**
   * Returns the replica's current health. It may quote the errors of your code, and so the data of your users.
   * `handleOperators` reports it without those errors.
   */
  health(): ReplicaHealth
  /**
   * Streams a backup for `restoreReplica`. The backup includes every write that was acknowledged before it began. It
   * waits for a leader, and the cluster serves meanwhile. It passes through the replica's memory, and ends with a
   * checksum, so a restore notices a truncated file. If the stream fails, discard its bytes.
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
export class OpenError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.OpenError'
  override readonly name = 'OpenError'
  constructor(
    readonly reason: StopReason,
    options?: { readonly cause?: unknown },
  ) {
    super('message' in reason ? describeFailure(reason) : 'Aborted: the replica was not opened.', options)
  }
}

/** A wrong option and an older Node reject the promise. */
export const opening = <A>(open: () => Promise<A>): Promise<A> =>
  outsideRequests(async () => {
    requireNode26()
    return open()
  })

interface Startable {
  start(): void
  readonly stopped$: Observable<StopReason>
}

/** A store or a Raft server that is not started yet, and all in which the two differ. */
interface Service<S extends Startable, Internals> extends Pick<SteeredRaft, 'readIndex' | 'missingSlices'> {
  readonly server: S
  readonly raft: Omit<Raft<never>, 'apply$' | 'changes'>
  /** The parts get these beside the server. */
  readonly internals: Internals
  readonly parts: ReadonlyArray<Part<S, Internals>>
  /** Emits once a scan or a store has its state again. A plain state machine has none to show, so it lacks this. */
  readonly replayed$?: Observable<unknown> | undefined
  /** Returns the contents of a backup. */
  readonly contents: (options: WaitOptions) => Promise<Contents>
  /** Its answers to the command line. */
  readonly answers: (replica: Administered) => Answers
  /** Sentences about code that has failed, for its flight recorder. */
  readonly failure$?: Observable<string>
}

/** Starts a server with its resources, and makes it a replica. Resolves when its port is open, and it has its state. */
export const openReplica = async <S extends Startable, Internals>(
  resources: ReplicaResources,
  service: Service<S, Internals>,
): Promise<S & Replica> => {
  const { server, internals, raft, parts, readIndex, missingSlices } = service
  const explained = explainingOwnCopy(resources.id, raft.rejected$, resources.scheduler)
  const health = (): ReplicaHealth =>
    parts.reduce(
      (all, part) => ({ ...all, ...part.health?.(server, internals) }),
      explained(healthOf(resources.autopilot, raft, server.stopped$)),
    )
  const openHealth = (): ReplicaHealth =>
    parts.reduce((all, part) => ({ ...all, ...part.openHealth?.(all) }), openHealthOf(resources.id, health()))
  const backups = countedBackups((how) => backupStream(withOrigin(resources, service.contents), signalIn(how)))
  const families = (): ReadonlyArray<MetricFamily> => [
    backups.family(),
    ...parts.flatMap((part) => part.families?.(server, internals) ?? []),
  ]
  const probes = probesOf(openHealth, raft, families, resources.events.notice)
  const admin = adminOf(resources, service, {
    health,
    metrics: () => probes.metrics(),
    backup: backups.uncounted,
    countBackup: backups.count,
  })

  attachParts(resources, service)
  resources.autopilot.steer({ ...raft, readIndex, missingSlices, lookAtLoop: resources.wiring.lags.look })
  resources.admin$.next(admin)
  logEvents(resources, service)
  await start(resources, service)
  await serveLocally(resources, admin, raft.stopped$)
  if (service.replayed$ !== undefined) await unlessStopped(resources, raft, service.replayed$)
  return Object.assign(server, { event$: new IterableObservable(resources.events.event$), health, backup: backups.counted, ...probes })
}

/** The condition of a part is followed first, so that `health()` has it by the time that the part logs it. */
const attachParts = <S extends Startable, Internals>(
  resources: ReplicaResources,
  { server, internals, raft, parts }: Service<S, Internals>,
): void => {
  const { conditions, lags } = resources.wiring
  const ofEveryReplica: ReadonlyArray<Part<unknown>> = [slowWritesOf(resources), lags]
  for (const part of [...parts, ...ofEveryReplica]) {
    if (part.condition$ !== undefined) conditions.follow(part.condition$.pipe(takeUntil(raft.stopped$)))
    part.attach?.(server, internals)
  }
}

const slowWritesOf = ({ id, options, scheduler, platform: { poolJob$ }, wiring: { state$, warn } }: ReplicaResources): Part<unknown> => ({
  condition$: watchSlowWrites({ id, server: () => state$.value, scheduler, warn, poolJob$, hasOwnStorage: options.storage !== undefined }),
})

const withOrigin =
  ({ options: { cluster }, autopilot, scheduler }: ReplicaResources, contents: Service<Startable, unknown>['contents']) =>
  async (options: WaitOptions): Promise<Backup> => {
    const now = wallNowOf(scheduler)()
    return { ...(await contents(options)), cluster, history: autopilot.history() ?? undefined, now }
  }

/** Answers the command line. */
const adminOf = <S extends Startable, Internals>(
  { id, options, autopilot, events, scheduler, wiring }: ReplicaResources,
  { raft, readIndex, answers }: Service<S, Internals>,
  replica: Pick<Administered, 'health' | 'metrics' | 'backup' | 'countBackup'>,
): AdmitAdmin => {
  const copies = new RefusedCopies(scheduler)
  raft.rejected$.subscribe(copies.note)
  const administered = {
    ...replica,
    raft,
    readIndex,
    isUnable: (other: string) => autopilot.isUnable(other),
    refusedCopies: copies.names,
    options: shown(options),
    scheduler,
  }
  return serveAdmin({
    welcome: { id, cluster: options.cluster },
    slackMs: wiring.lags.slackMs,
    access: () => accessOf(options, replica.health()),
    answers: { ...answers(administered), Found: founding(autopilot, options) },
    events,
    scheduler,
  })
}

const shown = ({ listen, network, peers, mayFound, mayVote, heals }: ResolvedReplica): Administered['options'] =>
  listen === null && network === undefined ? null : { peers: [...peers.keys()], mayFound, mayVote, heals: heals !== false }

/** Gives the events and rejections to the option `log`, and the steps to the flight recorder. */
const logEvents = <S extends Startable, Internals>(
  { id, options: { log, data, recorderBytes }, events }: ReplicaResources,
  { raft, failure$ }: Service<S, Internals>,
): void => {
  const lineOf = ({ level, message }: ReplicaEvent): string => `${id} ${level}: ${printable(message)}`
  const logged$ = merge(events.event$, events.afterEnd$)
  if (log !== null) logged$.subscribe(log === undefined ? (event) => warn(lineOf(event)) : neverThrowing('log', log, lineOf))
  raft.rejected$.subscribe((rejected) => events.holds({ _tag: 'Rejected', level: 'warn', message: rejectionText(rejected) }, 0))
  if (data !== null) recorded(raft, { ...recordingIn(data, recorderBytes), failure$ }).subscribe(events.notice)
}

/** Waits for a stage of the start. Rejects with an `OpenError` at a stop or an abort before that. */
const unlessStopped = async (
  { signal }: ReplicaResources,
  raft: Pick<Raft, 'stopped$' | 'kill'>,
  stage$: Observable<unknown>,
): Promise<void> => {
  const error = await firstValueFrom(
    merge(
      whenAborted(signal).pipe(map((cause) => new OpenError({ _tag: 'Killed' }, { cause }))),
      raft.stopped$.pipe(map((reason) => new OpenError(reason, 'cause' in reason ? { cause: reason.cause } : undefined))),
      stage$.pipe(map(() => null)),
    ),
  )
  if (error === null) return
  raft.kill()
  throw error
}

/** A failure after the start becomes an event. */
const start = async <S extends Startable, Internals>(
  resources: ReplicaResources,
  { server, raft }: Service<S, Internals>,
): Promise<void> => {
  const { id, platform, events } = resources
  await unlessStopped(resources, raft, starting(resources, server, raft))
  server.stopped$.subscribe((reason) => {
    if ('message' in reason) events.report({ _tag: 'Stopped', level: 'error', message: `${id} has stopped. ${describeFailure(reason)}` })
    events.end()
  })
  const measuring$ = platform.stall$ ?? stall$
  measuring$.pipe(takeUntil(raft.stopped$)).subscribe()
}

/** A replica without a port opens one for the command line, if it has a directory. It goes on if that fails. */
const serveLocally = (
  { options, platform, events, scheduler }: ReplicaResources,
  admitAdmin: AdmitAdmin,
  stopped$: Observable<unknown>,
): Promise<void> =>
  new Promise((resolve) => {
    const { listen, data } = options
    if (listen !== null || data === null || platform.port !== undefined) return resolve()
    const error = ({ message }: Pick<Error, 'message'>): void => {
      events.notice(`The command line cannot reach this replica: ${message}`)
      resolve()
    }
    servingLocally({ ...options, data, scheduler, admitAdmin })
      .pipe(takeUntil(stopped$))
      .subscribe({ next: resolve, complete: resolve, error })
  })
