import { concatMap, defer, delay, finalize, identity, map, NEVER, type Observable, of, type SchedulerLike, take, takeUntil } from 'rxjs'
import { maxGraceMs } from '../../../../src/grace.js'
import { blockingMs, commitNoticeMs, graceAfter } from '../../../../src/products/store/log/attempts.js'
import { preciseNow } from '../../../base/time/defaultClock.js'
import { lookEveryMs, loopWatchOf } from '../../../base/time/loopWatch.js'
import type { RunLog } from './log.js'
import type { WatchRun } from '../codeMonitor.js'

/** Runs work, after an attempt marker if it needs one. `lostLeaders` were lost during its earlier runs. */
export type MarkRun = <T>(run$: Observable<T>, lostLeaders: number) => Observable<T>

/** The longest time for which the event loop stood still during a run, and how far into the run it last did. */
interface Stall {
  readonly forMs: number
  readonly afterMs: number
}

const noStall: Stall = { forMs: 0, afterMs: 0 }

/** The `row` of the note that holds a job's marker. */
const row = 'marker'

/**
 * The attempt markers (src/products/store/log/attempts.ts) of one job at one replica. A run gets one if it has
 * outlived a leader, or if the job's last run here has blocked the event loop. Other runs cost no write, and delay no
 * election.
 */
export class RunMarkers {
  #stall = noStall

  constructor(
    private readonly scheduler: SchedulerLike,
    private readonly stopped$: Observable<unknown>,
    private readonly monitorRun: WatchRun = identity,
  ) {}

  /** Each marked run begins the grace period anew, and the last one to end takes it back. */
  inTerm(term: number, log: RunLog): MarkRun {
    /** The leaders in a row that were lost in spite of a marker. */
    let lostTerms = log.notes.find((note) => note.row === row)?.count ?? 0
    let running = 0
    const unmark = (): void => {
      if (--running > 0) return
      lostTerms = 0
      log.write({ row, count: 0, pausedUntil: null }).pipe(takeUntil(this.stopped$)).subscribe()
    }
    /** Emits when a run may start. `blockMs` is the time for which each run is expected to block. */
    const announce = (count: number, blockMs: number): Observable<unknown> => {
      // Concurrent runs may block one after another, with no message in between.
      const ms = Math.min(graceAfter(count) + this.#stall.afterMs + running * blockMs, maxGraceMs)
      return log.write({ row, count, pausedUntil: null, grace: { term, ms } }).pipe(
        concatMap((isNoted) => (isNoted ? of(preciseNow(this.scheduler) + commitNoticeMs) : NEVER)),
        delay(commitNoticeMs, this.scheduler),
        map((dueAt) => preciseNow(this.scheduler) - dueAt),
        // Another run may have blocked meanwhile. A new leader learns only then how long the runs of this job block.
        concatMap((lateMs) =>
          lateMs >= running * blockMs + lookEveryMs + blockingMs && ms < maxGraceMs ? announce(count, lateMs) : of(null),
        ),
      )
    }
    const mark = <T>(run$: Observable<T>, lostLeaders: number): Observable<T> => {
      running++
      return announce(Math.max(lostLeaders, lostTerms + 1), this.#stall.forMs).pipe(
        concatMap(() => run$),
        finalize(unmark),
      )
    }
    return (run$, lostLeaders) =>
      defer(() => (lostLeaders > 0 || this.#stall !== noStall ? mark(this.#watch(run$), lostLeaders) : this.#watch(run$)))
  }

  #watch<T>(run$: Observable<T>): Observable<T> {
    const now = (): number => preciseNow(this.scheduler)
    return defer(() => {
      const begunAt = now()
      let lookedAt = begunAt
      let stall = noStall
      const look = (): void => {
        const forMs = now() - lookedAt
        if (forMs >= lookEveryMs + blockingMs) this.#stall = stall = { forMs: Math.max(forMs, stall.forMs), afterMs: lookedAt - begunAt }
        lookedAt += forMs
      }
      const probing = loopWatchOf(this.scheduler)
        .look$.pipe(take(maxGraceMs / lookEveryMs))
        .subscribe(look)
      return run$.pipe(
        this.monitorRun,
        finalize(() => {
          if (!probing.closed) look()
          probing.unsubscribe()
          this.#stall = stall
        }),
      )
    })
  }
}
