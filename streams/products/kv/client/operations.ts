import { either } from 'fp-ts'
import { interval, type Observable, of, Subscription, timer } from 'rxjs'
import type { KvCommand } from '../../../../src/products/kv/command.js'
import type { HistoryId } from '../../../../src/products/kv/ids.js'
import { type Part, rootGroup } from '../../../../src/products/kv/part.js'
import { abortedBefore, type Signal } from '../../../base/abort.js'
import type { KnownParts } from '../router/groups.js'
import type { Delivery } from '../transport.js'
import { attempt } from './attempt.js'
import { Operation } from './operation.js'
import type { ClientOptions, ClientTuning } from './options.js'
import { closed, historyEnded, indeterminate, type Outcome, overloaded, refused } from './outcome.js'
import { Queue } from './queue.js'
import { ServerChoice } from './serverChoice.js'
import { Session } from '../../service/session.js'
import { judge, type DeliveryVerdict } from './verdict.js'
import { isolated } from '../../../base/rx/isolated.js'

/** One timer checks all operations at this interval, so a deadline may be late by as much. */
const sweepMs = 50

/** The place of one group among all that a client knows. */
export interface Among {
  readonly group: number
  readonly parts: KnownParts
  readonly at: (group: number) => Operations
  /** Asks the machines for parts that are not known yet. */
  readonly locate: () => void
}

/**
 * The operations of a client. Those of one turn go to the leader as a batch. If a server did not take them, or if their
 * answer was lost, they are tried again elsewhere, until they are answered or their time is up.
 *
 *   execute   abc--------------
 *   n1        (abc)-x             lost: it may have been done
 *   n2        -------(abc)---     the same serials: done once
 *   outcomes  -----------(abc)
 */
export class Operations {
  /** The history of the first session. Sessions and revisions that this client knows mean nothing in another one. */
  history: HistoryId | null = null
  /** Retries of all operations so far. */
  retries = 0
  private readonly choice: ServerChoice
  private readonly queue: Queue
  private readonly subscription = new Subscription()
  /** Operations without an outcome. */
  private open = new Set<Operation>()
  /** The barriers that were sent, and have no outcome. */
  private barriers = 0
  private session: Session | null = null
  private registration: Operation | null = null
  private hasHistoryEnded = false
  private inFlight = 0
  private batches = 0
  private isPaused = false
  private lastFailure: string | null = null
  private turn: Subscription | undefined
  private sweeping: Subscription | undefined

  constructor(
    private readonly options: ClientOptions & ClientTuning,
    private readonly among: Among,
  ) {
    this.choice = new ServerChoice(options.endpoints, options)
    this.queue = new Queue(options)
  }

  /** The server that is taken for the leader. */
  get target$(): Observable<string> {
    return this.choice.target$
  }

  /** Executes a command, at once and only once. Replays the outcome. Later writes wait for a read that `isBarrier`. */
  execute(command: KvCommand, timeoutMs: number, signal?: Signal, isBarrier = false): Observable<Outcome> {
    const { maxQueued } = this.options
    if (this.subscription.closed) return of(closed)
    if (this.hasHistoryEnded) return of(historyEnded)
    if (this.queue.length >= maxQueued) return of(overloaded(maxQueued))
    const operation = new Operation(command, timeoutMs, this.options, signal)
    operation.isBarrier = isBarrier
    this.adopt(operation)
    return operation.outcome$.pipe(isolated())
  }

  close(): void {
    this.subscription.unsubscribe()
    this.turn?.unsubscribe()
    this.sweeping?.unsubscribe()
    for (const operation of this.open) this.end(operation, operation.outcomeAt('close', null))
  }

  private watchOver(operation: Operation): void {
    this.open.add(operation)
    this.sweeping ??= interval(sweepMs, this.options.scheduler).subscribe(() => this.sweep())
  }

  /** The keys are in another group. The router gets the refusal of a range, and so does a client of one group only. */
  private handOver(operation: Operation, part: Part): void {
    const { command } = operation
    const refusal = { ...part, _tag: 'WrongShard' } as const
    const next = this.among.parts.next(this.among.group, command, refusal)
    if (next === null || command._tag === 'Range') return this.end(operation, refused(refusal))
    if (!this.open.delete(operation)) return
    if (operation.attempts > 0) this.inFlight--
    operation.beginAnew()
    this.among.at(next).adopt(operation)
  }

  /** True if another group is known to have its keys. A write that may be applied stays: only this group knows. */
  private isElsewhere({ command, reads, mayBeApplied }: Operation): boolean {
    const group = this.among.parts.groupOf(command)
    return (reads || !mayBeApplied) && group !== rootGroup && group !== this.among.group
  }

  /** No server leads here. Hands over what other groups can do meanwhile. */
  private handOverWaiting(): void {
    const { parts, locate } = this.among
    locate()
    if (parts.all.length === 0) return
    for (const operation of this.queue.remove((one) => this.isElsewhere(one))) this.handOver(operation, parts.partOf(operation.command))
  }

  /** Takes a new operation, or one that came to another group first. */
  private adopt(operation: Operation): void {
    this.watchOver(operation)
    this.queue.push(operation)
    this.schedule()
    if (operation.signal === undefined) return
    abortedBefore(operation.outcome$, operation.signal).subscribe(() => this.end(operation, operation.outcomeAt('abort', null)))
  }

  private end(operation: Operation, outcome: Outcome): void {
    if (!this.open.delete(operation)) return
    if (operation.attempts > 0) this.inFlight--
    if (operation.attempts > 0 && operation.isBarrier) this.barriers--
    if (operation === this.registration) this.registration = null
    operation.end(outcome)
    this.schedule()
  }

