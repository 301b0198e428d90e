import { Subscription } from 'rxjs'
import { isOnClock, isQuery, isRead } from '../../../src/kv/command.js'
import { type GatewayOutcome, indeterminate } from './outcome.js'
import type { GatewayRequest } from './request.js'

/** A request without an outcome. */
export class Pending {
  readonly reads: boolean
  /** True if any server can answer it. */
  readonly isQuery: boolean
  /**
   * True if it may be tried again after its answer was lost. It is then a read, or a write that the store applies once,
   * however often it arrives, or a renewal of a lease.
   */
  readonly isRepeatable: boolean
  /** The attempt in progress, if there is one. */
  attempt = Subscription.EMPTY
  /** The server of the last attempt. */
  asked: string | null = null
  /** True if no attempt is in progress, because there is no leader. */
  isWaiting = false
  /** True if an attempt to write may have arrived. */
  isInDoubt = false

  constructor(
    readonly request: GatewayRequest,
    readonly respond: (outcome: GatewayOutcome) => void,
    private readonly begunAt: number,
    private readonly leaderWaitMs: number,
  ) {
    const { caller, command } = request.request
    this.reads = isRead(command)
    this.isQuery = isQuery(command)
    this.isRepeatable = this.reads || caller._tag !== 'Anonymous' || isOnClock(command)
  }

  /** An attempt may have arrived and had no answer. A read changes nothing, so it never leaves a doubt. */
  lostAnswer(): void {
    this.isInDoubt = !this.reads
  }

  /** Its outcome if it waits no longer for a leader. */
  withoutLeaderAt(now: number): GatewayOutcome {
    const waitedMs = Math.min(now - this.begunAt, this.leaderWaitMs, this.request.timeoutMs)
    return this.isInDoubt ? indeterminate : { _tag: 'NoLeader', waitedMs }
  }

  /** Its outcome if its time is up; null before that. */
  outcomeAt(now: number): GatewayOutcome | null {
    const { timeoutMs } = this.request
    const waitedMs = this.isWaiting ? Math.min(this.leaderWaitMs, timeoutMs) : timeoutMs
    if (now - this.begunAt < waitedMs) return null
    if (this.isWaiting) return this.withoutLeaderAt(now)
    return this.reads ? { _tag: 'NoAnswer', waitedMs } : indeterminate
  }
}
