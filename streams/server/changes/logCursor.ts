import { concat, exhaustMap, filter, first, type Observable, type SchedulerLike, takeUntil, takeWhile, timer } from 'rxjs'
import { type LogIndex, logIndex } from '../../../src/raft/ids.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { Log } from '../../../src/raft/state/log.js'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import { type Signal, whenAborted } from '../../base/abort.js'
import type { CursorReader, Step } from '../../base/rx/cursor.js'
import type { Latest } from '../../base/rx/hotInternals.js'
import type { ReadEnding } from '../../sinks/reading.js'
import type { Snapshot } from '../../storage/storage.js'
import { ChangesError } from './changesError.js'
import { FormerLogs } from './formerLogs.js'
import type { Lifecycle } from '../life/lifecycle.js'
import { isContradicted, type Position, statePosition } from './position.js'
import type { ReadPart, StateLocation } from '../options/stateLocation.js'
import type { StopReason } from '../life/stopReason.js'

/** The parts of a server that its readers need. */
export interface LogSources {
  readonly state$: Latest<Server>
  readonly lifecycle: Pick<Lifecycle, 'stopped$' | 'haltLoop$' | 'isEnding'>
  /** The last index that the state machine has received. */
  readonly givenIndex: () => LogIndex
  readonly readState: StateLocation<unknown, unknown>['readState']
  readonly readIndex: () => Observable<ReadEnding<LogIndex>>
  readonly scheduler: SchedulerLike
}

/** Where a reader begins, and which values it makes of the log. */
export interface LogReading<T, State> {
  /** The index of the first entry. */
  readonly first: number
  /** The reader's position. The cursor fails if the log contradicts it. */
  readonly after: Position | null
  readonly signal: Signal | undefined
  /** If it is given, the reader begins with this state, and goes on behind it in place of `first`. */
  readonly firstState$: Observable<State> | undefined
  /** Undefined: the reader needs all of a snapshot. */
  readonly readPart: ReadPart | undefined
  /** True: the reader gets all that the state machine has received, also before its answer and after a failure. */
  readonly followsMachine?: true
  readonly ofEntry: (index: LogIndex, entry: Entry) => Step<T>
  /** Takes the first state, or a snapshot that has replaced the next entry. */
  readonly ofState: (state: State | Snapshot, position: string) => Step<T>
}

/** The time between two attempts to ask the leader. */
const retryMs = 100

/** The place of one reader in the log. */
export class LogCursor<T, State extends Pick<Snapshot, 'index'> = Snapshot> {
  readonly #former = new FormerLogs()
  #server: Server | null = null
  #stop: StopReason | null = null
  #failure: ChangesError | null = null
  /** The state, while it is being read and until the reader takes it. */
  #state: State | Snapshot | 'reading' | null = null
  /** The index of the next entry. */
  private next: number
  /** The reader's position, until it was compared with the log. */
  private unchecked: Position | null

