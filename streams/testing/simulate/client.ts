import type { Observable, Subscription } from 'rxjs'
import type { ProposalProgress } from '../../sinks/proposal.js'
import type { ReadEnding } from '../../sinks/reading.js'
import { seeded } from '../random.js'
import type { SimulationContext } from './context.js'
import { oneOf, whole } from './random.js'
import type { Offers } from './offers.js'
import type { SimulatedMachine } from './software.js'
import type { Workload } from './workload.js'

/** How long a client waits for an answer before it asks another server. */
const answerTimeoutMs = 1_000
/** How long it waits between two attempts. */
const pauseMs = { min: 5, max: 60 }
/** How often a client gives up an operation with an unknown outcome. It then counts as another client. */
const givesUp = 0.02
/** The part of the commands without effect that any server reads from its state. The others go through the log. */
const readShare = 0.75
/** How often a client checks whether clients may begin new operations. */
const lookEveryMs = 50

/** Each of these promises that nothing was appended. The end of the run compares the log with this promise. */
const refusals: ReadonlySet<ProposalProgress['_tag']> = new Set(['NotLeader', 'Overloaded', 'Transferring', 'Stopped'])

/** The parts that the clients of one simulation share. */
export interface ClientGroup {
  readonly workload: Workload<unknown, unknown>
  readonly servers: ReadonlyArray<SimulatedMachine>
  readonly offers: Offers
  /** True if clients may begin new operations. */
  readonly areCalling: boolean
  /** The number for a new client. */
  nextId(): number
  /** True if the answer that has just come is lost. */
  losesAnswer(): boolean
}

interface InFlight {
  readonly command: unknown
  readonly serial: number
  readonly call: number
  /** True if it is read, and not proposed. */
  readonly isRead: boolean
  attempt: number
}

/**
 * A client: one operation after another, at its own pace. It follows hints to the leader, asks other servers when it
 * gets no answer, and proposes the same command again, with the same serial, until it knows the outcome (§8).
 * Without sessions it leaves the outcome unknown.
 */
export class Client {
  private readonly random: () => number
  private serial = 0
  private target: SimulatedMachine
  private operation: InFlight | null = null
  private timeout: Subscription | undefined
  private nextCallAt = 0

  constructor(
    private id: number,
    seed: number,
    private readonly everyMs: number,
    private readonly context: SimulationContext,
    private readonly group: ClientGroup,
  ) {
    this.random = seeded(seed)
    this.target = oneOf(this.random, group.servers)
    this.nextCallAt = Math.floor(this.random() * everyMs)
    this.in(this.nextCallAt, () => this.call())
  }

  get isIdle(): boolean {
    return this.operation === null
  }

  private in(ms: number, work: () => void): Subscription {
    return this.context.scheduler.schedule(work, Math.max(1, ms))
  }

  private call(): void {
    const { context, random, group } = this
    if (!group.areCalling) {
      this.in(lookEveryMs, () => this.call())
      return
    }
    const serial = ++this.serial
    const now = context.scheduler.now()
    const command = group.workload.command(random, this.id, serial)
    const isRead = group.workload.reads?.(command) === true && random() < readShare
    if (isRead) this.target = oneOf(random, group.servers)
    this.operation = { command, serial, call: now, isRead, attempt: 0 }
    this.nextCallAt = now + whole(random, { min: this.everyMs >> 1, max: this.everyMs + (this.everyMs >> 1) })
    this.attempt(this.operation)
  }

  private attempt(operation: InFlight): void {
    if (this.operation !== operation) return
    const attempt = ++operation.attempt
    const { offers } = this.group
    const { running } = this.target
    if (running === null) return this.askAnother(operation)
    const { raft, read, propose } = running
    this.timeout = this.in(answerTimeoutMs, () => {
      if (this.operation === operation && operation.attempt === attempt) this.unknown(operation)
    })
    if (operation.isRead && read !== undefined) {
      raft
        .read$(() => read(operation.command), { consistency: operation.serial % 2 === 0 ? 'linearizable' : 'lease' })
        .progress$.subscribe((event) => this.context.observer.attempt(() => this.heardOfRead(operation, attempt, event)))
      return
    }
    offers.offered(operation.command)
    const proposal$: Observable<ProposalProgress> =
      propose?.(operation.command, { client: this.id, serial: operation.serial }) ?? raft.propose(operation.command).progress$
    proposal$.subscribe({
      next: (event) => this.context.observer.attempt(() => this.heard(operation, attempt, event)),
      complete: () => offers.ended(),
    })
  }

  private heard(operation: InFlight, attempt: number, event: ProposalProgress): void {
    if (refusals.has(event._tag)) this.group.offers.refused(operation.command)
    if (this.operation !== operation) return
    if (event._tag === 'Applied') {
      if (this.group.losesAnswer()) return
      return this.answered(operation, event)
    }
    if (attempt !== operation.attempt) return
    switch (event._tag) {
      case 'NotLeader': {
        const leader = this.group.servers.find(({ id }) => id === event.leader)
        this.timeout?.unsubscribe()
        if (leader === undefined) return this.askAnother(operation)
        this.target = leader
        this.in(whole(this.random, pauseMs), () => this.attempt(operation))
        return
      }
      case 'Overloaded':
      case 'Transferring':
      case 'Stopped':
        this.timeout?.unsubscribe()
        return this.askAnother(operation)
      case 'Indeterminate':
        return this.unknown(operation)
      case 'Appended':
      case 'Committed':
    }
  }

  private heardOfRead(operation: InFlight, attempt: number, event: ReadEnding<unknown>): void {
    if (this.operation !== operation) return
    if (event._tag === 'Read') {
      if (this.group.losesAnswer()) return
      this.timeout?.unsubscribe()
      this.operation = null
      this.context.observer.answeredRead({ client: this.id, ...operation }, event)
      return this.callLater()
    }
    if (attempt !== operation.attempt) return
    this.timeout?.unsubscribe()
    this.askAnother(operation)
  }

  private answered(operation: InFlight, answer: Extract<ProposalProgress, { readonly _tag: 'Applied' }>): void {
    this.timeout?.unsubscribe()
    this.operation = null
    this.context.observer.acknowledged({ client: this.id, ...operation }, answer)
    this.callLater()
  }

  /** The outcome is unknown: the client asks again, or goes on as another client. */
  private unknown(operation: InFlight): void {
    const { observer } = this.context
    this.timeout?.unsubscribe()
    operation.attempt++
    if (this.group.workload.retries && this.random() >= givesUp) return this.askAnother(operation)
    observer.givenUp({ client: this.id, ...operation })
    this.operation = null
    this.id = this.group.nextId()
    this.serial = 0
    this.callLater()
  }

  private callLater(): void {
    this.in(this.nextCallAt - this.context.scheduler.now(), () => this.call())
  }

  private askAnother(operation: InFlight): void {
    this.target = oneOf(this.random, this.group.servers)
    this.in(whole(this.random, pauseMs), () => this.attempt(operation))
  }
}
