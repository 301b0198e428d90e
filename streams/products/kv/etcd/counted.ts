import { defer, type SchedulerLike, tap } from 'rxjs'
import type { Method } from './grpc.js'
import type { PortMetrics } from './portMetrics.js'
import { mayWait, nameOf } from './routes.js'
import { nameOfCode, Status } from './status.js'

/** Counts and times the calls of a method. A call whose client leaves first ends as `Canceled`. */
export const counted = (metrics: PortMetrics, scheduler: SchedulerLike, path: string, method: Method): Method => {
  const { ended, times } = metrics.of(nameOf(path))
  const isTimed = !mayWait(path)
  return (requests$, call) => {
    const beganAt = scheduler.now()
    let code = 'Canceled'
    return defer(() => method(requests$, call)).pipe(
      tap({
        subscribe: () => metrics.calls++,
        error: (error: unknown) => (code = error instanceof Status ? nameOfCode(error.code) : 'Internal'),
        complete: () => (code = 'OK'),
        finalize: () => {
          metrics.calls--
          ended[code] = (ended[code] ?? 0) + 1
          if (isTimed) times.add(scheduler.now() - beganAt)
        },
      }),
    )
  }
}
