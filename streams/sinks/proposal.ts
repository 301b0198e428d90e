import { either } from 'fp-ts'
import type { Observer, Subscriber, Subscription } from 'rxjs'
import { BrandedError } from '../../src/brandedError.js'
import { isTemporary, noLeaderSentence, overloadedSentence, type Refusal } from '../../src/raft/error.js'
import { type LogIndex, logIndex, term, type Term } from '../../src/raft/ids.js'
import type { Aborted } from '../base/abort.js'
import { CallHandle, type CallKind } from '../base/calls/callHandle.js'
import { completeSafely, type Listener, Watcher } from '../base/rx/watcher.js'
import { type Stopped, stoppedSentence } from './stopped.js'
import { apart } from '../base/asyncContext.js'

/**
 * The values of a proposal, in order: appended, committed, applied. It ends early with `Indeterminate` if the server
 * stopped, or lost the leader, before it knew. The command may then still be committed. Propose it again only if
 * applying it twice does no harm, or if a session prevents that (§8).
 *
 * @example
 * const isLast = ({ _tag }: ProposalEvent) => _tag !== 'Appended' && _tag !== 'Committed'
 * server.propose(1).pipe(filter(isLast)) // emits Applied or Indeterminate, or fails with a ProposalError
 */
export type ProposalEvent<R = unknown> =
  /** The command is in the leader's log. It can still be lost. */
  | { readonly _tag: 'Appended'; readonly index: LogIndex; readonly term: Term }
  /** A majority has the command, so it can no longer be lost. */
  | { readonly _tag: 'Committed'; readonly index: LogIndex }
  /** The state machine of this server has answered the command with `result`. */
  | { readonly _tag: 'Applied'; readonly index: LogIndex; readonly result: R }
  /**
   * The leader was lost, the server has stopped, or the signal has ended the wait. The command may have been applied,
   * or may still be. Read the state, or repeat a scan's command with its idempotency key.
   */
  | { readonly _tag: 'Indeterminate'; readonly index: LogIndex | null }

/**
 * Why a proposal has no result:
 *
 *  - `NotLeader`, `Overloaded`, `Transferring`, `Aborted`: nothing was appended. Proposing it again is safe;
 *  - `Stopped`: nothing was appended, and this server never takes another proposal;
 *  - `Indeterminate`: it may have been done.
 */
export type ProposalErrorReason = ProposalFailure | Aborted

/** The early ends of a proposal that has begun. */
export type ProposalFailure = Refusal | Stopped | Extract<ProposalEvent, { readonly _tag: 'Indeterminate' }>

/** The events of a proposal, with its refusals. */
export type ProposalProgress<R = unknown> = ProposalEvent<R> | ProposalFailure

/** The error of a proposal; `reason` says which ending it was. */
export class ProposalError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ProposalError'
  override readonly name = 'ProposalError'
  /** True if the command was applied, or can still be. False: no log has it, and none ever will. */
  readonly mayBeApplied: boolean
  /** True if the same call is harmless and can succeed, later or at another server. */
  readonly mayRepeat: boolean

  constructor(
    readonly reason: ProposalErrorReason,
    options?: { readonly cause?: unknown },
  ) {
    super(sentence(reason), options)
    this.mayBeApplied = reason._tag === 'Indeterminate'
    this.mayRepeat = reason._tag === 'Overloaded' ? isTemporary(reason.limit) : !this.mayBeApplied
  }
}

const sentence = (reason: ProposalErrorReason): string => {
  switch (reason._tag) {
    case 'Aborted':
      return 'Aborted: nothing was appended.'
    case 'NotLeader':
      return reason.leader === null ? noLeaderSentence : `Not the leader: propose to ${reason.leader}.`
    case 'Overloaded':
      return overloadedSentence(reason.limit, 'Nothing was appended')
    case 'Transferring':
      return `The leader hands over to ${reason.to}: nothing was appended. Try again soon.`
    case 'Stopped':
      return stoppedSentence
    case 'Indeterminate':
      return 'The outcome is unknown: the leader was lost, this server stopped, or the wait was aborted, before the command was known to be committed. It may still be committed.'
  }
}

const nobody: ReadonlyArray<never> = []

/** All proposals share one function. A closure for each would be most of a proposal's memory. */
function watch<R>(this: Proposal<R>, subscriber: Subscriber<ProposalProgress<R>>): void {
  this.watch(subscriber)
}

export const proposalKind: CallKind<ProposalErrorReason> = { name: 'proposal', Error: ProposalError }

