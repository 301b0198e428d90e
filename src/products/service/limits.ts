/** The bounds on what is remembered for clients. */
export interface ClientLimits {
  /** The most sessions. The next one ends the session that was unused for longest. Default 10,000. */
  readonly maxSessions: number
  /**
   * The most serials of one session, from its `firstUnanswered` on. A higher one is refused with `TooManyUnanswered`.
   * Default 1,024.
   */
  readonly maxUnanswered: number
  /** The most idempotency keys. The next one replaces the key that was unused for longest. Default 100,000. */
  readonly maxIdempotencyKeys: number
  /** A longer idempotency key is refused with `IdempotencyKeyUnfit`. Default 128. */
  readonly maxIdempotencyKeyBytes: number
  /**
   * The most bytes of remembered answers of all sessions, and as many again for idempotency keys. Beyond it the longest
   * unused are dropped. Default 64 MiB.
   */
  readonly maxAnswerBytes: number
}

/** A client keeps to this, because it does not know the limits of its store. */
export const defaultMaxUnanswered = 1024

export const defaultClientLimits: ClientLimits = {
  maxSessions: 10_000,
  maxUnanswered: defaultMaxUnanswered,
  maxIdempotencyKeys: 100_000,
  maxIdempotencyKeyBytes: 128,
  maxAnswerBytes: 64 << 20,
}
