import { either } from 'fp-ts'
import { BrandedError } from '../../src/brandedError.js'
import { repeatAdvice } from '../../src/idempotency/sentences.js'
import { culpritOf } from '../../src/scan/code.js'
import type { LoggedFailure } from '../../src/values/failure.js'
import type { WaitOptions } from '../base/abort.js'
import { CallHandle, type CallKind, subscribeByListening } from '../base/calls/callHandle.js'
import { describeThrown } from '../base/text/thrown.js'
import type { Declined, KeyedCall, KeyRefused, Threw } from '../server/scanRaft.js'
import { ProposalError, type ProposalErrorReason, type ProposalEvent, proposalKind } from '../sinks/proposal.js'
import { IdempotencyError } from './idempotencyError.js'
import type { MachineOutcome } from './outcome.js'

/**
 * The error of a proposal whose reducer threw or declined. `cause` is what it threw, or its reason to decline.
 *
 * @example
 * await server.propose(1).result().catch((error) => error instanceof ReducerError && alarm(String(error.cause)))
 */
export class ReducerError<End extends Threw | Declined<unknown> = Threw> extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.ReducerError'
  override readonly name = 'ReducerError'
  /** The command has changed nothing. */
  readonly mayBeApplied = false
  /** True only if the leader's codec did not fit, because a leader with other code may run the command. */
  readonly mayRepeat: boolean

  constructor(
    /** The last event of the proposal. */
    readonly reason: End,
    /** @internal */
    failure: Blame = {},
  ) {
    super(sentence(reason, failure), { cause: reason._tag === 'Threw' ? reason.error : reason.reason })
    this.mayRepeat = failure.isOfLeader === true
  }
}

type Blame = Pick<LoggedFailure, 'isOfCodec' | 'isOfLeader'>

const sentence = (end: Threw | Declined<unknown>, failure: Blame): string =>
  end._tag === 'Threw'
    ? `${culpritOf(failure)}, so the command has changed nothing. ${describeThrown(end.error)}`
    : `The reducer declined, so the command has changed nothing: ${describeThrown(JSON.stringify(end.reason))}`

type AppliedEvent<R> = Extract<ProposalEvent<R>, { readonly _tag: 'Applied' }>
type Verdict<R> = AppliedEvent<R> | Declined<unknown>
type ScanEvent<R> = ProposalEvent<R> | Verdict<R>
type Answered<R> = Exclude<MachineOutcome<R>, { readonly _tag: 'Repeat' }>
type ScanFailure = ProposalErrorReason | Threw | Declined<unknown> | KeyRefused

/** The proposal of the plain server below a scan. Its result is the outcome of the reducer. */
export type PlainProposal<R> = CallHandle<ProposalEvent<MachineOutcome<R>>, MachineOutcome<R>, ProposalErrorReason>

/** Only a call with an idempotency key ends as `KeyRefused`. The types of `propose` say so. */
export class ScanProposal<R> extends CallHandle<ScanEvent<R>, R, ScanFailure> implements KeyedCall<R, unknown> {
  /** What the state machine has answered. Its error knows more than its event. */
  private answered: Answered<R> | undefined

  constructor(
    private readonly plain: PlainProposal<R>,
    private readonly hasKey: boolean,
  ) {
    super(subscribeByListening)
    plain.receive()
    this.madeAt(plain.origin!).reportWhenEnded()
  }

  outcome(options?: WaitOptions): Promise<Verdict<R>> {
    return this.settled(options, (event) => {
      if (event._tag === 'Appended' || event._tag === 'Committed') return null
      return event._tag === 'Applied' || event._tag === 'Declined' ? either.right(event) : either.left(event)
    })
  }

  get kind(): CallKind<ScanFailure> {
    return proposalKind as CallKind<ScanFailure>
  }

  endOf(event: ScanEvent<R> | ScanFailure): either.Either<ScanFailure, R> | null {
    if (event._tag === 'Appended' || event._tag === 'Committed') return null
    return event._tag === 'Applied' ? either.right(event.result) : either.left(event)
  }

  indeterminate(): ScanFailure {
    return this.plain.indeterminate()
  }

  override listen(onEvent: (event: ScanEvent<R> | ScanFailure) => void, onError: (error: unknown) => void): void {
    this.plain.listen((event) => {
      if (event._tag !== 'Applied') return onEvent(event)
      this.answered = event.result._tag === 'Repeat' ? event.result.first : event.result
      onEvent(eventOf(this.answered))
    }, onError)
  }

  override errorOf(failure: ScanFailure, cause?: ErrorOptions): Error {
    const { answered, hasKey } = this
    if (failure._tag === 'Threw' || failure._tag === 'Declined')
      return new ReducerError(failure, answered?._tag === 'Threw' ? answered : {})
    if (isOfKey(failure)) return new IdempotencyError(failure)
    if (answered?._tag === 'NoResult') return noResultError(answered, hasKey)
    const error = this.plain.errorOf(failure, cause)
    if (!hasKey || failure._tag !== 'Indeterminate') return error
    return Object.assign(error, { mayRepeat: true, message: `${error.message} ${repeatAdvice}` })
  }
}

const eventOf = <R>(outcome: Answered<R>): ScanEvent<R> | ScanFailure => {
  // The call has dealt with the other refusals of a key by itself.
  if (outcome._tag === 'KeyRefused') return { _tag: outcome.why as KeyRefused['_tag'] }
  if (outcome._tag === 'NoResult') return { _tag: 'Indeterminate', index: outcome.index }
  return outcome._tag === 'Threw' ? { _tag: 'Threw', index: outcome.index, error: outcome.error() } : outcome
}

const isOfKey = (failure: ScanFailure): failure is KeyRefused => failure._tag === 'DifferentCommand' || failure._tag === 'TooManyKeys'

const noResultError = ({ index, cause }: Extract<MachineOutcome, { readonly _tag: 'NoResult' }>, hasKey: boolean): ProposalError => {
  const advice = hasKey ? 'so repeat it only with the same idempotency key' : 'so do not repeat it'
  const message = `The command was applied, ${advice}. But the code of this server cannot compute its result: ${describeThrown(cause)}`
  return Object.assign(new ProposalError({ _tag: 'Indeterminate', index }, { cause }), { message, mayRepeat: hasKey })
}
