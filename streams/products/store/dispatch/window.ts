import { AsyncSubject, type Observable, type SchedulerLike, Subscription } from 'rxjs'
import type { BatchId, Response } from '../../../../src/products/store/dispatch/outbox.js'

/** A command then waits for an eighth of a round trip on average. Each further batch costs processor time. */
const batchesPerRoundTrip = 4

interface SentAhead {
  readonly id: BatchId
  readonly response$: Observable<Response>
  readonly sending: Subscription
}

/**
 * The timer and the responses of the batches that an outbox sends ahead, while an earlier one is in flight. The outbox
 * takes the responses in order, so one that comes early waits here.
 *
 *   dispatch  a-bc-d--------
 *   sent      A---B---C-----     B has b and c
 *   answered  ---------A---B
 */
export class BatchWindow {
  #ahead: ReadonlyArray<SentAhead> = []
  #sentAt = -Infinity
  #pause = Subscription.EMPTY

  constructor(
    private readonly scheduler: SchedulerLike,
    /** Is called when it is time for a further batch. */
    private readonly onPaced: () => void,
  ) {}

  /** Begins the pause after the last batch, unless one has begun. */
  pace(roundTripMs: number): void {
    if (!this.#pause.closed) return
    const leftMs = this.#sentAt + roundTripMs / batchesPerRoundTrip - this.scheduler.now()
    this.#pause = this.scheduler.schedule(
      () => {
        this.#pause = Subscription.EMPTY
        this.onPaced()
      },
      Math.max(0, Math.ceil(leftMs)),
    )
  }

  /** A batch has left, so the next pause counts from now. */
  noteSent(): void {
    this.#sentAt = this.scheduler.now()
    this.#pause.unsubscribe()
  }

  sendAhead(id: BatchId, sent$: Observable<Response>): void {
    this.noteSent()
    const response$ = new AsyncSubject<Response>()
    this.#ahead = [...this.#ahead, { id, response$, sending: sent$.subscribe(response$) }]
  }

  /** Undefined unless that batch was sent ahead. */
  responseTo(id: BatchId): Observable<Response> | undefined {
    return this.#ahead.find((ahead) => ahead.id === id)?.response$
  }

  /** Stops sending the batches that have left the outbox. */
  keepOnly(batches: ReadonlyArray<{ readonly id: BatchId }>): void {
    if (batches.length === 0) this.#pause.unsubscribe()
    if (this.#ahead.length === 0) return
    const isKept = (ahead: SentAhead): boolean => batches.some(({ id }) => id === ahead.id)
    for (const ahead of this.#ahead) if (!isKept(ahead)) ahead.sending.unsubscribe()
    this.#ahead = this.#ahead.filter(isKept)
  }
}
