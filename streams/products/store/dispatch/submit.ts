import {
  concatMap,
  merge,
  NEVER,
  Observable,
  repeat,
  type SchedulerLike,
  skip,
  type Subscriber,
  type Subscription,
  take,
  timer,
} from 'rxjs'
import { doubled } from '../../../../src/doubled.js'
import { utf8Length } from '../../../../src/platform.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import { type BatchKey, encodeRequest, hashOfBatch, isSameBatch } from '../../../../src/products/store/log/entry.js'
import type { BatchResult, StoreResult } from '../../../../src/products/store/log/replica.js'
import type { Execute, ExecutionResult, OnAttempt, SentBatch } from './executor.js'

/** The leader that takes batches now. */
export interface Route {
  readonly leader: NodeId
  readonly term: number
}

export interface SubmitOptions {
  /** Null while no leader is known, and during a migration. Replays the last. */
  readonly route$: Observable<Route | null>
  /** Emits when a snapshot has taken the place of entries that this replica never saw. */
  readonly restored$: Observable<unknown>
  /** The results of the entries that this replica applies. */
  readonly result$: Observable<StoreResult>
  readonly send: (leader: NodeId, text: string, preconditions?: SentBatch['preconditions']) => void
  /** The field `unfilled` of a batch for that leader. Default: none. */
  readonly unfilledIn?: (batch: SentBatch, leader: NodeId) => ReadonlyArray<string> | undefined
  /** The further time that this many bytes may need on their way to that leader. Default: none. */
  readonly uploadMs?: (leader: NodeId, bytes: number) => number
  /**
   * Sends the leader a question, which waits on the links behind all earlier messages. Emits once if it is answered,
   * and then completes. Default: it is never answered.
   */
  readonly roundTrip$?: Observable<unknown>
  /** Emits the servers to which messages may have been lost. */
  readonly unreachable$?: Observable<NodeId>
  /** The wait before a batch is sent to the same leader again. It doubles up to three times. */
  readonly resendMs: number
  readonly scheduler: SchedulerLike
}

/**
 * Sends a batch to the leader until the log has an entry for it, and emits its result. It is sent again to each new
 * leader, after a snapshot, and after a timeout. Its session drops the duplicates.
 *
 *   leader   --1-------2----
 *   batch    a--------------
 *   sent     --a---a---a----
 *   log      -------------A-
 */
export const createSubmitter = (options: SubmitOptions): Execute<SentBatch> => {
  const { route$, restored$, result$ } = options
  /** The batches without a result, by their sessions. Three subscriptions serve them all. */
  const waiting = new Map<number, ReadonlyArray<Submission>>()
  const all = (): ReadonlyArray<Submission> => [...waiting.values()].flat()
  const unanswered = { bytes: 0 }
  let route: Route | null = null

  route$.subscribe((next) => {
    route = next
    for (const submission of all()) submission.send(route)
  })
  restored$.subscribe(() => {
    for (const submission of all()) submission.sendAfterSnapshot(route)
  })
  options.unreachable$?.subscribe((peer) => {
    if (peer === route?.leader) for (const submission of all()) submission.endUpload()
  })
  result$.subscribe((answered) => {
    if (answered._tag !== 'Answered') return
    const { batch, result } = answered
    for (const submission of waiting.get(batch.session) ?? []) if (isSameBatch(submission.batch, batch)) submission.answer(result)
  })

  return (sent, onAttempt) =>
    new Observable((subscriber) => {
      const { session } = sent
      const submission = new Submission({ ...sent, hash: hashOfBatch(sent) }, subscriber, onAttempt, options, unanswered)
      waiting.set(session, [...(waiting.get(session) ?? []), submission])
      subscriber.add(() => {
        const others = waiting.get(session)!.filter((other) => other !== submission)
        if (others.length > 0) waiting.set(session, others)
        else waiting.delete(session)
      })
      submission.send(route)
    })
}

/**
 * A batch can be lost without a report, and the whole time of a thin link would then hold up all commands. The first
 * round trip ends when the batch has left the link. The second, after a pause, ends when the leader's messages
 * of that pause have arrived. A leader whose disk is slower than that gets the batch again, and drops the copy.
 */
const whenLinksAreClear = ({ roundTrip$ = NEVER, resendMs, scheduler }: SubmitOptions): Observable<unknown> =>
  timer(resendMs, scheduler).pipe(
    concatMap(() => roundTrip$),
    repeat(),
    skip(1),
  )

/** One batch on its way into the log. */
class Submission {
  /** The term of the first leader that was sent the batch. */
  #firstTerm: number | null = null
  #mayBeApplied = false
  #timer: Subscription | undefined
  #bytes = 0
  /** Starts the wait for a result. Null unless the batch may still be on the link. */
  #afterUpload: (() => void) | null = null

  constructor(
    readonly batch: SentBatch & BatchKey,
    private readonly subscriber: Subscriber<ExecutionResult>,
    private readonly onAttempt: OnAttempt | undefined,
    private readonly options: SubmitOptions,
    /** The size of all batches without a result. They share one link. */
    private readonly unanswered: { bytes: number },
  ) {
    subscriber.add(() => (unanswered.bytes -= this.#bytes))
  }

  send(route: Route | null, tries = 0): void {
    const { batch, subscriber, onAttempt } = this
    const { send, unfilledIn, resendMs, uploadMs, scheduler } = this.options
    this.#timer?.unsubscribe()
    this.#afterUpload = null
    if (subscriber.closed) return
    if (route === null || route.term !== (batch.term ?? route.term)) return this.#firstTerm === null ? onAttempt?.(false) : undefined
    this.#firstTerm ??= route.term
    const unfilled = unfilledIn?.(batch, route.leader)
    const request = unfilled === undefined ? batch : { ...batch, unfilled }
    const text = encodeRequest(route.term === this.#firstTerm ? request : { ...request, isRetry: true })
    const bytes = utf8Length(text)
    this.unanswered.bytes += bytes - this.#bytes
    this.#bytes = bytes
    const onLinkMs = uploadMs?.(route.leader, this.unanswered.bytes) ?? 0
    this.#afterUpload = () =>
      this.#wait(timer(doubled(tries + 1, { min: resendMs, max: 8 * resendMs }), scheduler), () => this.send(route, tries + 1))
    // The usual wait covers a short upload.
    if (2 * onLinkMs > resendMs) this.#wait(merge(timer(onLinkMs, scheduler), whenLinksAreClear(this.options)), () => this.endUpload())
    else this.endUpload()
    onAttempt?.(true)
    send(route.leader, text, batch.preconditions)
  }

  /** The batch has had its time on the link, or has left the link, or the link has broken. */
  endUpload(): void {
    this.#afterUpload?.()
    this.#afterUpload = null
  }

  #wait(until$: Observable<unknown>, then: () => void): void {
    this.#timer?.unsubscribe()
    this.#timer = until$.pipe(take(1)).subscribe(then)
    this.subscriber.add(this.#timer)
  }

  /** This replica sees every entry of the batch, and the first one answers. Only a snapshot can hide one. */
  sendAfterSnapshot(route: Route | null): void {
    this.#mayBeApplied ||= this.#firstTerm !== null
    this.send(route)
  }

  answer(result: BatchResult): void {
    this.subscriber.next({ result, mayBeApplied: this.#mayBeApplied && result._tag !== 'Refused' })
    this.subscriber.complete()
  }
}
