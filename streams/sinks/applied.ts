import {
  defer,
  NEVER,
  Observable,
  type ObservableInput,
  type SchedulerLike,
  type Subscriber,
  type Subscription,
  take,
  throwIfEmpty,
} from 'rxjs'
import { contentIn, hasCommand, lacksOutcome } from '../../src/raft/annotated.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { type LogIndex, logIndex, type SnapshotRef, type Term } from '../../src/raft/ids.js'
import { outsideRequests, within } from '../base/asyncContext.js'
import { type Sink, sinkOf } from '../loop/sink.js'
import { kindOf } from '../../src/options/kind.js'
import { checkNames } from '../../src/options/names.js'
import { Hot } from '../base/rx/hotInternals.js'
import { wallNowOf } from '../base/time/clock.js'
import type { Snapshot, StorageError } from '../storage/storage.js'
import { ApplyQueue } from './applyQueue.js'
import { MachineInput } from './machineInput.js'
import { type Applied, type ApplyMsg, hadBefore, saysWhy, type StateMachine, stateMachineFailed } from '../stateMachine/stateMachine.js'
import { unlessThrown } from '../../src/thrown.js'

/**
 * The state machine and what it needs.
 *
 * @example
 * const { decode } = utf8
 * const readSnapshot = () => of(Uint8Array.of(1))
 * // C is string, R is undefined.
 * const machine = applied<string, undefined>({ stateMachine: null, decode, scheduler, maxAppliesPerTurn: 4_096, readSnapshot })
 */
export interface AppliedOptions<C, R> {
  /** Null for none: then commands count as answered, with `undefined`, as soon as they are emitted. */
  readonly stateMachine: StateMachine<C, R> | null
  /** Reads a command from its bytes. */
  readonly decode: (command: Uint8Array) => C
  /** The clock that gives the sink its turns. */
  readonly scheduler: SchedulerLike
  /**
   * The most commands in one turn. The others wait for the next turn, so that applying never delays a heartbeat for
   * long.
   */
  readonly maxAppliesPerTurn: number
  /** The same limit as a time. Default: none. */
  readonly maxApplyMsPerTurn?: number | undefined
  /** @internal True for a `scanMachine`: it gets each entry and snapshot as bytes, with its annotation. */
  readonly isAnnotated?: boolean | undefined
  /** @internal Takes a command that `decode` refuses and that no state machine needs. Default: the server stops. */
  readonly onRefused?: (refused: RefusedCommand) => void
  /**
   * Reads the first `size` bytes of a snapshot, as one value. Default: none, so a snapshot from a leader stops the
   * server.
   */
  readonly readSnapshot?: (ref: SnapshotRef, size: number, index: LogIndex) => ObservableInput<Uint8Array>
}

/** An entry with an outcome, for whose command the codec has thrown `cause`. */
export interface RefusedCommand extends ApplyMsg {
  readonly cause: unknown
}

/**
 * The end of a committed entry. Either the state machine answered, or a snapshot replaced all entries up to `index` and
 * their answers.
 */
export type Result<R> =
  | { readonly _tag: 'Applied'; readonly index: LogIndex; readonly term: Term; readonly result: R }
  | { readonly _tag: 'Restored'; readonly index: LogIndex }

/** The state machine as a sink, and its streams for users. All streams are hot. */
export interface AppliedSink<C, R> {
  /** Give this to `raft`, in `stateMachine`. */
  readonly sink: Sink
  /** Each command, just before the state machine gets it. It is a copy, so a subscriber may change it. */
  readonly apply$: Hot<ApplyMsg<C>>
  /** Each snapshot that the state machine begins with. */
  readonly restore$: Hot<Snapshot>
  /** The end of each committed entry. Give it to `proposals`. */
  readonly result$: Hot<Result<R>>
  /** The last index that the state machine has received, as a command or in a snapshot. */
  readonly givenIndex: () => LogIndex
}

/**
 * "When the entry has been safely replicated, the leader applies the entry to its state machine" (§5.3). The state
 * machine gets commands in a turn of its own, never within the call that caused it.
 *
 *   Apply    --a-----b---     a: commands 1 and 2; b: command 3
 *   apply$   --(12)--3---     in the next turn, of the same millisecond
 *   Applied  --2-----3---     the last answer of a turn stands for all
 *
 * A `Restore` waits until all commands before it are answered, and those after it wait for the snapshot to be read.
 *
 * @example
 * const stateMachine: StateMachine<string, number> = (apply$) =>
 *   apply$.pipe(map(({ index, command }) => ({ index, result: command.length })))
 * const machine = applied({ stateMachine, decode: utf8.decode, scheduler, maxAppliesPerTurn: 4_096 })
 * machine.result$.subscribe(({ _tag, index }) => console.log(_tag, index)) // Applied, for each command in its order
 */
