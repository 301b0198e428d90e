import { type SchedulerAction, type SchedulerLike, Subscription } from 'rxjs'

type Work<T> = (this: SchedulerAction<T>, state?: T) => void

/**
 * A `SchedulerLike` on a binary heap, in the order of (due time, order of scheduling). A subclass moves the time: with
 * a host's clock (clock.ts), or by hand in a test (`VirtualScheduler`).
 *
 * RxJS's own `VirtualTimeScheduler` sorts all actions at every call, and nests each repetition of an action in the one
 * before it. That is enough for marbles, but too slow for hours of a simulated cluster.
 */
export abstract class HeapScheduler implements SchedulerLike {
  private readonly heap: Queued[] = []
  /** Actions without delay, in order. They need no heap. A cancelled action leaves a gap. */
  private turns: (Queued | undefined)[] = []
  private head = 0
  /** The number of actions that were removed before the first one in `turns`. */
  private gone = 0
  private order = 0

  /** Whole milliseconds since some fixed moment; never decreases. */
  abstract now(): number
  /** The time from which a delay counts. It moves on while `now` stands still. */
  protected abstract present(): number
  /** Called when an action is due at `due`, earlier than all others. */
  protected abstract wake(due: number): void
  /** Called when no delayed action is left. */
  protected abstract rest(): void

  /** Does `work` after `delay` milliseconds of this scheduler. */
  schedule<T>(work: Work<T>, delay = 0, state?: T): Subscription {
    const action = new HeapAction<T>(this, work)
    return action.schedule(state, delay)
  }

  /** @internal */
  enqueue(action: Queued, delay: number): void {
    action.due = delay > 0 ? this.present() + Math.ceil(delay) : this.now()
    action.order = this.order++
    if (delay <= 0) {
      action.position = -1 - (this.gone + this.turns.length)
      this.turns.push(action)
      if (this.turns.length - this.head === 1) this.wake(action.due)
    } else {
      action.position = this.heap.length
      this.heap.push(action)
      this.up(action)
      if (action.position === 0) this.wake(action.due)
    }
  }

  /** @internal */
  remove(action: Queued): void {
    const { position } = action
    if (position < 0) {
      this.turns[-1 - position - this.gone] = undefined
      return
    }
    const last = this.heap.pop()!
    if (last !== action) {
      this.heap[position] = last
      last.position = position
      this.up(last)
      this.down(last)
    } else if (this.heap.length === 0) this.rest()
  }

  /** True if an action without delay waits. It runs as soon as anything runs. */
  protected hasTurn(): boolean {
    while (this.head < this.turns.length && this.turns[this.head] === undefined) this.head++
    if (this.head === this.turns.length || this.head >= keptTurns) this.letGo()
    return this.head < this.turns.length
  }

  /** The time at which the next delayed action is due; Infinity if there is none. */
  protected nextDue(): number {
    return this.heap[0]?.due ?? Infinity
  }

  /** Runs the next action if one is due at `now`; false if there is none. */
  protected runNext(now: number): boolean {
    const turn = this.hasTurn() ? this.turns[this.head] : undefined
    const timed = this.heap[0]
    if (timed !== undefined && timed.due <= now && (turn === undefined || sooner(timed, turn))) {
      this.remove(timed)
      timed.run()
    } else {
      if (turn === undefined) return false
      this.turns[this.head++] = undefined
      turn.run()
    }
    return true
  }

  private letGo(): void {
    if (this.head === 0) return
    this.gone += this.head
    this.turns = this.turns.slice(this.head)
    this.head = 0
  }

  private up(action: Queued): void {
    const { heap } = this
    let position = action.position
    while (position > 0) {
      const above = (position - 1) >> 1
      if (!sooner(action, heap[above]!)) break
      heap[position] = heap[above]!
      heap[position]!.position = position
      position = above
    }
    heap[position] = action
    action.position = position
  }

  private down(action: Queued): void {
    const { heap } = this
    let position = action.position
    for (;;) {
      let below = position * 2 + 1
      if (below >= heap.length) break
      if (below + 1 < heap.length && sooner(heap[below + 1]!, heap[below]!)) below++
      if (!sooner(heap[below]!, action)) break
      heap[position] = heap[below]!
      heap[position]!.position = position
      position = below
    }
    heap[position] = action
    action.position = position
  }
}

/** The number of finished turns that are removed at a time, unless the list is empty before. */
const keptTurns = 4_096

const sooner = (a: Queued, b: Queued): boolean => a.due < b.due || (a.due === b.due && a.order < b.order)

/** An action of the scheduler, and its position in the heap. */
interface Queued {
  due: number
  order: number
  /** Its position in the heap; a number below 0 is a position among the turns: see `enqueue`. */
  position: number
  run(): void
}

/** Some work and the time at which it is due. It may schedule itself again from within, as RxJS's operators do. */
class HeapAction<T> extends Subscription implements SchedulerAction<T>, Queued {
  due = 0
  order = 0
  position = 0
  private state: T | undefined
  private pending = false

  constructor(
    private readonly scheduler: HeapScheduler,
    private readonly work: Work<T>,
  ) {
    super()
  }

  schedule(state?: T, delay = 0): Subscription {
    if (this.closed) return this
    if (this.pending) this.scheduler.remove(this)
    this.state = state
    this.pending = true
    this.scheduler.enqueue(this, delay)
    return this
  }

  run(): void {
    if (this.closed) return
    this.pending = false
    this.work(this.state)
    if (!this.pending) this.unsubscribe()
  }

  override unsubscribe(): void {
    if (this.closed) return
    if (this.pending) this.scheduler.remove(this)
    super.unsubscribe()
  }
}

/**
 * Virtual time stands still until it is advanced, and then jumps from one due action to the next. Everything that
 * is given this scheduler runs in one synchronous call, in an order that never varies.
 *
 * @example
 * const scheduler = new VirtualScheduler()
 * timer(500, scheduler).subscribe(() => console.log(scheduler.now())) // 500
 * scheduler.runUntil(1_000)
 */
export class VirtualScheduler extends HeapScheduler {
  private time = 0

  now(): number {
    return this.time
  }

  protected present(): number {
    return this.time
  }

  protected wake(): void {
    // Virtual time moves only when it is advanced.
  }

  protected rest(): void {
    // And it stands where it was asked to stand.
  }

  /** Runs everything that is due up to and including `timeMs`. The time is then `timeMs`. */
  runUntil(timeMs: number): void {
    while (this.step(timeMs));
    if (this.time < timeMs) this.time = timeMs
  }

  /**
   * Moves the time to `timeMs` and runs nothing. So what is done next comes before all that is due at that time. Run
   * all earlier actions first.
   */
  moveTo(timeMs: number): void {
    if (this.time < timeMs) this.time = timeMs
  }

  /** Runs the next action and moves the time to it. False if no action is due by `timeMs`. */
  step(timeMs = Infinity): boolean {
    const due = this.hasTurn() ? this.time : this.nextDue()
    if (due > timeMs || due === Infinity) return false
    if (due > this.time) this.time = due
    return this.runNext(this.time)
  }
}
