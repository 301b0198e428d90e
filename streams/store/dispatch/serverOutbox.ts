import { budgetOf } from '../../../src/store/changes/footprint.js'
import type { OutboxContext, OutboxEffect } from '../../../src/store/dispatch/outbox.js'
import { whyNoUsers } from '../../../src/store/format/users.js'
import type { Heap } from '../../../src/store/log/heap.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { defaultStateLimit } from '../log/warnings.js'
import { Outbox, type PendingCommand } from './outbox.js'

/** The JSON of the pending commands may always have this size, and also a quarter of `maxStateBytes`. */
export const minPendingLimit = 8 << 20

/**
 * A heap has room for commands with a quarter of the size of its largest state. They may also take a quarter of what
 * the state leaves free. An unknown heap counts as one that is full with a state of the default limit.
 */
const roomIn = (heap: Heap | undefined, stateBytes: number): number =>
  (heap === undefined ? defaultStateLimit(heap) : 2 * heap.maxStateBytes - stateBytes) / 4

/** An outbox that also counts bytes. Without that, `maxPending` commands of `maxCommandBytes` would take gigabytes. */
export class ServerOutbox extends Outbox<ReplicaState> {
  private bytes = 0

  /** True if it must not get another command now. `ownLimit` counts until the log has a limit of size. */
  isFull(ownLimit: number, heap: Heap | undefined): boolean {
    const { maxStateBytes, stateBytes } = this.options.replica$.value
    return this.size > 0 && this.bytes >= Math.max(minPendingLimit, (maxStateBytes ?? ownLimit) / 4, roomIn(heap, stateBytes))
  }

  /** A batch takes several times its length in memory. With this limit, those of an import seldom need a split. */
  protected override context(): OutboxContext {
    const context = super.context()
    const replica = this.options.replica$.value
    const maxBatchBytes = Math.min(context.maxCommandBytes, budgetOf(replica) / 8)
    return Object.assign(context, { maxBatchBytes, whyNoUsers: whyNoUsers(replica) })
  }

  protected override perform(effect: OutboxEffect<PendingCommand>): void {
    if (effect._tag === 'Keep') this.bytes += effect.command.bytes
    if (effect._tag === 'End') for (const [{ bytes }] of effect.outcomes) this.bytes -= bytes
    super.perform(effect)
  }
}

export const tooManyBytes = {
  _tag: 'Overloaded',
  limit: 'maxPending',
  message: 'The pending commands take too much memory: wait until some have ended, or raise maxStateBytes and the heap.',
} as const