export const applied = <C, R>(options: AppliedOptions<C, R>): AppliedSink<C, R> => {
  checkNames(options, [
    'stateMachine',
    'decode',
    'scheduler',
    'maxAppliesPerTurn',
    'maxApplyMsPerTurn',
    'isAnnotated',
    'onRefused',
    'readSnapshot',
  ])
  const apply$ = new Hot<ApplyMsg<C>>()
  const restore$ = new Hot<Snapshot>()
  const result$ = new Hot<Result<R>>()
  let given = logIndex(0)
  const seen: Seen<C, R> = { apply$, restore$, result$, given: (index) => (given = index) }
  const sink = sinkOf(
    ['Apply', 'Restore'],
    (effect$, state$) =>
      new Observable<RaftEvent>((subscriber) => {
        const applying = new Applying(options, seen, subscriber)
        // The log begins after a snapshot, so that snapshot must be read first.
        subscriber.add(state$.pipe(take(1)).subscribe(({ log, lastApplied }) => applying.start(lastApplied < log.base.index)))
        subscriber.add(
          effect$.subscribe({ next: (effect) => applying.handOver(effect), error: (error: unknown) => subscriber.error(error) }),
        )
      }),
  )
  return { sink, apply$, restore$, result$, givenIndex: () => given }
}

/** The outputs of the sink. */
interface Seen<C, R> extends Pick<AppliedSink<C, R>, 'apply$' | 'restore$' | 'result$'> {
  readonly given: (index: LogIndex) => void
}

/** One run of the state machine's sink. */
class Applying<C, R> {
  readonly #queue = new ApplyQueue()
  #apply$ = new MachineInput<C>(() => this.#schedule())
  #machine: Subscription | undefined
  #turn: Subscription | undefined
  #inTurn = false
  #restoring = false
  /** Answered commands that were not yet reported to the core. */
  #reached: LogIndex | null = null
  /** The entries that only a `scanMachine` reads. They count as answered when their turn comes. */
  readonly #skipped = new Set<LogIndex | null>()

  constructor(
    private readonly options: AppliedOptions<C, R>,
    private readonly seen: Seen<C, R>,
    private readonly subscriber: Subscriber<RaftEvent>,
  ) {
    subscriber.add(() => {
      this.#turn?.unsubscribe()
      this.#machine?.unsubscribe()
    })
  }

  /** With `awaitsSnapshot`, the state machine begins with a snapshot. */
  start(awaitsSnapshot: boolean): void {
    if (!awaitsSnapshot) this.#begin(null)
  }

  handOver(effect: Parameters<ApplyQueue['add']>[0]): void {
    this.#queue.add(effect)
    this.#schedule()
  }

