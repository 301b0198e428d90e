/** The bounds on what is remembered for clients. */
export interface ClientLimits {
  /** The most sessions. The next one ends the session that was unused for longest. */
  readonly maxSessions: number
  /**
   * The most serials of one session, from its `firstUnanswered` on. A higher one is refused with `TooManyUnanswered`.
   */
  readonly maxUnanswered: number
  /** The most idempotency keys. The next one replaces the key that was unused for longest. */
  readonly maxIdempotencyKeys: number
  readonly maxIdempotencyKeyBytes: number
  /**
   * The most bytes of remembered answers of all sessions, and as many again for idempotency keys. Beyond it the longest
   * unused are dropped.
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
