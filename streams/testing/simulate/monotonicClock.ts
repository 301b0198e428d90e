import { HeapScheduler } from '../../base/time/heapScheduler.js'
import type { Alarm } from './alarm.js'
import type { Gate } from './gate.js'

/**
 * The monotonic clock of one machine. It begins at a random time and may run fast or slow. So the times of two servers
 * cannot be compared. A deadline is a time of this clock, as in a kernel: it stays the same when the rate changes. So
 * actions know nothing about rates. Work that depends on no clock, such as a write of a disk, is timed by the gate.
 */
export class MonotonicClock extends HeapScheduler {
  private rate = 1
  /** It showed `shownMs` when `gate` showed `sinceMs`, and has run at `rate` since. */
  private shownMs = 0
  private sinceMs = 0
  private suspendedMs = 0
  private ranBeforeMs = 0
  private armedFor = Number.POSITIVE_INFINITY
  private readonly timer: Alarm
  private readonly turn: Alarm
  /** True if it rings at another time than with rate 1. */
  private moves = false
  /** The number of actions that ran at another time than with rate 1. */
  moved = 0

  constructor(private readonly gate: Gate) {
    super()
    this.timer = gate.alarm(() => {
      this.armedFor = Number.POSITIVE_INFINITY
      if (this.moves && this.nextDue() <= this.now()) this.moved++
      this.runOne()
    })
    this.turn = gate.alarm(() => this.runOne())
  }

  now(): number {
    const passedMs = this.gate.now() - this.sinceMs
    return this.shownMs + (this.rate === 1 ? passedMs : Math.floor(passedMs * this.rate))
  }

  /** A process begins, and its clock shows this time. */
  restart(shownMs: number): void {
    this.goOnFrom(shownMs, this.rate)
  }

  /** How long it has run, in its own time. A new process changes nothing, and a suspended machine counts. */
  get ranMs(): number {
    return this.ranBeforeMs + this.now() - this.shownMs
  }

  /** The wall clock of the machine. It goes on while the machine is suspended. */
  wallNow(): number {
    return this.now() + this.suspendedMs
  }

  /** The machine was suspended when its clock showed this time. It goes on now. */
  wasSuspendedAt(shownMs: number): void {
    this.suspendedMs += this.now() - shownMs
    this.goOnFrom(shownMs, this.rate)
  }

  /** Changes the rate from now on. The present time stays. */
  setRate(rate: number): void {
    this.goOnFrom(this.now(), rate)
  }

  /** Sets the timer again, because it was set with the old rate. */
  private goOnFrom(shownMs: number, rate: number): void {
    this.ranBeforeMs = this.ranMs
    this.shownMs = shownMs
    this.sinceMs = this.gate.now()
    this.rate = rate
    this.rest()
    this.goOn()
  }

  protected present(): number {
    return this.now()
  }

  protected wake(due: number): void {
    if (this.hasTurn()) this.takeTurn()
    else this.armFor(due)
  }

  protected rest(): void {
    this.timer.clear()
    this.armedFor = Number.POSITIVE_INFINITY
  }

  private armFor(due: number): void {
    if (due >= this.armedFor) return
    this.armedFor = due
    const rightMs = due - this.now()
    const simulatedMs =
      this.rate === 1 ? rightMs : Math.max(1, this.sinceMs + Math.ceil((due - this.shownMs) / this.rate) - this.gate.now())
    this.moves = simulatedMs !== rightMs
    this.timer.set(simulatedMs)
  }

  private takeTurn(): void {
    if (!this.turn.isSet) this.turn.set(0)
  }

  /** Runs one action, so that other processes get turns in between. */
  private runOne(): void {
    this.runNext(this.now())
    this.goOn()
  }

  private goOn(): void {
    if (this.hasTurn() || this.nextDue() <= this.now()) this.takeTurn()
    else if (this.nextDue() < Number.POSITIVE_INFINITY) this.armFor(this.nextDue())
  }
}
