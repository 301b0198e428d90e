import type { Followed } from '../../src/scan/follow.js'
import type { KeyTable } from '../../src/idempotency/table.js'
import type { Replica } from '../../src/scan/replica.js'

/** Each kept state holds copies of what its command has changed. The reducer's time is a measure of their size. */
const maxKeptMs = 250

interface Decision<S> {
  readonly before: Replica<S>
  readonly followed: Followed<S>
  /** The idempotency keys after the entry. */
  readonly keys: KeyTable
  readonly tookMs: number
}

/**
 * A leader's decisions for its entries in flight. It applies those entries without their deltas, and so its states,
 * results and errors are the very objects that its reducer has made.
 */
export class OwnDecisions<S> {
  private readonly kept = new WeakMap<Uint8Array, Decision<S> & { readonly reducedMs: number }>()
  /** The own entries whose command has failed. Unlike a decision, each one is kept for as long as its entry. */
  readonly failed = new WeakSet<Uint8Array>()
  private reducedMs = 0
  private appliedMs = 0

  keep(entry: Uint8Array, decision: Decision<S>): void {
    if (decision.followed.verdict.threw !== undefined) this.failed.add(entry)
    if (this.reducedMs - this.appliedMs >= maxKeptMs) return
    this.reducedMs += decision.tookMs
    this.kept.set(entry, { ...decision, reducedMs: this.reducedMs })
  }

  /** Undefined unless the entry was made on this very state. Otherwise unchanged parts would lose their identity. */
  take(entry: Uint8Array, { value }: Replica<S>): Decision<S> | undefined {
    const kept = this.kept.get(entry)
    if (kept === undefined) return undefined
    this.kept.delete(entry)
    this.appliedMs = kept.reducedMs
    return kept.before.value === value ? kept : undefined
  }

  /** No entry is in flight. Those that were never appended no longer count. */
  reset(): void {
    this.appliedMs = this.reducedMs
  }
}
