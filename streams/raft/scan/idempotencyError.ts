import { BrandedError } from '../../../src/brandedError.js'
import type { AppliedEarlier, KeyRefused } from '../server/scanRaft.js'

const sentences = {
  AppliedEarlier:
    'The command with this idempotency key was applied earlier, so do not repeat it. Its result is not remembered, because it was the state, or no JSON of up to 4 KiB. Let the reducer return a short answer(value), or await outcome() in place of result().',
  DifferentCommand:
    'Another command with this idempotency key has run already, so this one was not applied. Give each command its own key. If a repeat may differ, as by the time or a new name, give the option fingerprint.',
  TooManyKeys:
    'The table of idempotency keys is full, so the command was not applied. Try again when older keys have expired, or raise idempotencyKeys.maxBytes.',
}

/**
 * The error of a proposal whose idempotency key was refused, or has no result. It is not a `ProposalError`, because
 * programs repeat their commands after those.
 *
 * @example
 * const isMisused = (error: unknown) => error instanceof IdempotencyError && error.reason._tag === 'DifferentCommand'
 */
export class IdempotencyError extends BrandedError {
  /** @internal */
  static override readonly brand = 'rxraft.IdempotencyError'
  override readonly name = 'IdempotencyError'
  /** True if a command with this key has run. */
  readonly mayBeApplied: boolean
  /** True if the same call can succeed later. */
  readonly mayRepeat: boolean

  constructor(
    /** The last event of the proposal. */
    readonly reason: KeyRefused | AppliedEarlier,
  ) {
    super(sentences[reason._tag])
    this.mayBeApplied = reason._tag === 'AppliedEarlier' || reason._tag === 'DifferentCommand'
    this.mayRepeat = !this.mayBeApplied
  }
}
