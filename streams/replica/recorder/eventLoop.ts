import { type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import { Observable, share } from 'rxjs'
import { realClock } from '../../base/time/clock.js'
import { type Look, loopWatchOf } from '../../base/time/loopWatch.js'
import { Histogram } from '../../server/metrics/durations.js'
import { stopwatchOf } from '../../base/time/stopwatch.js'
import { type Blame, Culprits } from './culprits.js'

/** A time in which the event loop of this process did not turn. */
export interface Stall extends Blame {
  /** When it ended, by `realClock`. */
  readonly at: number
  readonly forMs: number
  /** The part of it that the garbage collector took, and the processor time of the whole process in it. */
  readonly gcMs: number
  readonly cpuMs: number
}

/** How late a timer was, and how long each collection paused the process. They grow while `stall$` has a subscriber. */
export const eventLoopTimes = { delay: new Histogram(), gc: new Histogram() }

/** The stores of this process note their code here, so that a stall can name it. */
export const culprits = new Culprits(stopwatchOf(realClock))

/** A shorter delay causes no election with the default timeouts. */
const stallMs = 200

const cpuMsNow = (): number => {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}

const measured$ = new Observable<Stall>((subscriber) => {
  let last = { at: realClock.now(), cpuMs: cpuMsNow() }
  /** A collection is reported after the turn in which it ran. So a stall waits for the next tick. */
  let stalled: Omit<Stall, 'gcMs'> | null = null
  let collections: ReadonlyArray<PerformanceEntry> = []
  const tick = ({ at, stallMs: forMs }: Look): void => {
    const now = { at, cpuMs: cpuMsNow() }
    if (stalled !== null) subscriber.next({ ...stalled, gcMs: within(collections, stalled) })
    eventLoopTimes.delay.add(forMs)
    stalled = forMs < stallMs ? null : { at: now.at, forMs, cpuMs: Math.round(now.cpuMs - last.cpuMs), ...culprits.blame(forMs) }
    culprits.clear()
    collections = collections.filter(({ startTime }) => startTime >= last.at)
    last = now
  }
  culprits.clear()
  subscriber.add(loopWatchOf(realClock).look$.subscribe(tick))
  // Bun and Deno report no collections.
  if (!(PerformanceObserver as { readonly supportedEntryTypes?: ReadonlyArray<string> }).supportedEntryTypes?.includes('gc')) return
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) eventLoopTimes.gc.add(duration)
    collections = [...collections, ...list.getEntries()]
  })
  observer.observe({ entryTypes: ['gc'] })
  subscriber.add(() => observer.disconnect())
})

/** Measures the event loop, once for all subscribers. It does not keep the process alive. */
export const stall$: Observable<Stall> = measured$.pipe(share())

const within = (collections: ReadonlyArray<PerformanceEntry>, { at, forMs }: Pick<Stall, 'at' | 'forMs'>): number =>
  Math.round(
    collections.reduce((sum, { startTime, duration }) => sum + (startTime < at && startTime + duration > at - forMs ? duration : 0), 0),
  )
