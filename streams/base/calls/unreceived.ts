import type { SchedulerLike, Subscription } from 'rxjs'
import { outsideRequests } from '../asyncContext.js'
import { warn } from '../warn.js'
import { type Ending, isInDoubt } from './endings.js'

/** The server or the page at which a call was made. */
export interface CallOrigin {
  /** If the server has failed, that is the cause of the call's error. */
  failure?: { readonly cause: unknown } | undefined
  /** The memory that the pipes, signals and keys of its pending calls take. */
  heldBytes: number
  readonly unreceived: UnreceivedFailures
}

/** A page, and a sink without a server, log on the console. */
export const callOrigin = (scheduler: SchedulerLike, log = warn): CallOrigin => ({
  heldBytes: 0,
  unreceived: new UnreceivedFailures(log, scheduler),
})

/** The log gets one line for each reason in this time. */
const quietMs = 10_000

/**
 * Counts and logs the failures of calls that have rejected no promise and failed no subscriber. An unhandled rejection
 * would end all followers at one failover. A failure waits for the next turn, in which an `await` can still take it.
 *
 *   failures  -aa--b-a------------
 *   log       ---A---------(AB)---     A and B count the failures of one reason
 */
export class UnreceivedFailures {
  /** The number of failures that the log has got. */
  total = 0
  /** The numbers of those that it has not got yet, by their sentence. */
  #counts = new Map<string, number>()
  #timer: Subscription | undefined
  #quietUntil = -Infinity
  #hasStopped = false

  constructor(
    private readonly warn: (message: string) => void,
    private readonly scheduler: SchedulerLike,
  ) {}

  /** Returns a function that takes the failure back, unless it is logged already. */
  add(call: string, failure: Ending): () => void {
    const { scheduler } = this
    const counts = this.#counts
    const sentence = sentenceOf(call, failure)
    counts.set(sentence, (counts.get(sentence) ?? 0) + 1)
    const waitMs = Math.max(0, this.#quietUntil - scheduler.now())
    if (waitMs === 0 || !this.#hasStopped) this.#timer ??= outsideRequests(() => scheduler.schedule(() => this.#log(quietMs), waitMs))
    return () => {
      const left = counts.get(sentence)! - 1
      if (left > 0) counts.set(sentence, left)
      else counts.delete(sentence)
      if (this.#counts.size === 0) this.#disarm()
    }
  }

  /** Logs at once, because the process may end next. From now on, no timer keeps that process alive. */
  stop(): void {
    this.#hasStopped = true
    this.#log(0)
  }

  #log(forMs: number): void {
    const counts = this.#counts
    this.#disarm()
    this.#counts = new Map()
    this.#quietUntil = this.scheduler.now() + forMs
    for (const [sentence, count] of counts) {
      this.total += count
      this.warn(count === 1 ? sentence : `${sentence} (${count} such calls)`)
    }
  }

  #disarm(): void {
    this.#timer?.unsubscribe()
    this.#timer = undefined
  }
}

const sentenceOf = (call: string, failure: Ending): string => {
  const { _tag, limit } = failure
  const effect = isInDoubt(failure) ? 'so it may or may not take effect' : 'so it was not done'
  return `A ${call} has ended as ${_tag}${limit === undefined ? '' : ` (${limit})`}, ${effect}. Nothing has received its error: await the call, or give it a catch.`
}