  #schedule(): void {
    this.#turn ??= this.options.scheduler.schedule(this.#takeTurn)
  }

  readonly #takeTurn = (): void => {
    this.#turn = undefined
    this.#inTurn = true
    const goesOn = this.#limitTurn()
    const left = this.#queue.giveTo(this.#give, this.#apply$.flush(this.options.maxAppliesPerTurn), goesOn)
    this.#inTurn = false
    this.#reportReached()
    if (left === 0 || (this.#queue.hasUngiven && !this.subscriber.closed)) this.#schedule()
    else this.#restoreNext()
  }

  readonly #isOpen = (): boolean => !this.subscriber.closed

  /** Returns a function that says whether the turn that begins now may go on. */
  #limitTurn(): () => boolean {
    const { maxApplyMsPerTurn, scheduler } = this.options
    if (maxApplyMsPerTurn === undefined) return this.#isOpen
    const now = wallNowOf(scheduler)
    const deadline = now() + maxApplyMsPerTurn
    return () => this.#isOpen() && now() < deadline
  }

  readonly #give = (index: LogIndex, term: Term, bytes: Uint8Array): void => {
    const { stateMachine, decode, onRefused, isAnnotated = false } = this.options
    const isCommand = hasCommand(bytes)
    if (!isCommand && !isAnnotated) {
      this.#skipped.add(index)
      return this.#answerSkipped()
    }
    let command = bytes as C
    let refused: RefusedCommand | undefined
    let copy: ApplyMsg<C> | undefined
    try {
      if (!isAnnotated) command = decode(contentIn(bytes))
      // Without a listener, make no message: these messages were a third of the allocations of a commit.
      if (this.seen.apply$.observed && isCommand) copy = { index, term, command: decode(new Uint8Array(contentIn(bytes))) }
    } catch (cause) {
      const isNeeded = lacksOutcome(bytes) || (!isAnnotated && stateMachine !== null)
      if (isNeeded || onRefused === undefined)
        return this.#fail(
          `The command at index ${index} cannot be decoded: every server of a cluster must use the same codec. What \`decode\` threw is the cause.`,
          cause,
        )
      refused = { index, term, command: bytes, cause }
    }
    this.seen.given(index)
    if (refused !== undefined) onRefused?.(refused)
    if (copy !== undefined) this.#show(copy, bytes)
    if (stateMachine === null) this.#answer(index, undefined as R)
    else this.#apply$.next({ index, term, command })
  }

  /** Each subscriber of `apply$` gets a copy of its own, which it may change. */
  #show(first: ApplyMsg<C>, bytes: Uint8Array): void {
    const { index, term } = first
    const another = (): ApplyMsg<C> => ({ index, term, command: this.options.decode(new Uint8Array(contentIn(bytes))) })
    this.seen.apply$.nextToEach(first, () => unlessThrown(another) ?? first)
  }

  #answer(index: LogIndex, result: R): void {
    const { expected } = this.#queue
    if (index !== expected) {
      return this.#fail(
        `The state machine answered for index ${index} where ${expected === null ? 'nothing was asked' : `${expected} was next`}: answer each command once, in order.`,
      )
    }
    const term = this.#queue.answered()
    this.#apply$.dropUpTo(index)
    this.#reached = index
    this.seen.result$.next(result === hadBefore ? { _tag: 'Restored', index } : { _tag: 'Applied', index, term, result })
    // A state machine may answer hundreds of commands in a row: the core is notified once, in the next turn.
    if (!this.#inTurn) this.#schedule()
  }

  #answerSkipped(): void {
    while (this.#skipped.size > 0 && this.#skipped.delete(this.#queue.expected)) this.#answer(this.#queue.expected!, undefined as R)
  }

  #reportReached(): void {
    const index = this.#reached
    if (index === null) return
    this.#reached = null
    this.subscriber.next({ _tag: 'Applied', index })
  }

  #restoreNext(): void {
    const { restore } = this.#queue
    if (restore === null || this.#restoring || this.subscriber.closed) return
    const { readSnapshot } = this.options
    if (readSnapshot === undefined)
      return this.#fail(
        'The log begins after a snapshot, and this server has no option `snapshots`: all servers of a cluster need it, or none.',
      )
    this.#restoring = true
    const { snapshot, base } = restore
    this.subscriber.add(
      defer(() => readSnapshot(snapshot.ref, snapshot.size, base.index))
        .pipe(
          throwIfEmpty(() => withoutValue(base.index)),
          within(outsideRequests),
        )
        .subscribe({
          next: (data) => {
            this.#restoring = false
            this.#queue.restored()
            this.#begin({ index: base.index, data })
            this.subscriber.next({ _tag: 'Applied', index: base.index })
            this.#schedule()
          },
          error: (error: unknown) => this.subscriber.error(error),
        }),
    )
  }

  #begin(snapshot: Snapshot | null): void {
    this.#machine?.unsubscribe()
    const plain = snapshot && { ...snapshot, data: contentIn(snapshot.data) }
    if (plain !== null) this.#reportRestored(plain)
    this.#apply$ = new MachineInput<C>(() => this.#schedule())
    this.#machine = this.#answersAfter(this.options.isAnnotated === true ? snapshot : plain).subscribe({
      next: (answer: Applied<R> | undefined) => {
        if (typeof answer?.index === 'number') this.#answer(answer.index, answer.result)
        else this.#fail(`The state machine emitted ${kindOf(answer)} without an index: emit { index, result } for each command.`)
        this.#answerSkipped()
      },
      error: (error: unknown) => {
        if (saysWhy(error)) this.subscriber.error(error)
        else this.#fail('The state machine failed; what it threw is the cause.', error)
      },
      complete: () => this.#fail('The state machine completed while its server runs: it must answer as long as it is subscribed to.'),
    })
  }

  /** No closure in `begin` may name the snapshot: they share their variables, so the observer would keep its bytes. */
  #answersAfter(snapshot: Snapshot | null): Observable<Applied<R>> {
    const { stateMachine } = this.options
    return defer(() => (stateMachine === null ? NEVER : stateMachine(this.#apply$, snapshot))).pipe(within(outsideRequests))
  }

  #reportRestored(snapshot: Snapshot): void {
    const { index } = snapshot
    this.seen.given(index)
    this.seen.result$.next({ _tag: 'Restored', index })
    this.seen.restore$.next(snapshot)
  }

  #fail(message: string, cause?: unknown): void {
    this.subscriber.error(stateMachineFailed(message, cause))
  }
}

/** Without this error its state machine would wait for ever, without a word. */
const withoutValue = (index: LogIndex): StorageError => ({
  _tag: 'StorageFailed',
  message: `The storage completed its read of the snapshot of index ${index} without a value: it must give the bytes, or fail.`,
})