/**
 * A command that was proposed: an Observable of its progress. It replays to late subscribers and completes with its
 * last event, or fails with a `ProposalError` if nothing was appended. `propose` makes the proposal once; subscribing
 * and unsubscribing only watch it.
 * `result()` resolves with the state machine's result, or rejects with a `ProposalError`.
 *
 * @example
 * server.propose(1).subscribe((event) => console.log(event._tag)) // Appended, Committed, Applied
 * console.log(await server.propose(1).result())
 */
export class Proposal<R = unknown> extends CallHandle<ProposalEvent<R>, R, ProposalFailure> {
  // There may be a million proposals a second. So a proposal keeps its progress as a few fields, and makes the events
  // from them again.
  /** @internal */
  index: LogIndex = logIndex(0)
  /** @internal */
  term: Term = term(0)
  private committed = false
  private ending: ProposalProgress<R> | null = null
  private watcher: Listener<ProposalProgress<R>> | null = null
  private others: ReadonlyArray<Listener<ProposalProgress<R>>> = nobody

  constructor(
    /** @internal */
    readonly command: Uint8Array,
  ) {
    super(watch)
  }

  /** Watches the proposal. Without a function for errors, a refusal ends only this subscription, and is logged. */
  override subscribe(
    first?: Partial<Observer<ProposalEvent<R>>> | ((event: ProposalEvent<R>) => void) | null,
    error?: ((error: unknown) => void) | null,
    complete?: (() => void) | null,
  ): Subscription {
    // eslint-disable-next-line rxjs-x/prefer-observer -- RxJS prescribes this signature
    if (typeof first !== 'function' || error || complete) return super.subscribe(first, error, complete)
    return this.watchApart((event) => this.isRefusal(event) || first(event))
  }

  /** @internal A cheap `progress$.subscribe`, for the path of each request. */
  follow(onEvent: (event: ProposalProgress<R>) => void): Subscription {
    this.receive()
    return this.watchApart(onEvent)
  }

  private watchApart(onEvent: (event: ProposalProgress<R>) => unknown): Subscription {
    const watcher = new Watcher((event: ProposalProgress<R>) => apart(() => onEvent(event)))
    this.watch(watcher)
    return watcher
  }

  /** @internal */
  override listen(onEvent: (event: ProposalProgress<R>) => void): void {
    this.watch(new Watcher(onEvent))
  }

  /** @internal */
  watch(listener: Listener<ProposalProgress<R>>): void {
    if (this.index > 0) listener.next(this.appendedEvent())
    if (this.committed) listener.next(this.committedEvent())
    if (this.ending !== null) {
      listener.next(this.ending)
      listener.complete()
    } else if (this.watcher === null) this.watcher = listener
    else this.others = [...this.others, listener]
  }

  /** @internal */
  get kind(): CallKind<ProposalErrorReason> {
    return proposalKind
  }

  /** @internal */
  endOf(event: ProposalProgress<R>): either.Either<ProposalFailure, R> | null {
    if (event._tag === 'Appended' || event._tag === 'Committed') return null
    return event._tag === 'Applied' ? either.right(event.result) : either.left(event)
  }

  /** @internal */
  indeterminate(): ProposalFailure {
    return { _tag: 'Indeterminate', index: this.index > 0 ? this.index : null }
  }

  /** @internal */
  tellAppended(index: LogIndex, term: Term): void {
    this.index = index
    this.term = term
    if (this.watcher !== null) this.emit(this.appendedEvent())
  }

  /** @internal */
  tellCommitted(): void {
    this.committed = true
    if (this.watcher !== null) this.emit(this.committedEvent())
  }

  /** @internal */
  end(event: ProposalProgress<R>): void {
    const { watcher, others } = this
    this.ending = event
    this.watcher = null
    this.others = nobody
    watcher?.next(event)
    if (watcher !== null) completeSafely(watcher)
    for (const other of others) {
      other.next(event)
      completeSafely(other)
    }
    if (event._tag !== 'Applied') this.report(event)
  }

  private emit(event: ProposalProgress<R>): void {
    // A listener that joins during this event gets it by replay.
    const { watcher, others } = this
    watcher?.next(event)
    for (const other of others) other.next(event)
  }

  private appendedEvent(): ProposalProgress<R> {
    return { _tag: 'Appended', index: this.index, term: this.term }
  }

  private committedEvent(): ProposalProgress<R> {
    return { _tag: 'Committed', index: this.index }
  }
}
