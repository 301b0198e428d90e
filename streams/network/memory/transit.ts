import type { SchedulerLike } from 'rxjs'
import type { Incarnation } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Run } from '../../../src/raft/state/runs.js'
import type { NetworkEvent } from '../network.js'
import { changedFaults } from './options.js'
import { areFaults, Fates, type Faults, noFaults } from './faults.js'
import { type MemoryLink, type MemoryDelivery, passes, type Port, type Ports, type GroupEndpoint } from './ports.js'
import type { StatsDraft } from './stats.js'

export interface TransitOptions {
  readonly scheduler: SchedulerLike
  readonly random: () => number
  readonly maxInFlight: number
}

/** Delivers messages from port to port, in turns of the scheduler. */
export class Transit {
  private readonly fates: Fates
  private faults: Faults = noFaults
  private isFaulty = false
  /** The deliveries of the next turn, and those of later milliseconds. Each list takes one action of the scheduler. */
  private turn: MemoryDelivery[] = []
  private readonly later = new Map<number, MemoryDelivery[]>()

  constructor(
    private readonly ports: Ports,
    private readonly stats: StatsDraft,
    private readonly options: TransitOptions,
  ) {
    this.fates = new Fates(options.random)
  }

  /** Changes the faults that are named. Those that are left out or `undefined` stay. */
  setFaults(changed: Partial<Faults>): void {
    this.faults = changedFaults(this.faults, changed)
    this.isFaulty = areFaults(this.faults)
  }

  send(from: GroupEndpoint, message: Message): void {
    const link = this.ports.linkFrom(from.port, message.to)
    this.stats.sent++
    if (!passes(link)) this.stats.cut++
    else if (this.isFaulty || link.slowMs !== null) this.sendThroughFaults(link, from, message)
    else this.enter(link, from, message, 0, false)
  }

  /** Loses the messages in flight and notifies every group of their sender. */
  reset(link: MemoryLink): void {
    link.resets++
    for (const group of link.from.endpoints.keys()) this.notifySender(link, group)
  }

  /** Delivers the held messages for `port`, in their order. */
  release(port: Port): void {
    const deliveries = port.held ?? []
    port.held = null
    for (const delivery of deliveries) this.deliver(delivery)
  }

  private sendThroughFaults(link: MemoryLink, from: GroupEndpoint, message: Message): void {
    let copies = 0
    for (const { delayMs, isOvertaken, isSlowed } of this.fates.copies(this.faults, link.slowMs)) {
      if (isSlowed) this.stats.slowed++
      if (this.enter(link, from, message, delayMs, isOvertaken)) {
        this.stats.duplicated += copies
        this.stats.reordered += Number(isOvertaken)
      }
      copies++
    }
    if (copies === 0) this.stats.lost++
  }

  private enter(link: MemoryLink, from: GroupEndpoint, message: Message, delayMs: number, isOvertaken: boolean): boolean {
    const { group, incarnation } = from
    if (link.inFlight >= this.options.maxInFlight) {
      this.stats.overflowed++
      this.notifySender(link, group)
      return false
    }
    link.inFlight++
    const { resets } = link
    const run = from.run === null ? null : from.run()
    if (delayMs === 0 && link.delayed === 0) this.nextTurn({ link, group, message, incarnation, run, delayed: false, resets })
    else {
      const now = this.options.scheduler.now()
      const dueMs = Math.max(now + delayMs, link.lastDueMs)
      if (!isOvertaken) link.lastDueMs = dueMs
      link.delayed++
      this.at(dueMs, now, { link, group, message, incarnation, run, delayed: true, resets })
    }
    return true
  }

  private nextTurn(delivery: MemoryDelivery): void {
    this.turn.push(delivery)
    if (this.turn.length === 1) this.options.scheduler.schedule(this.deliverTurn)
  }

  private readonly deliverTurn = (): void => {
    const deliveries = this.turn
    this.turn = [] // Messages that are sent meanwhile belong to the next turn.
    for (const delivery of deliveries) this.deliver(delivery)
  }

  private at(dueMs: number, now: number, delivery: MemoryDelivery): void {
    const deliveries = this.later.get(dueMs)
    if (deliveries !== undefined) return void deliveries.push(delivery)
    this.later.set(dueMs, [delivery])
    this.options.scheduler.schedule(this.deliverOf, dueMs - now, dueMs)
  }

  private readonly deliverOf = (dueMs?: number): void => {
    const deliveries = this.later.get(dueMs!)!
    this.later.delete(dueMs!)
    for (const delivery of deliveries) this.deliver(delivery)
  }

  private deliver(delivery: MemoryDelivery): void {
    const { link, group, message } = delivery
    const receiver = message === null ? link.from : link.to
    if (receiver.held !== null) {
      receiver.held.push(delivery)
      this.stats.held++
    } else if (message === null) {
      if (delivery.ended !== true) link.notified.delete(group)
      link.from.endpoints.get(group)?.events?.next({ _tag: delivery.ended === true ? 'Ended' : 'Unreachable', peer: link.to.id })
    } else this.deliverMessage(delivery, message)
  }

  private deliverMessage({ link, group, incarnation, run, delayed, resets }: MemoryDelivery, message: Message): void {
    const { stats } = this
    const events = link.to.endpoints.get(group)?.events ?? null
    link.inFlight--
    if (delayed) link.delayed--
    if (resets !== link.resets) stats.reset++
    else if (!passes(link)) stats.cut++
    else if (events === null) {
      stats.absent++
      this.notifySender(link, group)
    } else {
      stats.delivered++
      events.next(received(message, incarnation, run))
    }
  }

  /**
   * Notifies a group of the sender that the process of the receiver has ended: after the last messages of that process,
   * and later if the link is slow.
   */
  notifyEnded(link: MemoryLink, group: number): void {
    const delivery: MemoryDelivery = { link, group, message: null, ended: true, incarnation: null, run: null, delayed: false, resets: 0 }
    const now = this.options.scheduler.now()
    const { slowMs, lastDueMs } = this.ports.linkFrom(link.to, link.from.id)
    const dueMs = Math.max(now + (slowMs?.max ?? 0), lastDueMs)
    if (dueMs <= now) this.nextTurn(delivery)
    else this.at(dueMs, now, delivery)
  }

  private notifySender(link: MemoryLink, group: number): void {
    if (link.notified.has(group)) return
    link.notified.add(group)
    this.nextTurn({ link, group, message: null, incarnation: null, run: null, delayed: false, resets: 0 })
  }
}

const received = (message: Message, incarnation: Incarnation | null, run: Run | null): NetworkEvent => {
  if (incarnation === null) return { _tag: 'Received', message }
  return run === null ? { _tag: 'Received', message, incarnation } : { _tag: 'Received', message, incarnation, run }
}
