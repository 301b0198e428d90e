import { Observable, type SchedulerLike, type Subscriber } from 'rxjs'
import type { RaftEvent } from '../../../src/raft/event.js'
import { LoopWatch } from './loopWatch.js'

/** The options of `pauseGuard`. */
export interface PauseGuardOptions {
  readonly scheduler: SchedulerLike
  /** Milliseconds of the wall clock. It goes on while the machine is suspended; the scheduler does not. */
  readonly wallNow: () => number
  /** The time between two checks. */
  readonly everyMs: number
  /** A check that is later than this shows a pause. */
  readonly maxLateMs: number
  /** The most that the wall clock may run ahead without a pause. */
  readonly maxUnnoticedMs: number
}

/**
 * The pauses of a process, as events, and a way to check at once.
 *
 * @example
 * const pausesOf = ({ paused$ }: PauseGuard) => paused$.subscribe((event) => console.log(event._tag)) // Paused
 */
export interface PauseGuard {
  readonly paused$: Observable<RaftEvent>
  /** Checks at once: true if there was a pause. Use it before you trust the clock for a read. */
  readonly check: () => boolean
}

/**
 * Notices that the process stood still. After a stop of the process, or of a browser tab, the timer is late. After a
 * suspension of the machine, the wall clock is ahead of the monotonic clock. The wall clock is used for nothing else,
 * so setting it forward costs only one lease.
 *
 *   stopped  ------^-----!------     the next look was due at 8
 *   paused   ------------p------
 *
 * @example
 * const { paused$ } = pauseGuard({ scheduler, wallNow: () => scheduler.now(), everyMs: 100, maxLateMs: 150, maxUnnoticedMs: 30 })
 */
export const pauseGuard = ({ scheduler, wallNow, everyMs, maxLateMs, maxUnnoticedMs }: PauseGuardOptions): PauseGuard => {
  let out: Subscriber<RaftEvent> | null = null
  /** The two clocks at the last comparison. */
  let since = { now: 0, wall: 0 }

  /** True if there was a pause. */
  const look = (lateMs: number): boolean => {
    const now = scheduler.now()
    const wall = wallNow()
    // Short pauses add up. A wall clock that was set back must not hide them.
    const suspendedMs = wall - since.wall - (now - since.now)
    const isPaused = lateMs > maxLateMs || suspendedMs > maxUnnoticedMs
    if (isPaused || suspendedMs < 0) since = { now, wall }
    if (isPaused) out?.next({ _tag: 'Paused', forMs: Math.max(lateMs, suspendedMs) })
    return isPaused
  }

  const paused$ = new Observable<RaftEvent>((subscriber) => {
    out = subscriber
    since = { now: scheduler.now(), wall: wallNow() }
    return new LoopWatch(scheduler, everyMs).look$.subscribe(({ stallMs }) => look(stallMs))
  })

  return { paused$, check: () => look(0) }
}
