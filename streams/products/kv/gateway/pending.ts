import { Subscription } from 'rxjs'
import { isOnClock, isQuery, isRead, type KvRequest } from '../../../../src/products/kv/command.js'
import { type GatewayOutcome, indeterminate } from './outcome.js'
import type { WriteId } from './ownSessions.js'
import type { GatewayRequest } from './request.js'

/** A request without an outcome. */
export class Pending {
  readonly reads: boolean
  /** True if any server can answer it. */
  readonly isQuery: boolean
  /** True for a write that the store would apply as often as it arrives. It needs an id of the gateway. */
  private readonly isAnonymous: boolean
  id: WriteId | null = null
  /** The number of ids that it may still get, since a session may be lost. After that it is sent without one. */
  idsLeft: number
  /** The attempt in progress, if there is one. */
  attempt = Subscription.EMPTY
  /** The server of the last attempt. */
  asked: string | null = null
  /** True if no attempt is in progress, because there is no leader, or no session yet. */
  isWaiting = false
  /** True if an attempt to write may have arrived, and had no answer. */
  mayBeApplied = false

  constructor(
    readonly request: GatewayRequest,
    readonly respond: (outcome: GatewayOutcome) => void,
    private readonly begunAt: number,
    private readonly leaderWaitMs: number,
  ) {
    const { caller, command } = request.request
    this.reads = isRead(command)
    this.isQuery = isQuery(command)
    this.isAnonymous = caller._tag === 'Anonymous' && !this.reads && !isOnClock(command) && command._tag !== 'Register'
    this.idsLeft = this.isAnonymous ? 3 : 0
  }

  /** True if a second attempt does no harm. A second `Register` only leaves a session that expires. */
  get isRepeatable(): boolean {
    return !this.isAnonymous || this.id !== null
  }

  /** The request of the next attempt. */
  get sent(): KvRequest {
    return this.id === null ? this.request.request : { ...this.request.request, caller: this.id }
  }

  /** An attempt may have arrived and had no answer. That does not matter for a read, which changes nothing. */
  lostAnswer(): void {
    this.mayBeApplied = !this.reads
  }

  /** Its outcome if it waits no longer for a leader. */
  withoutLeaderAt(now: number): GatewayOutcome {
    const waitedMs = Math.min(now - this.begunAt, this.leaderWaitMs, this.request.timeoutMs)
    return this.mayBeApplied ? indeterminate : { _tag: 'NoLeader', waitedMs }
  }

  /** Its outcome if its time is up; null before that. */
  outcomeAt(now: number): GatewayOutcome | null {
    const { timeoutMs } = this.request
    // A client without an id of its own cannot ask again. So it gets all of its time.
    const isOnlyChance = this.mayBeApplied && this.id !== null
    const waitedMs = this.isWaiting && !isOnlyChance ? Math.min(this.leaderWaitMs, timeoutMs) : timeoutMs
    if (now - this.begunAt < waitedMs) return null
    if (this.isWaiting) return this.withoutLeaderAt(now)
    return this.reads ? { _tag: 'NoAnswer', waitedMs } : indeterminate
  }
}
