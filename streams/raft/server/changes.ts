import { concat, exhaustMap, filter, first, type Observable, type SchedulerLike, takeUntil, takeWhile, timer } from 'rxjs'
import { crc32 } from '../../../src/crc32.js'
import { contentIn, kindIn } from '../../../src/raft/annotated.js'
import * as Kind from '../../../src/raft/annotatedKinds.js'
import { type LogIndex, logIndex } from '../../../src/raft/ids.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { Log } from '../../../src/raft/state/log.js'
import { leaderOf, type Server } from '../../../src/raft/state/server.js'
import { type Aborted, type Signal, signalIn, type WaitOptions, whenAborted } from '../../base/abort.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { CursorObservable, type Reader, type Step } from '../../base/rx/cursor.js'
import type { Latest } from '../../base/rx/hotInternals.js'
import type { ReadEvent } from '../sinks/reading.js'
import type { ApplyMsg } from '../stateMachine/stateMachine.js'
import type { Snapshot } from '../storage/storage.js'
import { FormerLogs } from './formerLogs.js'
import type { Lifecycle } from './lifecycle.js'
import { isContradicted, type Position, positionIn, positionText, statePosition } from './position.js'
import type { StopReason } from './stopReason.js'

/**
 * A value of `changes`: a committed command, or the whole state after `index`, which replaces all that came before.
 * `data` is a snapshot of the state machine. Positions are texts that rise with each change.
 *
 * @example
 * server.changes().subscribe((change) => console.log(change.position, change._tag === 'Command' ? change.command : change.data))
 */
export type Change<C = Uint8Array> =
  | ({ readonly _tag: 'Command'; readonly position: string } & ApplyMsg<C>)
  | ({ readonly _tag: 'State'; readonly position: string } & Snapshot)

/** The options of `changes`. */
export interface ChangesOptions extends WaitOptions {
  /** The `position` of the last change that the reader has. It may come from any server. Default: none. */
  readonly after?: string | null | undefined
}

/** `ChangesOptions` for a reader that needs the state at its position. */
export interface ReplayOptions extends ChangesOptions {
  /** True: the stream begins with the last snapshot, and `after` is only checked. */
  readonly isReplay?: boolean
  /** True: a snapshot keeps the annotation of a `scanMachine`, which a backup needs. */
  readonly isForBackup?: boolean
}

/**
 * The error of `changes`. `OtherHistory`: this cluster has never had the position. `Unreadable`: reading the state, or
 * decoding the command at `position`, has failed with `cause`. `Aborted`: the signal was aborted. Any other reason is
 * the one for which the server has failed.
 *
 * @example
 * server.changes().subscribe({ error: (error) => error instanceof ChangesError && alarm(error.reason._tag) })
 */
export class ChangesError extends Error {
  override readonly name = 'ChangesError'
  /** The position of a command that the codec refuses. `changes({ after: position })` resumes behind it. */
  declare readonly position?: string
  /** The index of that command. `applyFrom(index + 1)` resumes behind it. */
  declare readonly index?: LogIndex
  constructor(
    /** Why the stream has failed. */
    readonly reason: { readonly _tag: 'OtherHistory' | 'Unreadable' } | Aborted | Extract<StopReason, { readonly message: string }>,
    options?: { readonly cause?: unknown },
  ) {
    super('message' in reason ? `The server has stopped. ${reason.message}` : sentences[reason._tag], options)
  }
}

const sentences = {
  Aborted: 'Aborted: go on later, after the position of the last change.',
  Unreadable: 'The log no longer has the next change, and the state cannot be read: see the cause. Go on at another server.',
  OtherHistory:
    'This cluster has no change at that position. It belongs to another cluster, or to the time before a restore or a recovery: clear what you have kept, and begin without `after`.',
}

type CommandEntry = Pick<Entry, 'term' | 'command'>

const positionOf = (index: LogIndex, { term, command }: CommandEntry): string =>
  positionText({ index, part: Infinity, term, checksum: crc32(command) })

/** The error for a reader that has promised every command, and whose codec refuses this one. */
export const refusedCommand = (index: LogIndex, entry: CommandEntry, cause: unknown): ChangesError =>
  Object.assign(new ChangesError({ _tag: 'Unreadable' }, { cause }), {
    message: `The codec refuses the command at index ${index}: let it accept former commands, or resume behind this one.`,
    position: positionOf(index, entry),
    index,
  })

/** Only a server with a `scanMachine` knows which applied entries have failed, or hold a whole state. */
export interface ScanChanges {
  /** A `State` if the entry holds the whole state, or `skipped` if its command has failed in this server's reducer. */
  readonly changeOf: (index: LogIndex, entry: Entry) => Step<Change<never>> | undefined
  /** The `data` of the `State` for a snapshot. */
  readonly stateIn: (snapshot: Uint8Array) => Uint8Array
  /** The snapshot with which a reader without a position begins, if its options ask for one. */
  readonly firstState: (options?: ChangesOptions) => Observable<Snapshot> | undefined
}

export interface ChangesSources<C> {
  readonly state$: Latest<Server>
  readonly lifecycle: Pick<Lifecycle, 'stopped$' | 'haltLoop$' | 'isEnding'>
  /** The last index that the state machine has received. */
  readonly givenIndex: () => LogIndex
  /** Reads a state that includes all entries up to the base of this server's log. */
  readonly readState: (server: Server) => Observable<Snapshot>
  readonly readIndex: () => Observable<ReadEvent<LogIndex>>
  /** Throws a `ChangesError`. */
  readonly decode: (index: LogIndex, entry: CommandEntry) => C
  readonly scheduler: SchedulerLike
  readonly scan?: ScanChanges | undefined
}

