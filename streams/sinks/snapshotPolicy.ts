import { defer, EMPTY, Observable, type ObservableInput, type SchedulerLike, type Subscriber, type Subscription, take } from 'rxjs'
import { escapeMark } from '../../src/raft/annotated.js'
import { after, type LogIndex, logIndex, maxIndex, minIndex, type SnapshotRef, type NodeId } from '../../src/raft/ids.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { isSilent } from '../../src/raft/rules/checkQuorum.js'
import { isCaughtUp } from '../../src/raft/rules/membership.js'
import type { Server } from '../../src/raft/state/server.js'
import { stateMachineFailed } from '../stateMachine/stateMachine.js'
import { byteArray, isWhole, whole } from '../../src/options/checks.js'
import { isBytes, kindOf } from '../../src/options/kind.js'
import { checkNames } from '../../src/options/names.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { present } from '../base/rx/present.js'
import { type Configuration, members } from '../../src/raft/state/configuration.js'
import type { snapshotStore } from '../storage/snapshotStore.js'
import type { Snapshot } from '../storage/storage.js'
import { streamBehind } from '../storage/streamedSnapshot.js'
import { SnapshotWait } from './snapshotWait.js'

/**
 * When the log is compacted (§7), and how the snapshot for it is made.
 *
 * @example
 * let sum = { index: logIndex(0), result: 0 }
 * const codec = json<number>()
 * const snapshots: SnapshotOptions = {
 *   take: () => of({ index: sum.index, data: codec.encode(sum.result) }),
 *   check: ({ data }) => of(codec.decode(data)),
 *   everyEntries: 10_000,
 *   everyBytes: 16 << 20,
 * }
 * createRaft({ id: 'n1', network, storage, codec, snapshots })
 */
export interface SnapshotOptions {
  /**
   * Makes a snapshot of the state machine: emits one `Snapshot`. It is called with the index of the last command that
   * was answered, and the snapshot is of that command or of a later one that the state machine has received. If `take`
   * fails, or if the snapshot is of a command that was not received yet, the server stops. Up to 16 MiB of `data` are
   * copied; longer data must not be changed afterwards. The server warns of a `take` that has not emitted after a
   * minute, and goes on waiting for it. Default: only `snapshot()` takes snapshots.
   */
  readonly take?: (lastApplied: LogIndex) => ObservableInput<Snapshot>
  /**
   * Checks a leader's snapshot before it replaces anything. Completes if the state machine can begin with it, and fails
   * if not. A failed check drops the snapshot and reports it in `rejected$`. Default: no check, so a snapshot that the
   * state machine cannot read stops the server, again at every start.
   */
  readonly check?: (snapshot: Snapshot) => ObservableInput<unknown>
  /**
   * Takes a snapshot after this many applied entries. Default 100,000. It replaces the log a minute later, or after as
   * many entries again, so that a reader that pauses loses no command. So the log may reach twice this length. If you
   * set neither this nor `everyBytes`, the server also waits until the log is half as large as the last snapshot, so a
   * large state does not raise the cost of a write. Some members then take their snapshots up to a third sooner than
   * others.
   */
  readonly everyEntries?: number
  /**
   * Takes a snapshot after this many bytes of commands. The maximum is `maxLogBytes` minus `maxCommandBytes`, because
   * otherwise the log could fill up first. Default 64 MiB, or that maximum if it is lower.
   */
  readonly everyBytes?: number
  /**
   * Replaces `snapshotStore`, for a service whose snapshots have several forms.
   *
   * @internal
   */
  readonly sink?: typeof snapshotStore
  /** @internal Reads a snapshot for a state machine that must not get all its bytes at once. */
  readonly readStored?: ((ref: SnapshotRef, size: number, index: LogIndex) => ObservableInput<Uint8Array>) | undefined
  /** @internal True if a restart would take long to apply the log. A snapshot is due then. */
  readonly isReplayLong?: (server: Server) => boolean
  /** @internal True for a `scanMachine`, whose snapshots may be annotated. */
  readonly isAnnotated?: boolean
}