  constructor(
    private readonly sources: LogSources,
    private readonly reader: CursorReader,
    private readonly reading: LogReading<T, State>,
  ) {
    const { first, after, signal, firstState$ } = reading
    const { lifetime, wake } = reader
    this.next = first
    this.unchecked = after
    this.#server = sources.state$.value
    lifetime.add(sources.state$.subscribe((server) => this.#follow(server)))
    lifetime.add(
      sources.lifecycle.stopped$.subscribe((reason) => {
        this.#stop = reason
        wake()
      }),
    )
    lifetime.add(whenAborted(signal).subscribe((cause) => this.#fail(new ChangesError({ _tag: 'Aborted' }, { cause }))))
    if (after !== null) lifetime.add(neverCommitted(after.index, sources).subscribe(() => this.#fail(otherHistory())))
    if (firstState$ !== undefined) this.#readState(firstState$)
  }

  readonly step = (): Step<T> => {
    const server = this.#server
    const stop = this.#stop
    if (this.#failure !== null) throw this.#failure
    const { followsMachine = false } = this.reading
    if (stop !== null && 'message' in stop && !followsMachine) throw new ChangesError(stop)
    if (stop?._tag === 'Killed' && !followsMachine) return 'ended'
    const nothing = stop === null ? 'idle' : 'ended'
    if (server === null) return nothing
    // A server that closes takes no more step for the last answers of its state machine.
    const applied = stop === null && !followsMachine ? server.lastApplied : Math.max(server.lastApplied, this.sources.givenIndex())
    this.#check(server, applied)
    if (this.#state !== null) return this.#state === 'reading' ? nothing : this.#takeState(this.#state, server)
    if (this.next > applied) return nothing
    this.#former.dropBefore(this.next)
    const log = this.next > server.log.base.index ? server.log : this.#former.logAt(this.next)
    if (log !== undefined) return this.#takeEntry(log)
    if (this.sources.lifecycle.isEnding || applied < server.log.base.index) return nothing
    this.#readState(this.sources.readState(server, this.reading.readPart), server)
    return 'skipped'
  }

  /** True if the reader has all that the state machine has received. */
  get hasCaughtUp(): boolean {
    return !this.isReadingState && this.next > this.sources.givenIndex()
  }

  get isReadingState(): boolean {
    return this.#state !== null
  }

  /** The reader gets the entry at `index` from elsewhere. Returns false if it has that entry already. */
  pass(index: LogIndex): boolean {
    if (index < this.next) return false
    this.next = index + 1
    return true
  }

  #follow(server: Server): void {
    const before = this.#server
    this.#server = server
    const { index } = server.log.base
    if (before !== null && before.log.base.index !== index) {
      // A leader's snapshot may replace an entry that this server cannot apply, so no reader must replay that entry.
      const upTo = before.commitIndex < index ? before.lastApplied : index
      this.#former.add(before.log, upTo, this.next, this.reader.isWaiting())
    }
    if (before?.lastApplied !== server.lastApplied && this.reader.isWaiting()) this.reader.wake()
  }

  /** If a snapshot has replaced the entry, the reader gets the state: that is right whatever it had. */
  #check(server: Server, applied: number): void {
    const { unchecked } = this
    if (unchecked === null || unchecked.index > applied) return
    this.unchecked = null
    if (isContradicted(unchecked, this.#former.logAt(unchecked.index) ?? server.log)) throw otherHistory()
  }

  #takeEntry(log: Log): Step<T> {
    const index = logIndex(this.next++)
    const entry = log.at(index)!
    return entry.kind === 'command' ? this.reading.ofEntry(index, entry) : 'skipped'
  }

  #readState(source$: Observable<State | Snapshot>, server?: Server): void {
    this.#state = 'reading'
    const done = (state: State | Snapshot | null): void => {
      this.#state = state
      this.reader.wake()
    }
    // A newer snapshot may delete this one while it is being read.
    const error = (cause: unknown): void =>
      server === undefined || this.#server!.log.base.index === server.log.base.index
        ? this.#fail(new ChangesError({ _tag: 'Unreadable' }, { cause }))
        : done(null)
    // The reading ends before the storage is closed.
    const state$ = source$.pipe(first(), takeUntil(this.sources.lifecycle.haltLoop$))
    this.reader.lifetime.add(state$.subscribe({ next: done, error }))
  }

  #takeState(state: State | Snapshot, { log }: Server): Step<T> {
    const { index } = state
    this.#state = null
    this.next = index + 1
    return this.reading.ofState(state, statePosition(index, log.termAt(index)))
  }

  #fail(error: ChangesError): void {
    this.#failure ??= error
    this.reader.wake()
  }
}

const otherHistory = (): ChangesError => new ChangesError({ _tag: 'OtherHistory' })

/**
 * Emits if the cluster has not committed an entry at `index`. A log that ends before it may only be behind, so the
 * leader decides: a read index includes all that was committed before (thesis §6.4).
 */
const neverCommitted = (index: number, { state$, readIndex, scheduler }: LogSources): Observable<unknown> =>
  state$.pipe(
    takeWhile(({ commitIndex }) => commitIndex < index),
    filter((server) => server.log.lastIndex < index && leaderOf(server) !== null),
    exhaustMap(() => concat(readIndex(), timer(retryMs, scheduler))),
    filter((event) => typeof event === 'object' && event._tag === 'Read' && event.index < index),
  )
