import { defer, first, map, type Observable, repeat, type SchedulerLike, timer } from 'rxjs'
import { canSnapshot, snapshotOf } from '../../src/scan/snapshot.js'
import type { LogSources } from '../server/changes/logCursor.js'
import type { Snapshot } from '../storage/storage.js'
import { whyUnreadable } from './readability.js'
import type { RunningScan } from './runningScan.js'

const retryMs = 100

/**
 * Emits once, when this server has every command that was acknowledged before. `fromNow` waits for that, because a
 * server that has just started would else give an old state, and then its whole log.
 */
export const afterReadIndex = (readIndex: LogSources['readIndex'], scheduler: SchedulerLike): Observable<unknown> =>
  defer(readIndex).pipe(
    repeat({ delay: () => timer(retryMs, scheduler) }),
    first(({ _tag }) => _tag === 'Read'),
  )

/** The first state of `changes({ fromNow: true })`. */
export const presentState = (scan: RunningScan, { readIndex, scheduler }: LogSources): Observable<Snapshot> =>
  afterReadIndex(readIndex, scheduler).pipe(
    map(() => {
      if (!canSnapshot(scan.replica)) throw new Error(whyUnreadable(scan)!)
      return { index: scan.index, data: snapshotOf(scan.code, scan.replica) }
    }),
  )