  private sweep(): void {
    // A set that lives long keeps operations from being collected (docs/inside/speed.md).
    this.open = new Set(this.open)
    const now = this.options.scheduler.now()
    for (const operation of this.open) {
      if (operation.deadline <= now) this.end(operation, operation.outcomeAt('deadline', this.lastFailure))
    }
    if (this.open.size > 0 && this.choice.isSearching) this.handOverWaiting()
    if (this.open.size > 0) return
    this.sweeping?.unsubscribe()
    this.sweeping = undefined
  }

  private schedule(): void {
    if (!this.subscription.closed && !this.isPaused) this.turn ??= this.options.scheduler.schedule(() => this.sendAll())
  }

  private pause(forMs: number): void {
    if (forMs === 0 || this.isPaused) return
    this.isPaused = true
    this.subscription.add(
      timer(forMs, this.options.scheduler).subscribe(() => {
        this.isPaused = false
        this.schedule()
      }),
    )
  }

  private sendAll(): void {
    this.turn = undefined
    while (!this.isPaused && this.batches < this.options.maxBatchesInFlight) {
      const batch = this.queue.take((operation) => this.admit(operation))
      const { registration } = this
      if (registration !== null && !registration.isAway) this.send([registration])
      else if (batch.length === 0) return
      if (batch.length > 0) this.send(batch)
    }
  }

  /** Counts an attempt at an operation, if it may be sent now. */
  private admit(operation: Operation): boolean {
    const isFirst = operation.attempts === 0
    if ((isFirst && this.inFlight >= this.options.maxInFlight) || !this.hasSlot(operation)) return false
    if (isFirst && !operation.reads && this.barriers > 0) return false
    if (isFirst && operation.isBarrier) this.barriers++
    operation.attempts++
    if (isFirst) this.inFlight++
    else this.retries++
    return true
  }

  /** True if it needs no session, or has a slot in one. */
  private hasSlot(operation: Operation): boolean {
    if (!this.options.session || operation.reads || operation.ticket !== null) return true
    if (this.session === null) this.registration ??= this.register()
    else operation.ticket = this.session.take()
    return operation.ticket !== null
  }

  private register(): Operation {
    const operation = new Operation({ _tag: 'Register' }, this.options.timeoutMs, this.options)
    this.watchOver(operation)
    this.inFlight++
    operation.attempts++
    operation.outcome$.subscribe((outcome) => {
      if (outcome._tag === 'Denied') this.endWithoutSession(outcome)
      if (outcome._tag !== 'Done' || outcome.answer._tag !== 'Registered') return
      this.session = new Session(outcome.answer.session)
      this.history ??= outcome.answer.history
    })
    return operation
  }

  private send(operations: ReadonlyArray<Operation>): void {
    const to = this.choice.target
    const batch: Operation[] = []
    const requests: Uint8Array[] = []
    for (const operation of operations) {
      const request = operation.encode(this.history)
      if (either.isLeft(request)) this.end(operation, request.left)
      else {
        operation.isAway = true
        batch.push(operation)
        requests.push(request.right)
      }
    }
    if (batch.length === 0) return
    this.batches++
    this.subscription.add(attempt(this.options, this.choice, requests, batch).subscribe((delivery) => this.onDelivery(to, batch, delivery)))
  }

  private onDelivery(to: string, batch: ReadonlyArray<Operation>, delivery: Delivery): void {
    this.batches--
    for (const operation of batch) operation.isAway = false
    const { verdicts, condition } = judge(batch.length, delivery)
    batch.forEach((operation, i) => this.conclude(operation, verdicts[i]!))
    if (verdicts.some(({ _tag }) => _tag === 'HistoryEnded')) this.leaveHistory()
    if ('why' in condition) this.lastFailure = condition.why
    if (condition._tag === 'TakesLess') this.queue.halve(batch.length)
    else this.pause(this.choice.report(to, condition))
    this.schedule()
  }

  private conclude(operation: Operation, verdict: DeliveryVerdict): void {
    switch (verdict._tag) {
      case 'Ended':
        return this.end(operation, verdict.outcome)
      case 'Again':
        return this.retry(operation)
      case 'InDoubt':
        operation.mayBeApplied = true
        return operation.isRepeatable() ? this.retry(operation) : this.end(operation, indeterminate(verdict.why))
      case 'Elsewhere':
        return this.handOver(operation, verdict.part)
      case 'SessionEnded':
        if (operation.ticket?.session === this.session) this.session = null
        if (operation.mayBeApplied) return this.end(operation, indeterminate('the session under which it may have been applied has ended'))
        operation.ticket = null
        return this.retry(operation)
      case 'HistoryEnded':
        return // leaveHistory ends it, with all others
    }
  }

  /** Ends all operations that wait for a session: this client gets none. */
  private endWithoutSession(outcome: Outcome): void {
    for (const operation of this.open) if (!operation.reads && operation.attempts === 0) this.end(operation, outcome)
  }

  /** Ends all operations that are not in flight: no server of this cluster executes them. */
  private leaveHistory(): void {
    this.hasHistoryEnded = true
    for (const operation of this.open) {
      if (operation.isAway) continue
      const mayBeApplied = operation.mayBeApplied && !operation.reads
      this.end(operation, mayBeApplied ? indeterminate('the cluster has another history now') : historyEnded)
    }
  }

  private retry(operation: Operation): void {
    if (operation.hasEnded || operation === this.registration) return
    if (this.isElsewhere(operation)) this.handOver(operation, this.among.parts.partOf(operation.command))
    else this.queue.pushAgain(operation)
  }
}