/** The answer to an offered snapshot. Only `Taking` stores it. */
export type SnapshotAnswer =
  | { readonly _tag: 'Taking' }
  /** The log already begins after that index, or later. */
  | { readonly _tag: 'NotNewer' }
  /** Another snapshot is being stored. Offer a newer one when that is done. */
  | { readonly _tag: 'Busy' }
  /** The state machine has not received the command at that index yet, or the server does not run. */
  | { readonly _tag: 'NotGiven' }

/** `SnapshotOptions`, and the options that `createRaft` adds. */
export interface SnapshotPolicyOptions extends SnapshotOptions {
  /** The clock that measures how long a snapshot waits. */
  readonly scheduler: SchedulerLike
  /** The bound on `everyBytes`. */
  readonly maxEveryBytes: number
  /**
   * True if snapshots need not be new: then as much of the log as these bounds say stays behind each one. So a follower
   * that was away for seconds gets the commands that it missed. Default false.
   */
  readonly isTrailing?: boolean
  /** @internal The longest time that a snapshot waits before it replaces the log. Default: it does not wait. */
  readonly waitMs?: number
  /** @internal Reports a `take` that does not end. */
  readonly warn?: (message: string) => void
}

/** The defaults of `SnapshotOptions`. */
export const defaultSnapshots = { everyEntries: 100_000, everyBytes: 64 << 20 }

/** True if the program says when snapshots are taken. */
export const hasBounds = ({ everyEntries, everyBytes }: Pick<SnapshotOptions, 'everyEntries' | 'everyBytes'> = {}): boolean =>
  everyEntries !== undefined || everyBytes !== undefined

/** The policy as a sink, and the way to offer a snapshot from outside. */
export interface SnapshotPolicy {
  /** Give this to `raft`, in `stateMachine`. */
  readonly sink: Sink
  /** Offers the state machine's state after `index`. See `SnapshotAnswer`. */
  readonly offer: (index: number, data: Uint8Array) => SnapshotAnswer
}

/**
 * "One simple strategy is to take a snapshot when the log reaches a fixed size in bytes" (§7): or in entries. This sink
 * takes one snapshot at a time, in a turn of its own.
 *
 *   lastApplied  --1--2--3-----4--5--6----     every 3 entries
 *   take         --------t-----------t----
 *   events       ----------s-----------s--     s: SnapshotTaken, when it was made
 *
 * @example
 * const policy = snapshotPolicy({ scheduler, maxEveryBytes: 64 << 20, everyEntries: 10_000 })
 * console.log(policy.offer(1, Uint8Array.of(1))) // { _tag: 'NotGiven' }: no server runs with this sink yet
 */
export const snapshotPolicy = (options: SnapshotPolicyOptions): SnapshotPolicy => {
  checkNames(options, [
    'scheduler',
    'maxEveryBytes',
    'isTrailing',
    'waitMs',
    'warn',
    'take',
    'check',
    'everyEntries',
    'everyBytes',
    'sink',
    'readStored',
    'isReplayLong',
    'isAnnotated',
  ])
  const { maxEveryBytes, everyEntries = defaultSnapshots.everyEntries } = options
  const { everyBytes = Math.min(defaultSnapshots.everyBytes, maxEveryBytes) } = options
  whole()('snapshots.everyEntries', everyEntries)
  whole(1, maxEveryBytes)('snapshots.everyBytes', everyBytes)
  const policy = new Policy(options, everyEntries, everyBytes)
  return { sink: policy.sink, offer: (index, data) => policy.offer(index, data) }
}

/** A whole state of so many bytes does not stay in the storage of a server whose state machine has it too. */
const bulkyBytes = 16 << 20

/** A snapshot is stored later, so it is copied. A copy of a longer one would delay heartbeats. */
const copiedBytes = 16 << 20

