import { map } from 'rxjs'
import { BrandedError } from '../../../src/brandedError.js'
import { culpritOf, type Failure } from '../../../src/scan/code.js'
import type { Aborted, Call, WaitOptions } from '../../base/abort.js'
import { Awaitable } from '../../base/callHandle.js'
import { describeThrown } from '../../base/text/thrown.js'
import type { AppliedEarlier, Declined, KeyedCall, KeyRefused, Threw } from '../server/scanRaft.js'
import { ProposalError, type ProposalEvent } from '../sinks/proposal.js'
import { IdempotencyError } from './idempotencyError.js'
import type { Outcome } from './outcome.js'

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

type Blame = Pick<Failure, 'isOfCodec' | 'isOfLeader'>

const sentence = (end: Threw | Declined<unknown>, failure: Blame): string =>
  end._tag === 'Threw'
    ? `${culpritOf(failure)}, so the command has changed nothing. ${describeThrown(end.error)}`
    : `The reducer declined, so the command has changed nothing: ${describeThrown(JSON.stringify(end.reason))}`

type Progress<R> = ProposalEvent<R> | Aborted
type AppliedEvent<R> = Extract<Progress<R>, { readonly _tag: 'Applied' }>
type ScanEvent<R> = Progress<R> | Threw | Declined<unknown> | AppliedEarlier | KeyRefused
type Settled<R> = AppliedEvent<R> | AppliedEarlier | Declined<unknown>

/** Only a call with an idempotency key ends as `AppliedEarlier` or `KeyRefused`. The types of `propose` say so. */
export class ScanProposal<R> extends Awaitable<ScanEvent<R>, R> implements KeyedCall<R, unknown> {
  constructor(
    private readonly call$: Call<Progress<Outcome<R>>, Outcome<R>>,
    private readonly hasKey: boolean,
  ) {
    super((subscriber) => call$.pipe(map((event) => (event._tag === 'Applied' ? eventOf(event.result) : event))).subscribe(subscriber))
  }

  async outcome(options?: WaitOptions): Promise<Settled<R>> {
    return verdictOf(await this.ending(options), this.hasKey)
  }

  async result(options?: WaitOptions): Promise<R> {
    const verdict = verdictOf(await this.ending(options), this.hasKey)
    if (verdict._tag === 'Declined') throw new ReducerError(verdict)
    if (verdict._tag === 'AppliedEarlier') throw new IdempotencyError(verdict)
    return verdict.result
  }

  private ending(options: WaitOptions | undefined): Promise<Outcome<R>> {
    const ending = this.call$.result(options)
    return this.hasKey ? ending.catch(adviseRepeat) : ending
  }
}

const adviseRepeat = (error: unknown): never => {
  if (error instanceof ProposalError && error.mayBeApplied)
    Object.assign(error, { mayRepeat: true, message: `${error.message} Repeat the call with the same idempotency key.` })
  throw error
}

const threwOf = ({ index, error }: Extract<Outcome, { readonly _tag: 'Threw' }>): Threw => ({ _tag: 'Threw', index, error: error() })

/** The call has dealt with the other refusals of a key by itself. */
const refusalOf = ({ why }: Extract<Outcome, { readonly _tag: 'KeyRefused' }>): KeyRefused => ({ _tag: why as KeyRefused['_tag'] })

const eventOf = <R>(outcome: Outcome<R> | AppliedEarlier): ScanEvent<R> => {
  if (outcome._tag === 'Repeat') return eventOf(outcome.first)
  if (outcome._tag === 'KeyRefused') return refusalOf(outcome)
  if (outcome._tag === 'NoResult') return { _tag: 'Indeterminate', index: outcome.index }
  return outcome._tag === 'Threw' ? threwOf(outcome) : outcome
}

const verdictOf = <R>(outcome: Outcome<R> | AppliedEarlier, hasKey: boolean): Settled<R> => {
  if (outcome._tag === 'Repeat') return verdictOf(outcome.first, hasKey)
  if (outcome._tag === 'KeyRefused') throw new IdempotencyError(refusalOf(outcome))
  if (outcome._tag === 'Threw') throw new ReducerError(threwOf(outcome), outcome)
  if (outcome._tag !== 'NoResult') return outcome
  const { index, cause } = outcome
  const advice = hasKey ? 'so repeat it only with the same idempotency key' : 'so do not repeat it'
  const message = `The command was applied, ${advice}. But the code of this server cannot compute its result: ${describeThrown(cause)}`
  throw Object.assign(new ProposalError({ _tag: 'Indeterminate', index }, { cause }), { message, mayRepeat: hasKey })
}
