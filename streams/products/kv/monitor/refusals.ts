import { Observable, type OperatorFunction, type SchedulerLike } from 'rxjs'
import { defaultClock } from '../../../server/options/options.js'
import type { Rejected } from '../../../network/network.js'
import { count, duration } from './format.js'

/** The part of a refusal that is printed. */
export type Refusal = Pick<Rejected, 'from' | 'kind' | 'reason'>

export interface RefusalsOptions {
  /**
   * The refusals in an interval that are printed one by one, each text once. Of the others, only the number of each
   * kind is printed.
   * Default 10.
   */
  readonly maxLines?: number
  /** The length of an interval, which begins with the first refusal. Default 10,000. */
  readonly everyMs?: number
  readonly scheduler?: SchedulerLike
}

/**
 * Refusals as texts. There are few texts, however many refusals there are: a caller that connects a thousand times a
 * second, from another port each time, must not fill a disk. When the source completes, the remaining texts follow.
 *
 *   refused   -abcd-----e---|     2 lines in 8 ms
 *   texts     -ab-------(me)|     m: 2 more
 */
export const refusals =
  ({ maxLines = 10, everyMs = 10_000, scheduler = defaultClock }: RefusalsOptions = {}): OperatorFunction<Refusal, string> =>
  (refusal$) =>
    new Observable((subscriber) => {
      const reported = new Set<string>()
      const more = new Map<string, number>()
      const reportMore = (): void => {
        reported.clear()
        if (more.size === 0) return
        const text = `refused ${count(sum(more.values()))} more within ${duration(everyMs)}: ${kindsIn(more)}`
        more.clear()
        subscriber.next(text)
      }
      subscriber.add(
        refusal$.subscribe({
          next: ({ from, kind, reason }) => {
            const text = kind === 'removed' ? reason : `refused ${from ?? 'a stranger'}: ${reason}`
            if (reported.size === 0) subscriber.add(scheduler.schedule(reportMore, everyMs))
            if (reported.size === maxLines || reported.has(text)) more.set(kind, (more.get(kind) ?? 0) + 1)
            else {
              reported.add(text)
              subscriber.next(text)
            }
          },
          error: (error: unknown) => subscriber.error(error),
          complete: () => {
            reportMore()
            subscriber.complete()
          },
        }),
      )
    })

const sum = (numbers: Iterable<number>): number => [...numbers].reduce((total, n) => total + n, 0)

/** The most frequent first: `4,560 of kind handshake, 1 of kind frame`. */
const kindsIn = (more: ReadonlyMap<string, number>): string =>
  [...more]
    .sort(([, a], [, b]) => b - a)
    .map(([kind, n]) => `${count(n)} of kind ${kind}`)
    .join(', ')
