import type { HeapScheduler } from '../../base/time/heapScheduler.js'

/**
 * A timer that is used again and again. It is one object, where `schedule` would make one for each time. It holds one
 * time: setting it again replaces that.
 */
export class Alarm {
  due = 0
  order = 0
  position = 0
  private pending = false

  constructor(
    private readonly scheduler: HeapScheduler,
    private readonly ring: () => void,
  ) {}

  get isSet(): boolean {
    return this.pending
  }

  /** Rings after `delayMs`; 0 means in the next turn. */
  set(delayMs: number): void {
    this.clear()
    this.pending = true
    this.scheduler.enqueue(this, delayMs)
  }

  clear(): void {
    if (this.pending) this.scheduler.remove(this)
    this.pending = false
  }

  run(): void {
    this.pending = false
    this.ring()
  }
}