/** The options with a position that was read. Throws `InvalidOption`. */
export const changesOptions = (options: ChangesOptions = {}): { readonly after: Position | null; readonly signal: Signal | undefined } => {
  if (typeof options !== 'object') throw new InvalidOption('options', 'must be an object: write { after: position }')
  const signal = signalIn(options, 'after')
  return { after: options.after === undefined || options.after === null ? null : positionIn(options.after), signal }
}

/**
 * The changes after a position. The log is the only buffer, and each reader has a cursor in it.
 *
 *   applied    12-34-56-78-9     a snapshot after 4, and one after 8
 *   fast       12-34-56-78-9
 *   slow       1----2-----S9     S: the state after 8
 */
export const changes = <C>(sources: ChangesSources<C>, options?: ReplayOptions): CursorObservable<Change<C>> => {
  const { after, signal } = changesOptions(options)
  const first = after === null || options?.isReplay === true ? 1 : after.index + (after.part === Infinity ? 1 : 0)
  const firstState$ = sources.scan?.firstState(options)
  return new CursorObservable(
    (reader) => new LogCursor(sources, reader, first, after, signal, firstState$, options?.isForBackup).step,
    sources.scheduler,
  )
}

/** The time between two attempts to ask the leader. */
const retryMs = 100

class LogCursor<C> {
  readonly #former = new FormerLogs()
  #server: Server | null = null
  #stop: StopReason | null = null
  #failure: ChangesError | null = null
  /** The state, while it is being read and until the reader takes it. */
  #state: Snapshot | 'reading' | null = null

  constructor(
    private readonly sources: ChangesSources<C>,
    private readonly reader: Reader,
    /** The index of the next entry. */
    private next: number,
    /** The reader's position, until it was compared with the log. */
    private unchecked: Position | null,
    signal: Signal | undefined,
    firstState$: Observable<Snapshot> | undefined,
    private readonly isForBackup = false,
  ) {
    const { lifetime, wake } = reader
    this.#server = sources.state$.value
    lifetime.add(sources.state$.subscribe((server) => this.#follow(server)))
    lifetime.add(
      sources.lifecycle.stopped$.subscribe((reason) => {
        this.#stop = reason
        wake()
      }),
    )
    lifetime.add(whenAborted(signal).subscribe((cause) => this.#fail(new ChangesError({ _tag: 'Aborted' }, { cause }))))
    if (unchecked !== null) lifetime.add(neverCommitted(unchecked.index, sources).subscribe(() => this.#fail(otherHistory())))
    else if (firstState$ !== undefined) this.#readState(firstState$)
  }

  readonly step = (): Step<Change<C>> => {
    const server = this.#server
    const stop = this.#stop
    if (this.#failure !== null) throw this.#failure
    if (stop !== null && 'message' in stop) throw new ChangesError(stop)
    if (stop?._tag === 'Killed') return 'ended'
    const nothing = stop === null ? 'idle' : 'ended'
    if (server === null) return nothing
    // A server that closes takes no more step for the last answers of its state machine.
    const applied = stop === null ? server.lastApplied : Math.max(server.lastApplied, this.sources.givenIndex())
    this.#check(server, applied)
    if (this.#state !== null) return this.#state === 'reading' ? nothing : this.#takeState(this.#state, server)
    if (this.next > applied) return nothing
    this.#former.dropBefore(this.next)
    const log = this.next > server.log.base.index ? server.log : this.#former.logAt(this.next)
    if (log !== undefined) return this.#takeEntry(log)
    if (this.sources.lifecycle.isEnding || applied < server.log.base.index) return nothing
    this.#readState(this.sources.readState(server), server)
    return 'skipped'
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

  #takeEntry(log: Log): Step<Change<C>> {
    const index = logIndex(this.next++)
    const entry = log.at(index)!
    if (entry.kind !== 'command') return 'skipped'
    const { term, command } = entry
    const ofScan = this.sources.scan?.changeOf(index, entry)
    if (ofScan !== undefined) return ofScan
    if (kindIn(command) > Kind.Applied) return 'skipped'
    const position = positionOf(index, entry)
    return { value: { _tag: 'Command', position, index, term, command: this.sources.decode(index, entry) } }
  }

  #readState(source$: Observable<Snapshot>, server?: Server): void {
    this.#state = 'reading'
    const done = (state: Snapshot | null): void => {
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

  #takeState({ index, data }: Snapshot, { log }: Server): Step<Change<C>> {
    this.#state = null
    this.next = index + 1
    return {
      value: {
        _tag: 'State',
        position: statePosition(index, log.termAt(index)),
        index,
        data: this.isForBackup ? data : (this.sources.scan?.stateIn ?? contentIn)(data),
      },
    }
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
const neverCommitted = <C>(index: number, { state$, readIndex, scheduler }: ChangesSources<C>): Observable<unknown> =>
  state$.pipe(
    takeWhile(({ commitIndex }) => commitIndex < index),
    filter((server) => server.log.lastIndex < index && leaderOf(server) !== null),
    exhaustMap(() => concat(readIndex(), timer(retryMs, scheduler))),
    filter((event) => typeof event === 'object' && event._tag === 'Read' && event.index < index),
  )