const kept = (data: Uint8Array): Uint8Array =>
  data.length <= copiedBytes && streamBehind(data) === undefined ? new Uint8Array(data) : data

/** No snapshot waits once the log has this part of its limit, so that there is room for commands while it is stored. */
const nearlyFull = 3 / 4

/** A `take` is reported after this time. It is not cancelled, because a large state may need longer. */
const longTakeMs = 60_000
const longTake = '`take` has not given a snapshot in 60 seconds, so the log grows. If it hangs, restart the server.'

/** A follower may block while it loads a snapshot. It counts as down after this many unanswered heartbeats. */
const maxLoadingHeartbeats = 100

/** The most entries beyond `everyEntries` that the log keeps for such a follower. */
const maxKeptEntries = 500_000

/** Trailing snapshots are cheap, and a start reads the whole log. So by default they come four times as often. */
const trailingPart = 1 / 4

/**
 * By default each member has its own part of the bounds, from this one on. So they do not all work at the same time.
 */
export const earliestPart = 2 / 3

export const partOf = (id: NodeId, configuration: Configuration): number => {
  const all = members(configuration)
  return 1 - ((1 - earliestPart) * Math.max(0, all.indexOf(id))) / Math.max(1, all.length - 1)
}

const mayTake = ({ snapshots }: Server): boolean => snapshots.taking === null && snapshots.restoring === null

class Policy {
  /** Begins with the present state. */
  #state$: Observable<Server> = EMPTY
  #out: Subscriber<RaftEvent> | null = null
  #taking: Subscription | undefined
  /**
   * The applied index at the last attempt. The next attempt waits for a higher one, so a failed attempt is not repeated
   * at once.
   */
  #tried = logIndex(0)
  #beyond = logIndex(0)
  readonly #wait: SnapshotWait
  /** The last snapshot with such a state: it came from a leader, or was copied for a follower. */
  #bulky: SnapshotRef | null = null
  /** The followers that have taken a chunk of a snapshot, and have not caught up since. */
  readonly #catchingUp = new Set<NodeId>()

