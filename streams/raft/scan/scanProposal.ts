import { map } from 'rxjs'
import { type Either, isLeft } from '../../../src/either.js'
import type { Aborted, Call, WaitOptions } from '../../base/abort.js'
import { NotAPromise } from '../../base/callHandle.js'
import { describeThrown } from '../../base/text/thrown.js'
import { type ProposalEvent, proposalKind } from '../sinks/proposal.js'
import type { Threw } from './runningScan.js'

/**
 * The error of a proposal whose reducer threw. `cause` is what it threw.
 *
 * @example
 * await server.propose(1).result().catch((error) => error instanceof ReducerError && alarm(String(error.cause)))
 */
export class ReducerError extends Error {
  override readonly name = 'ReducerError'
  /** The command has changed nothing. */
  readonly mayBeApplied = false

  constructor(
    /** The last event of the proposal. */
    readonly reason: Threw,
  ) {
    super(`The reducer threw, so the command has changed nothing. ${describeThrown(reason.error)}`, { cause: reason.error })
  }
}

type Progress<R> = ProposalEvent<R> | Aborted

/** A proposal to a `scanMachine`. It ends as `Threw` in place of `Applied` if the reducer threw. */
export class ScanProposal<R> extends NotAPromise<Progress<R> | Threw> implements Call<Progress<R> | Threw, R> {
  protected readonly kind = proposalKind

  constructor(private readonly call$: Call<Progress<Either<Threw, R>>, Either<Threw, R>>) {
    super((subscriber) => call$.pipe(map(unwrap)).subscribe(subscriber))
  }

  async result(options?: WaitOptions): Promise<R> {
    const result = await this.call$.result(options)
    if (isLeft(result)) throw new ReducerError(result.left)
    return result.right
  }
}

const unwrap = <R>(event: Progress<Either<Threw, R>>): Progress<R> | Threw => {
  if (event._tag !== 'Applied') return event
  return isLeft(event.result) ? event.result.left : { ...event, result: event.result.right }
}
