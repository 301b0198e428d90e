import { ResultTooLarge } from '../../../../../src/products/store/query/limits.js'
import type { TrackedRun } from '../../../../../src/products/store/query/tracking.js'
import { isInstance } from '../../../../../src/thrown.js'

/** A run is slow if it takes this long. */
const slowMs = 50

/** A slow run whose result was too large rests this many times as long as it took, and five minutes at most. */
const restFactor = 50
const maxRestMs = 300_000

interface Rest {
  readonly message: string
  readonly since: number
  readonly ms: number
}

/** Watches how long the functions of views and queries block the event loop. */
export class SlowRuns {
  private readonly counts = new Map<string, number>()
  /** By the key of a computation. Each has cost a slow run, so there are few. */
  private readonly rests = new Map<string, Rest>()

  constructor(
    private readonly now: () => number,
    private readonly warn: (warning: string) => void,
  ) {}

  /** Warns of a function that is slow twice. One run alone may have waited for a processor. */
  time<T>(what: string, work: () => T): T {
    const begunAt = this.now()
    try {
      return work()
    } finally {
      const ms = this.now() - begunAt
      if (ms >= slowMs && this.counts.set(what, (this.counts.get(what) ?? 0) + 1).get(what) === 2)
        this.warn(
          `${what} takes ${Math.round(ms)} ms, and its server does nothing else meanwhile. Find its rows with an index, give them a \`limit\`, and return the selection as it is (docs/queries.md).`,
        )
    }
  }

  /**
   * Only a whole run shows that its result is too large. A slow one then keeps its refusal for a while, so that not
   * every write and every retry blocks the server again. It reads the clock meanwhile, and so runs when that is over.
   */
  throttle<T>(key: string, run: TrackedRun, work: () => T): T {
    const begunAt = this.now()
    for (const [resting, { since, ms }] of this.rests) if (Math.abs(begunAt - since) >= ms) this.rests.delete(resting)
    const rest = this.rests.get(key)
    if (rest !== undefined) {
      run.readClock(begunAt)
      throw new ResultTooLarge(rest.message)
    }
    try {
      return work()
    } catch (error) {
      const since = this.now()
      const ms = since - begunAt
      if (isInstance(error, ResultTooLarge) && ms >= slowMs)
        this.rests.set(key, { message: error.message, since, ms: Math.min(restFactor * ms, maxRestMs) })
      throw error
    }
  }
}
