import { type SchedulerLike, takeUntil, timer } from 'rxjs'
import type { Server } from '../../../src/raft/state/server.js'
import type { TransfersSink } from '../sinks/transfer.js'
import type { Lifecycle } from './lifecycle.js'

export interface ClosingOptions {
  readonly lifecycle: Pick<Lifecycle, 'close'>
  readonly operators: Pick<TransfersSink, 'transfer'>
  readonly state$: { readonly value: Server | null }
  readonly scheduler: SchedulerLike
  /** The time limit for handing over. Then the leader closes anyway. */
  readonly handOverWithinMs: number
}

/**
 * Closes a server in good order. A leader first hands over (thesis §3.10), so that the others need not wait for an
 * election timeout. If no other voter answers, the transfer is refused, and the leader closes at once. A second call
 * does nothing.
 */
export const closing = ({ lifecycle, operators, state$, scheduler, handOverWithinMs }: ClosingOptions): (() => void) => {
  let isClosing = false
  return () => {
    if (isClosing) return
    isClosing = true
    if (state$.value?.role._tag !== 'Leader') return lifecycle.close()
    operators
      .transfer(null)
      .pipe(takeUntil(timer(handOverWithinMs, scheduler)))
      .subscribe({ complete: () => lifecycle.close() })
  }
}
