import { randomBytes } from 'node:crypto'
import { defer, distinctUntilChanged, finalize, interval, map, Observable, scan, type SchedulerLike, Subscription, tap } from 'rxjs'
import type { Condition } from '../../src/raft/conditions.js'
import {
  noSlowWrites,
  type Sample,
  sampleEveryMs,
  slowDatabaseCondition,
  slowWritesCondition,
  stepSlowWrites,
} from '../../src/raft/slowWrites.js'
import type { Server } from '../../src/raft/state/server.js'
import { filterMap } from '../base/rx/hotInternals.js'

/** Completes when a thread of Node's pool has been free for a job that needs no disk. */
const realPoolJob$ = new Observable<never>((subscriber) => randomBytes(1, () => subscriber.complete()))

interface SlowWritesOptions {
  readonly id: Server['id']
  readonly server: () => Server | null
  readonly scheduler: SchedulerLike
  readonly warn: (message: string) => void
  readonly hasOwnStorage?: boolean
  /** A simulation has no thread pool, and gives its own job. */
  readonly poolJob$?: Observable<unknown> | undefined
}

/** Emits and logs the condition `SlowDisk` or `BusyThreadPool`, and emits null while the writes are fast. */
export const watchSlowWrites = (options: SlowWritesOptions): Observable<Condition | null> =>
  samples(options).pipe(
    scan(stepSlowWrites, noSlowWrites),
    map(({ cause }) => cause),
    distinctUntilChanged(),
    map(
      (cause) =>
        cause &&
        (options.hasOwnStorage === true && cause === 'SlowDisk'
          ? slowDatabaseCondition(options.id)
          : slowWritesCondition(options.id, cause)),
    ),
    tap((condition) => condition && options.warn(condition.message)),
  )

/** One job at a time tries the pool, and only while a write is in flight. */
const samples = ({ server, scheduler, poolJob$ = realPoolJob$ }: SlowWritesOptions): Observable<Sample> =>
  defer(() => {
    let job = Subscription.EMPTY
    const sample = ({ written, acknowledged }: Server['writeProgress']): Sample => {
      const isPoolBusy = !job.closed
      if (job.closed && acknowledged < written) job = poolJob$.subscribe()
      return { written, acknowledged, isPoolBusy }
    }
    return interval(sampleEveryMs, scheduler).pipe(
      filterMap(() => server()?.writeProgress ?? null),
      map(sample),
      finalize(() => job.unsubscribe()),
    )
  })
