import { either } from 'fp-ts'
import { ReplaySubject } from 'rxjs'
import { BrandedError } from '../../src/brandedError.js'
import { noLeaderSentence, type TransferRefusal } from '../../src/raft/error.js'
import type { NodeId, Term } from '../../src/raft/ids.js'
import type { Aborted } from '../base/abort.js'
import { CallHandle, type CallKind } from '../base/calls/callHandle.js'
import { type Stopped, stoppedSentence } from './stopped.js'

/**
 * The values of a transfer, in order: started, transferred. It ends early with `TimedOut` or `Indeterminate` if the
 * chosen server may still take over.
 *
 * @example
 * const isLast = ({ _tag }: TransferEvent) => _tag !== 'Started'
 * server.transferLeadership('n2').pipe(filter(isLast)) // emits once, or fails with a TransferError
 */
export type TransferEvent =
  /** The leader has begun to hand over to `to`. */
  | { readonly _tag: 'Started'; readonly to: NodeId }
  /** The chosen server leads, in this term. */
  | { readonly _tag: 'Transferred'; readonly leader: NodeId; readonly term: Term }
  /**
   * The server `to` did not take over in time, but it still may. The old leader takes proposals again. See who leads.
   */
  | { readonly _tag: 'TimedOut'; readonly to: NodeId }
  /** The old leader no longer leads, or has stopped, and has heard of no new leader in time. See who leads. */
  | { readonly _tag: 'Indeterminate' }

/** The events of a transfer, with its refusals. */
export type TransferProgress = TransferEvent | Exclude<TransferFailure, Aborted>

/** Why the chosen server does not lead. After a refusal, `Stopped` or `Aborted`, nothing was done. */
export type TransferFailure =
  | TransferRefusal
  | Stopped
  | Aborted
  /**
   * The server `to` did not take over in time, but it still may. The old leader takes proposals again. See who leads.
   */
  | { readonly _tag: 'TimedOut'; readonly to: NodeId }
  /** A third server was elected, so the lead has moved all the same. */
  | { readonly _tag: 'OtherLeader'; readonly leader: NodeId; readonly term: Term }
  /** The old leader no longer leads, or has stopped, and has heard of no new leader in time. See who leads. */
  | { readonly _tag: 'Indeterminate' }

/** The error of a transfer; `reason` says which ending it was. */
export class TransferError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.TransferError'
  override readonly name = 'TransferError'
  /** True if the chosen server was asked to take over, and may still do so. */
  readonly mayBeApplied: boolean
  /** True if the same call is harmless and can succeed, later or at another server. */
  readonly mayRepeat: boolean

  constructor(
    readonly reason: TransferFailure,
    options?: { readonly cause?: unknown },
  ) {
    super(options && reason._tag === 'Indeterminate' ? goesOn : transferSentence(reason), options)
    this.mayBeApplied = reason._tag === 'Indeterminate' || reason._tag === 'TimedOut'
    // After `Indeterminate`, a repeat may depose the leader that this call has made.
    this.mayRepeat = !['Indeterminate', 'LeadsAlready', 'NotVoter'].includes(reason._tag)
  }
}

const goesOn = 'The outcome is unknown: the wait was aborted, and the transfer goes on. Look who leads.'

/** The server that leads after a transfer. */
export interface NewLeader {
  readonly leader: NodeId
  readonly term: Term
}

/** An early end as a sentence that says what to do. */
export const transferSentence = (reason: TransferFailure): string => {
  switch (reason._tag) {
    case 'NotLeader':
      return reason.leader === null ? noLeaderSentence : `Not the leader: ask ${reason.leader} to hand over.`
    case 'Transferring':
      return `The leader hands over to ${reason.to} already: wait for the end of that.`
    case 'LeadsAlready':
      return 'That server leads already.'
    case 'NotVoter':
      return `${reason.to} is not a voter, so it cannot lead: name a voter.`
    case 'NoAnswer':
      return reason.to === null
        ? 'No other voter answers the leader: start one, or check the network between them.'
        : `${reason.to} does not answer the leader: start it, check the network between them, or name another voter.`
    case 'TimedOut':
      return `${reason.to} did not take over in time, and the leader leads on: try again, or name another voter.`
    case 'OtherLeader':
      return `${reason.leader} was elected instead, in term ${reason.term}: try again there if it must not lead.`
    case 'Aborted':
      return 'Aborted: nothing was done.'
    case 'Stopped':
      return stoppedSentence
    case 'Indeterminate':
      return 'The outcome is unknown: the server that was asked leads no more and knows no leader yet. Look who leads.'
  }
}

export const transferKind: CallKind<TransferFailure> = { name: 'transfer', Error: TransferError }

/**
 * A transfer of leadership: an Observable of its progress. It replays to late subscribers and completes with its last
 * event, or fails with a `TransferError`. The call starts the transfer once; subscribing and unsubscribing only watch
 * it. `result()` resolves with the new leader, or rejects with a `TransferError`.
 *
 * @example
 * server.transferLeadership('n2').subscribe((event) => console.log(event._tag)) // Started, Transferred
 * const { leader } = await server.transferLeadership().result()
 */
export class LeadershipTransfer extends CallHandle<TransferEvent, NewLeader, Exclude<TransferFailure, Aborted>> {
  /** It holds at most two events. */
  private readonly event$ = new ReplaySubject<TransferProgress>(2)

  /** @internal */
  constructor() {
    super((subscriber) => this.event$.subscribe(subscriber))
  }

  /** @internal */
  get kind(): CallKind<TransferFailure> {
    return transferKind
  }

  /** @internal */
  endOf(event: TransferProgress): either.Either<Exclude<TransferFailure, Aborted>, NewLeader> | null {
    if (event._tag === 'Started') return null
    return event._tag === 'Transferred' ? either.right({ leader: event.leader, term: event.term }) : either.left(event)
  }

  /** @internal */
  indeterminate(): TransferFailure {
    return { _tag: 'Indeterminate' }
  }

  /** @internal */
  tell(event: TransferProgress): void {
    this.event$.next(event)
    if (event._tag !== 'Started') this.event$.complete()
    if (event._tag !== 'Started' && event._tag !== 'Transferred') this.report(event)
  }
}
