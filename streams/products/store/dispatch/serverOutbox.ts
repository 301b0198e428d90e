import { type Observable, type Subscription, timer } from 'rxjs'
import type { KeyRequest } from '../../../../src/idempotency/admit.js'
import { budgetOf, footprintOfValue } from '../../../../src/products/store/changes/footprint.js'
import type { OutboxBatch, OutboxContext, OutboxEffect, Response } from '../../../../src/products/store/dispatch/outbox.js'
import { stepWindow } from '../../../../src/products/store/dispatch/window.js'
import type { LoggedReduce } from '../../../../src/products/store/log/entry.js'
import type { Heap } from '../../../../src/products/store/log/heap.js'
import type { ReplicaState } from '../../../../src/products/store/log/replica.js'
import { supports } from '../../../../src/values/formats.js'
import { Outbox, type OutboxOptions, type PendingCommand } from './outbox.js'
import { BatchWindow } from './window.js'

/** The pending commands, with payloads as JSON, may always have this size, and also a quarter of `maxStateBytes`. */
export const minPendingLimit = 8 << 20

/** A large limit of size may only be the default, which says nothing about the heap. */
const maxAssumedRoom = 256 << 20

/**
 * More commands may be pending while they take less memory than the largest state of the heap. Their JSON does not tell
 * that, because small objects take many times its length. An unknown heap counts as the one that the limit needs.
 */
const roomIn = (heap: Heap | undefined, limit: number): number => heap?.maxStateBytes ?? Math.min(limit, maxAssumedRoom)

/** The memory of a pending command beside its payload. */
const commandBytes = 768

/** Each abort would predict the other commands again. With more of them, the aborts of one turn share that work. */
const fewCommands = 16

/**
 * An outbox that also counts bytes. Without that, `maxPending` commands of `maxCommandBytes` would take gigabytes.
 * It sends batches ahead if the round trip is long.
 */
export class ServerOutbox extends Outbox<ReplicaState> {
  /** The commands that the cluster has answered. */
  served = 0
  #bytes = 0
  #footprint = 0
  #announcing: Subscription | undefined
  readonly #window: BatchWindow
  /** It is read once for each batch, and not for each command. */
  #roundTripMs = 0

  constructor(
    options: OutboxOptions<ReplicaState>,
    /** The round trip of the network if it is long, and batches may be sent ahead now. Otherwise 0. */
    private readonly longRoundTripMs: () => number,
  ) {
    super(options, stepWindow)
    this.#window = new BatchWindow(options.scheduler, () => {
      if (longRoundTripMs() > 0) this.event$.next({ _tag: 'Paced', context: this.context() })
    })
  }

  /** True if it must not get another command now. `ownLimit` counts until the log has a limit of size. */
  isFull(ownLimit: number, heap: Heap | undefined, heldBytes: number): boolean {
    const limit = this.options.replica$.value.maxStateBytes ?? ownLimit
    return (
      this.size > 0 && this.#bytes + heldBytes >= Math.max(minPendingLimit, limit / 4) && this.#footprint + heldBytes >= roomIn(heap, limit)
    )
  }

  /** A batch takes several times its length in memory. With this limit, those of an import seldom need a split. */
  protected override context(): OutboxContext {
    const context = super.context()
    const replica = this.options.replica$.value
    const maxBatchBytes = Math.min(context.maxCommandBytes, budgetOf(replica) / 8)
    return Object.assign(context, { maxBatchBytes, takesKeys: supports(replica, 'keys') })
  }

  /**
   * `since` must not be later than the log time of the dispatch, however long the command has waited. It is not taken
   * then, because a replica that has just started knows no time yet. It is part of the batch's hash, so all attempts
   * must send this one entry.
   */
  protected override entryOf(batch: OutboxBatch<PendingCommand>): LoggedReduce {
    const entry = super.entryOf(batch)
    if (batch.id.oldest !== undefined) entry.oldest = batch.id.oldest
    const { replica$, scheduler } = this.options
    const keys: Record<number, KeyRequest> = {}
    for (const [at, { keyed }] of batch.commands.entries()) {
      if (keyed === undefined) continue
      const waitedMs = scheduler.now() - keyed.dispatchedAt
      keys[at] = { key: keyed.key, fingerprint: keyed.fingerprint, since: Math.floor(replica$.value.keys.at - waitedMs) }
      entry.keys = keys
    }
    return entry
  }

  protected override perform(effect: OutboxEffect<PendingCommand>): void {
    if (effect._tag === 'Keep') this.#count(effect.command, 1)
    if (effect._tag === 'End')
      for (const [command, outcome] of effect.outcomes) {
        this.#count(command, -1)
        if ('index' in outcome) this.served++
      }
    if (effect._tag === 'SendAhead') this.#window.sendAhead(effect.batch.id, this.options.execute(this.entryOf(effect.batch)))
    super.perform(effect)
    const { phase, batches, waiting } = this.state
    this.#window.keepOnly(batches)
    if (this.#roundTripMs > 0 && phase._tag === 'Sending' && waiting.size > 0) this.#window.pace(this.#roundTripMs)
  }

  protected override send(batch: OutboxBatch<PendingCommand>): Observable<Response> {
    this.#roundTripMs = this.longRoundTripMs()
    const response$ = this.#window.responseTo(batch.id)
    if (response$ !== undefined) return response$
    this.#window.noteSent()
    return super.send(batch)
  }

  protected override announceEnd(): void {
    if (this.size <= fewCommands || !this.changed$.observed) return super.announceEnd()
    if (this.#announcing?.closed !== false) this.#announcing = timer(0, this.options.scheduler).subscribe(() => this.changed$.next())
  }

  #count({ bytes, sent }: PendingCommand, sign: 1 | -1): void {
    this.#bytes += sign * (commandBytes + bytes)
    this.#footprint += sign * (commandBytes + footprintOfValue(sent.payload))
  }
}

export const tooManyBytes = {
  _tag: 'Overloaded',
  limit: 'maxPending',
  message: 'The pending commands take too much memory: wait until some have ended, or raise maxStateBytes and the heap.',
} as const
