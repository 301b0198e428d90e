import {
  concatMap,
  EMPTY,
  map,
  merge,
  mergeMap,
  Observable,
  of,
  pairwise,
  type SchedulerLike,
  startWith,
  Subscription,
  takeUntil,
} from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { plainSteps } from '../../loop/throughImmer.js'
import { having, scheduler as aScheduler, text, whole } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { defaultClock } from '../../server/options/options.js'
import type { Raft } from '../../server/contract/raftServer.js'
import { wallNowOf } from '../../base/time/clock.js'
import { checkpointOf } from './checkpoint.js'
import { digestOf } from './digest.js'
import type { CodeFailure, PartHead } from './recorded.js'
import { blockHeaderBytes, type OpenFile, Ring } from './ring.js'
import { StepWriter } from './stepWriter.js'
import { type Stall, stall$ } from './eventLoop.js'
import { isRealTime } from '../../base/time/stopwatch.js'

/** The options of `flightRecorder`. */
export interface FlightRecorderOptions {
  /** Its own directory. It is made if it is missing. */
  readonly directory: string
  /** The version of the program, for those who repeat the steps. Default: empty. */
  readonly build?: string
  /** The most bytes on the disk. When they are used up, the oldest steps go. At least 1 MiB. Default 64 MiB. */
  readonly maxBytes?: number
  /** The clock for its timers. Default: real time. */
  readonly scheduler?: SchedulerLike
  /** @internal Sentences about code of the application that has failed. */
  readonly failure$?: Observable<string>
}

const defaults = { build: '', maxBytes: 64 << 20, scheduler: defaultClock, failure$: EMPTY }

/** How long steps wait in the memory of the process. A process that is killed takes them along. */
const gatherMs = 50
const gatherBytes = 256 << 10
/** Encoding many steps together takes less time. But a waiting step keeps its states in memory, so few may wait. */
const maxGatheredSteps = 128
const maxWaitingBytes = 4 << 20
const maxNotes = 64
/** A new file repeats the outline of the whole log. So the failures of many reducers begin only one in this time. */
const gatherFailuresMs = 10_000
/** The pause after a failure. */
const pauseMs = 60_000

type Recorded = Pick<Raft, 'inspect$' | 'stopped$'>

/**
 * Keeps the last steps of a server on its disk, like the flight recorder of an aircraft: `rxraft incident` reads them.
 * It has the kinds, terms and lengths of commands, and neither their contents nor addresses. A machine of
 * `createShardedServer` is recorded with all its groups. Subscribe before it starts. It emits warnings as sentences and
 * never fails, because a server does not need it. Unsubscribing ends it.
 *
 * @example
 * flightRecorder(server, { directory: './data/n1/steps' }).subscribe((warning) => console.warn(warning))
 * server.start()
 */
export const flightRecorder = (server: Recorded | RecordedMachine, options: FlightRecorderOptions): Observable<string> => {
  const { failure$, ...resolved } = checked(options, defaults, {
    failure$: having('subscribe'),
    directory: text,
    build: text,
    maxBytes: whole(1 << 20),
    scheduler: aScheduler,
  })
  return new Observable((subscriber) => {
    const recording = new Recording(resolved, (warning) => subscriber.next(warning))
    // In virtual time, stalls of this process mean nothing.
    if (isRealTime(options.scheduler)) subscriber.add(stall$.subscribe((stall) => recording.noteStall(stall)))
    subscriber.add(failure$.subscribe((text) => recording.noteFailure(text)))
    const groups$ = 'servers$' in server ? groupsOf(server) : of({ group: 0, raft: server })
    return groups$.pipe(mergeMap(({ group, raft }) => recorded(raft, new Recorder(recording, group)))).subscribe(subscriber)
  })
}

type RecordedGroup = Readonly<{ group: number; raft: Recorded }>

/** A machine with several groups. It runs for as long as its own `raft`. */
type RecordedMachine = RecordedGroup & { readonly servers$: Observable<ReadonlyMap<number, RecordedGroup>> }

/** Emits the machine's own server, and each other one before it starts. */
const groupsOf = ({ group, raft, servers$ }: RecordedMachine): Observable<RecordedGroup> =>
  merge(
    of({ group, raft }),
    servers$.pipe(
      startWith(new Map<number, never>()),
      pairwise(),
      concatMap(([before, after]) => [...after.values()].filter((server) => before.get(server.group) !== server)),
      map(({ group, raft }) => ({ group, raft })),
      takeUntil(raft.stopped$),
    ),
  )

