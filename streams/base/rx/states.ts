import type { Observable, SchedulerLike } from 'rxjs'
import { unsharedBytes } from '../../../src/unshared.js'
import { IterableObservable, iterateWith, type Unread, type Waiting } from './iterable.js'

/** A loop has stalled if it has left a state unread for this time, and has read no other. */
const stallMs = 1_000
const maxBytesOfStalled = 16 << 20

/** A loop that reads, but is always slower than its stream, must not fill the memory either. */
const maxBytes = 256 << 20

/** Weighing a state costs as much as making it. So the states of a loop that is less behind are not weighed. */
const unweighedMs = 100

/** The memory for the place of a state in the queue. */
const placeBytes = 128

export interface StatesOptions {
  readonly scheduler: Pick<SchedulerLike, 'now'>
  /** The bytes of the latest change in parts of the state that `unsharedBytes` cannot see. */
  readonly hiddenBytes?: (() => number) | undefined
}

/**
 * A stream of states, of which each replaces the one before. A `for await` that keeps reading gets every state. One
 * that has stalled skips to the newest, once its unread states hold too much memory.
 *
 *   states  a-b-c-d-e-f-g-h-i-j
 *   read    a-b-------------i-j     the body stalls at b
 */
export class StatesObservable<T> extends IterableObservable<T> {
  constructor(
    state$: Observable<T>,
    private readonly options: StatesOptions,
  ) {
    super(state$)
  }

  override [Symbol.asyncIterator](): AsyncIterableIterator<T> {
    return iterateWith(this, new UnreadStates(this.options))
  }
}

interface Kept<T> extends Waiting<T> {
  readonly at: number
  bytes: number
  next: Kept<T> | null
}

class UnreadStates<T> implements Unread<T> {
  #first: Kept<T> | null = null
  #last: Kept<T> | null = null
  /** The last state that was weighed. Null if none of the unread ones was. */
  #weighed: Kept<T> | null = null
  #bytes = 0
  #readAt = -Infinity
  /** True from a skip until the next read. Only the newest state is kept then. */
  #isSkipping = false

  constructor(private readonly options: StatesOptions) {}

  add(value: T): undefined {
    const { scheduler, hiddenBytes } = this.options
    const kept: Kept<T> = { value, at: scheduler.now(), bytes: placeBytes + (hiddenBytes?.() ?? 0), next: null }
    this.#isSkipping ||= this.#holdsTooMuch(kept.at)
    if (this.#isSkipping) this.clear()
    if (this.#last === null) this.#first = kept
    else this.#last.next = kept
    this.#last = kept
    this.#bytes += kept.bytes
  }

  take(): Waiting<T> | undefined {
    const first = this.#first
    this.#isSkipping = false
    if (first === null) return undefined
    this.#readAt = this.options.scheduler.now()
    this.#bytes -= first.bytes
    this.#first = first.next
    if (this.#weighed === first) this.#weighed = null
    if (this.#last === first) this.#last = null
    return first
  }

  clear(): void {
    this.#first = this.#last = this.#weighed = null
    this.#bytes = 0
  }

  #holdsTooMuch(now: number): boolean {
    const first = this.#first
    if (first === null || now - first.at < unweighedMs) return false
    const limit = now - Math.max(first.at, this.#readAt) >= stallMs ? maxBytesOfStalled : maxBytes
    // Each state counts with what the next one does not share.
    for (let kept = this.#weighed?.next ?? first; kept.next !== null && this.#bytes <= limit; kept = kept.next) {
      const bytes = unsharedBytes(kept.value, kept.next.value)
      kept.bytes += bytes
      this.#bytes += bytes
      this.#weighed = kept
    }
    return this.#bytes > limit
  }
}
