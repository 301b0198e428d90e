import { BrandedError } from '../../src/brandedError.js'
import { keySentences } from '../../src/idempotency/sentences.js'
import type { KeyRefused } from '../server/scanRaft.js'

/**
 * The error of a proposal whose idempotency key was refused. It is not a `ProposalError`, because programs repeat
 * their commands after those.
 *
 * @example
 * const isMisused = (error: unknown) => error instanceof IdempotencyError && error.reason._tag === 'DifferentCommand'
 */
export class IdempotencyError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.IdempotencyError'
  override readonly name = 'IdempotencyError'
  /** This command has changed nothing. */
  readonly mayBeApplied: boolean = false
  /** True if the same call can succeed later. */
  readonly mayRepeat: boolean

  constructor(
    /** The last event of the proposal. */
    readonly reason: KeyRefused,
  ) {
    super(keySentences[reason._tag])
    this.mayRepeat = reason._tag !== 'DifferentCommand'
  }
}
