import { budgetOf } from '../../../src/store/changes/footprint.js'
import type { OutboxContext, OutboxEffect } from '../../../src/store/dispatch/outbox.js'
import { whyNoUsers } from '../../../src/store/format/users.js'
import type { ReplicaState } from '../../../src/store/log/replica.js'
import { Outbox, type PendingCommand } from './outbox.js'

/** The JSON of the pending commands may have this size, or a quarter of `maxStateBytes` if that is more. */
export const minPendingLimit = 8 << 20

/** An outbox that also counts bytes. Without that, `maxPending` commands of `maxCommandBytes` would take gigabytes. */
export class ServerOutbox extends Outbox<ReplicaState> {
  private bytes = 0

  /** True if it must not get another command now. `ownLimit` counts until the log has a limit of size. */
  isFull(ownLimit: number): boolean {
    return this.size > 0 && this.bytes >= Math.max(minPendingLimit, (this.options.replica$.value.maxStateBytes ?? ownLimit) / 4)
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
  message: 'The pending commands take too much memory: wait until some have ended, or raise maxStateBytes.',
} as const
