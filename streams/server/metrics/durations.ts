/**
 * A histogram of durations. For each bound, `atMost` counts the durations up to that bound. The counts are cumulative,
 * as Prometheus expects.
 */
export interface Durations {
  readonly count: number
  readonly sumMs: number
  readonly atMost: ReadonlyArray<{ readonly ms: number; readonly count: number }>
}

const boundsMs = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000]

/** Counts durations. Its memory does not grow. */
export class Histogram {
  /** By the first bound that is long enough; the last slot is for those beyond all bounds. */
  readonly #counts = Array.from({ length: boundsMs.length + 1 }, () => 0)
  #sumMs = 0

  add(ms: number, times = 1): void {
    let slot = 0
    while (slot < boundsMs.length && ms > boundsMs[slot]!) slot++
    this.#counts[slot]! += times
    this.#sumMs += ms * times
  }

  get durations(): Durations {
    let count = 0
    const atMost = boundsMs.map((ms, slot) => ({ ms, count: (count += this.#counts[slot]!) }))
    return { count: count + this.#counts[boundsMs.length]!, sumMs: this.#sumMs, atMost }
  }
}

/** Beyond it the newest slot takes further indexes: their waits are counted a little too long. */
const maxSlots = 16_384

/** So many finished slots are kept, because each removal makes a new list. */
const keptSlots = 256

/**
 * Times how long each index of a log waits for something, such as its commitment. Indexes come in order. Those of one
 * millisecond share a slot.
 */
export class IndexWaits {
  readonly #histogram = new Histogram()
  /** Two lists, and no object for each slot: the last of its indexes, and the time since which they wait. */
  #upTo: number[] = []
  #since: number[] = []
  #head = 0
  #last = 0

  /** From `at` on, all indexes up to `index` wait. */
  begin(index: number, at: number): void {
    const upTo = this.#upTo
    const since = this.#since
    const newest = upTo.length - 1
    if (newest >= this.#head && (since[newest] === at || upTo.length === maxSlots)) upTo[newest] = index
    else {
      upTo.push(index)
      since.push(at)
    }
  }

  /** At `at` the wait is over for all indexes up to `index`. */
  end(index: number, at: number): void {
    const upTo = this.#upTo
    const since = this.#since
    while (this.#head < upTo.length && this.#last < index) {
      const slot = upTo[this.#head]!
      const until = Math.min(index, slot)
      if (until > this.#last) this.#histogram.add(at - since[this.#head]!, until - this.#last)
      this.#last = Math.max(this.#last, until)
      if (slot > index) return
      this.#head++
    }
    this.#last = Math.max(this.#last, index)
    if (this.#head > upTo.length / 2 && this.#head >= keptSlots) this.#giveBack()
  }

  /** Nothing waits any more. The next index to wait comes after `index`. */
  forget(index: number): void {
    this.#upTo = []
    this.#since = []
    this.#head = 0
    this.#last = index
  }

  get durations(): Durations {
    return this.#histogram.durations
  }

  #giveBack(): void {
    this.#upTo.splice(0, this.#head)
    this.#since.splice(0, this.#head)
    this.#head = 0
  }
}