  constructor(
    private readonly options: SnapshotPolicyOptions,
    private readonly everyEntries: number,
    private readonly everyBytes: number,
  ) {
    this.#wait = new SnapshotWait({
      scheduler: options.scheduler,
      server: () => this.#server,
      isUrgent: (server) => this.#isUrgent(server),
      mayStore: (server) => mayTake(server) && !this.#isLogNeeded(server),
      store: ({ index, data }) => this.offer(index, data),
    })
  }

  readonly sink: Sink = sinkOf(
    [],
    (_, state$) =>
      new Observable<RaftEvent>((subscriber) => {
        this.#out = subscriber
        this.#state$ = state$
        if (this.options.take !== undefined) subscriber.add(state$.subscribe((now) => this.#onState(now)))
        subscriber.add(() => {
          this.#out = null
          this.#state$ = EMPTY
          this.#taking?.unsubscribe()
          this.#wait.end()
        })
      }),
  )

  offer(index: number, data: Uint8Array): SnapshotAnswer {
    byteArray('data', data)
    const server = this.#server
    const out = this.#out
    if (server === null || out === null || !Number.isSafeInteger(index) || index > server.applyingIndex) return { _tag: 'NotGiven' }
    if (index <= server.log.base.index) return { _tag: 'NotNewer' }
    if (server.snapshots.restoring !== null) return { _tag: 'NotGiven' }
    if (server.snapshots.taking !== null) return { _tag: 'Busy' }
    out.next({ _tag: 'SnapshotTaken', index: logIndex(index), data: kept(this.options.isAnnotated === true ? data : escapeMark(data)) })
    return { _tag: 'Taking' }
  }

  get #server(): Server | null {
    return present(this.#state$)
  }

  #onState(now: Server): void {
    if (this.options.isTrailing === true) this.#noteBulky(now)
    else this.#noteCatchingUp(now)
    this.#wait.follow(now)
    const isFree = this.#taking?.closed !== false && !this.#wait.isWaiting
    if (isFree && this.#isDue(now)) this.#taking = this.options.scheduler.schedule(this.#begin)
  }

  /**
   * True if the log is twice as long as a snapshot needs, or nearly full. That does not count from the snapshot that
   * waits, because each start takes a new one, and a short-lived process would store none.
   */
  #isUrgent(server: Server): boolean {
    const { log, lastApplied, snapshots } = server
    const { isReplayLong, maxEveryBytes } = this.options
    return (
      (this.#isLong(log, lastApplied, 2) && (hasBounds(this.options) || log.bytes >= (snapshots.current?.size ?? 0))) ||
      log.bytes >= nearlyFull * maxEveryBytes ||
      isReplayLong?.(server) === true
    )
  }

  #noteCatchingUp({ role, log, lastApplied, settings }: Server): void {
    const catchingUp = this.#catchingUp
    if (role._tag === 'Leader') for (const { to, offset } of role.sendings) if (offset > 0) catchingUp.add(to)
    for (const id of catchingUp) {
      const follower = role._tag === 'Leader' ? role.follower(id) : undefined
      const isGone = follower === undefined || follower.silentHeartbeats > maxLoadingHeartbeats
      if (isGone || (follower.nextIndex > lastApplied && isCaughtUp(follower, log, settings))) catchingUp.delete(id)
    }
  }

  /**
   * A follower needs the entries after the snapshot that it gets. Without them it would get one snapshot after another.
   * A log that is much longer than a snapshot is not worth keeping.
   */
  #isLogNeeded({ log, lastApplied, snapshots }: Server): boolean {
    return (
      this.#catchingUp.size > 0 &&
      lastApplied - log.base.index < this.everyEntries + maxKeptEntries &&
      log.bytes < Math.min(this.options.maxEveryBytes, 2 * this.everyBytes + (snapshots.current?.size ?? 0))
    )
  }

  #noteBulky({ snapshots: { current }, role }: Server): void {
    const former = this.#bulky
    if (current !== null && current.size >= bulkyBytes) this.#bulky = current.ref
    if (role._tag === 'Leader') for (const { snapshot } of role.sendings) if (snapshot.size >= bulkyBytes) this.#bulky = snapshot.ref
    // It must also go if no command has come since the last snapshot.
    if (this.#bulky !== former) this.#tried = logIndex(0)
  }

  /** True if a bulky snapshot can go. The next one takes an entry from the log, so the followers must have that. */
  #isBulkySpare({ snapshots, role, log }: Server): boolean {
    if (snapshots.current?.ref !== this.#bulky) return false
    return role._tag !== 'Leader' || role.followers.every(({ matchIndex }) => matchIndex > log.base.index)
  }

  #isDue(server: Server): boolean {
    const { log, lastApplied } = server
    return (
      lastApplied > log.base.index &&
      lastApplied > this.#tried &&
      mayTake(server) &&
      (this.#isBulkySpare(server) ||
        (this.options.isTrailing === true
          ? this.#isLong(log, lastApplied) && this.#isLong(log, this.#trailing(server), hasBounds(this.options) ? 1 : trailingPart)
          : this.#isWorthIt(server) && !this.#isLogNeeded(server)))
    )
  }

  /**
   * True if the log up to `index` has reached this part of one of the bounds. Most logs are shorter, and there is
   * nothing to add up.
   */
  #isLong(log: Server['log'], index: LogIndex, part = 1): boolean {
    if (index - log.base.index >= part * this.everyEntries) return true
    const everyBytes = part * this.everyBytes
    return log.bytes >= everyBytes && log.bytes - log.bytesFrom(after(index)) >= everyBytes
  }

  /** By default the log must have grown in proportion to the last snapshot (thesis §5.1.2). */
  #isWorthIt(server: Server): boolean {
    const { id, log, lastApplied, snapshots } = server
    if (this.options.isReplayLong?.(server) === true) return true
    if (hasBounds(this.options)) return this.#isLong(log, lastApplied)
    if (!this.#isLong(log, lastApplied, earliestPart)) return false
    const part = partOf(id, log.configuration)
    return (
      this.#isLong(log, lastApplied, part) && log.bytes >= part * Math.min(this.options.maxEveryBytes, (snapshots.current?.size ?? 0) / 2)
    )
  }

  /**
   * The index up to which the log may be forgotten. As much as the bounds say stays after it. So does what a follower
   * needs that is being fed or catches up, as long as the limit allows.
   */
  #trailing(server: Server): LogIndex {
    const { log, role } = server
    const low = this.#beyondBounds(server)
    if (role._tag !== 'Leader' || log.bytes >= this.options.maxEveryBytes) return low
    // One that reads a snapshot takes no entries for minutes, and answers all the same.
    const catchingUp = role.followers
      .filter((one) => one.flow === 'Replicate' || (!isSilent(one) && !one.hasLost && one.matchIndex >= log.base.index))
      .map(({ matchIndex }) => matchIndex)
    return logIndex(Math.max(log.base.index, Math.min(low, ...catchingUp, ...role.sendings.map(({ base }) => base.index))))
  }

  /** The last index that the bounds do not keep. It is asked at each step, and seldom moves. */
  #beyondBounds({ log, lastApplied }: Server): LogIndex {
    const unapplied = log.bytesFrom(after(lastApplied))
    const fits = (index: number): boolean => log.bytesFrom(after(logIndex(index))) - unapplied <= this.everyBytes
    let low: number = Math.max(log.base.index, lastApplied - this.everyEntries, Math.min(this.#beyond, lastApplied))
    for (let high: number = fits(low) ? low : lastApplied; low < high;) {
      const middle = Math.floor((low + high) / 2)
      if (fits(middle)) high = middle
      else low = middle + 1
    }
    return (this.#beyond = logIndex(low))
  }

  #forgettable(server: Server): LogIndex {
    return maxIndex(this.#trailing(server), after(server.log.base.index, this.#isBulkySpare(server) ? 1 : 0))
  }

  readonly #begin = (): void => {
    const { options } = this
    const server = this.#server
    const { take: takeSnapshot } = options
    this.#taking?.unsubscribe() // An action of RxJS's own schedulers stays open after its turn.
    if (takeSnapshot === undefined || server === null || !this.#isDue(server)) return
    const { lastApplied } = server
    this.#tried = lastApplied
    this.#taking = defer(() => takeSnapshot(lastApplied))
      .pipe(take(1))
      .subscribe({
        next: (snapshot: Partial<Snapshot> | undefined) => {
          const { index, data } = snapshot ?? {}
          if (!isWhole(index) || !isBytes(data))
            return this.#fail(
              `\`take\` must emit { index, data } with a whole number and a Uint8Array, not ${kindOf(index)} and ${kindOf(data)}.`,
            )
          if (options.waitMs !== undefined && options.isTrailing !== true && index <= (this.#server?.applyingIndex ?? 0))
            return this.#wait.begin({ index: logIndex(index), data: kept(data) }, options.waitMs)
          const upTo = options.isTrailing === true && this.#server !== null ? minIndex(index, this.#forgettable(this.#server)) : index
          if (this.offer(upTo, data)._tag === 'NotGiven')
            this.#fail(
              `The state machine gave a snapshot of index ${index}, and was not given that command yet: it must say up to where its state goes.`,
            )
        },
        error: (error: unknown) => this.#fail('The state machine gave no snapshot; what it threw is the cause.', error),
      })
    if (!this.#taking.closed) this.#taking.add(options.scheduler.schedule(() => options.warn?.(longTake), longTakeMs))
  }

  #fail(message: string, cause?: unknown): void {
    this.#out?.error(stateMachineFailed(message, cause))
  }
}