/** Gives the steps of a server to its recorder until it stops. Emits nothing. */
const recorded = ({ inspect$, stopped$ }: Recorded, recorder: Recorder): Observable<never> =>
  new Observable((subscriber) => {
    const steps = plainSteps(inspect$).subscribe((step) => recorder.see(step))
    steps.add(() => recorder.end())
    // The steps end before the server has stopped.
    subscriber.add(stopped$.subscribe(() => subscriber.complete()))
    return steps
  })

/** What the recorders of a process share. */
class Recording {
  private readonly ring: Ring
  readonly wallNow: () => number
  private readonly run: number
  private resumesAt = Number.NEGATIVE_INFINITY
  private stalls: ReadonlyArray<Stall> = []
  private failures: ReadonlyArray<CodeFailure> = []
  private failuresDueAt = Number.NEGATIVE_INFINITY

  constructor(
    readonly options: Required<Omit<FlightRecorderOptions, 'failure$'>>,
    private readonly warn: (warning: string) => void,
  ) {
    this.ring = new Ring({ ...options, maxWaitingBytes })
    this.wallNow = wallNowOf(options.scheduler)
    this.run = this.wallNow()
  }

  /** True if a stall or a failure must begin a new file now. */
  hasDueNotes(at: number): boolean {
    return this.stalls.length > 0 || (this.failures.length > 0 && at >= this.failuresDueAt)
  }

  noteStall(stall: Stall): void {
    this.stalls = [...this.stalls, stall].slice(-maxNotes)
  }

  noteFailure(text: string): void {
    this.failures = [...this.failures, { at: this.options.scheduler.now(), text }].slice(-maxNotes)
  }

  /** Begins a file with the state before a step. Null if there is none for now. */
  begin({ at, before }: Inspection, group: number, wallMs: number): OpenFile | null {
    if (at < this.resumesAt) return null
    const { build } = this.options
    const { run, stalls, failures } = this
    const head: PartHead = { id: before.id, group, build, run, at, wallMs, stalls, failures }
    this.stalls = []
    this.failures = []
    if (failures.length > 0) this.failuresDueAt = at + gatherFailuresMs
    try {
      return this.ring.begin(blockOf(Buffer.from(`${JSON.stringify(head)}\n${checkpointOf(before)}`)), this.pause)
    } catch (error) {
      this.pause((error as Error).message)
      return null
    }
  }

  /** One failure may end the files of several groups. */
  private readonly pause = (why: string): void => {
    const now = this.options.scheduler.now()
    if (now < this.resumesAt) return
    this.resumesAt = now + pauseMs
    this.warn(`The last steps of this server are not recorded for a minute (${why}). It serves on.`)
  }
}

/** Writes the steps of one server, file after file. Each begins with its state, and can be repeated by itself. */
class Recorder {
  private file: OpenFile | null = null
  private writer = new StepWriter()
  private last: Server | null = null
  private readonly gathered: Inspection[] = []
  /** The wall clock minus the server's clock, at the first of the gathered steps. */
  private wallOffsetMs = 0
  private gathering = Subscription.EMPTY

  constructor(
    private readonly recording: Recording,
    private readonly group: number,
  ) {}

  see(step: Inspection): void {
    const { recording } = this
    if (recording.hasDueNotes(step.at)) this.end()
    if (this.gathered.length === 0) this.wallOffsetMs = recording.wallNow() - step.at
    this.gathered.push(step)
    // A file begins at once, so that a stall or a failure is noted at this step.
    if (this.file?.isOpen !== true || this.gathered.length >= maxGatheredSteps) this.encodeGathered()
    if (this.gathering.closed) this.gathering = recording.options.scheduler.schedule(() => this.flush(), gatherMs)
  }

  end(): void {
    this.flush()
    this.file?.end()
  }

  private flush(): void {
    this.gathering.unsubscribe()
    this.encodeGathered()
    this.writeBlock()
  }

  private encodeGathered(): void {
    for (const step of this.gathered.splice(0)) this.encode(step)
  }

  private encode(step: Inspection): void {
    if (this.file?.isOpen !== true) {
      this.file = this.recording.begin(step, this.group, step.at + this.wallOffsetMs)
      if (this.file === null) return
      this.writer = new StepWriter()
    }
    this.writer.write(step)
    this.last = step.after
    if (this.writer.length >= Math.min(gatherBytes, this.file.fileBytes - this.file.length)) this.writeBlock()
  }

  /** Writes the encoded steps, and the digest of the state after them. */
  private writeBlock(): void {
    const { file, last, writer } = this
    if (file === null || last === null || writer.length === 0) return
    const digest = Buffer.alloc(4)
    digest.writeUInt32LE(digestOf(last))
    file.add(blockOf(digest, writer.take()))
    if (file.length >= file.fileBytes) file.end()
  }
}

const blockOf = (...payload: ReadonlyArray<Uint8Array>): Buffer => Buffer.concat([Buffer.alloc(blockHeaderBytes), ...payload])
