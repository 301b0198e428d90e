import { defer, map, NEVER, pairwise, switchMap, takeUntil, throwError, timer } from 'rxjs'
import { present } from '../../../base/rx/present.js'
import type { EtcdContext } from './context.js'
import type { Method } from './grpc.js'
import { failure } from './status.js'

/**
 * A follower of etcd misses its leader only after this time, which is its election timeout. Most elections end sooner.
 */
const electionMs = 1_000
/** As in etcd: three times its election timeout. */
const withoutLeaderMs = 3_000

/**
 * Makes a method for clients that want a leader (`WithRequireLeader`). A new call waits through a short election. Later
 * it fails at once, so that its client asks another server. A call that goes on fails when this server has known no
 * leader for a while: a watch would report nothing new.
 */
export const requiringLeader = ({ server, scheduler }: Pick<EtcdContext, 'server' | 'scheduler'>): ((method: Method) => Method) => {
  const { leader$ } = server.raft
  let lostAt = -Infinity
  leader$.pipe(pairwise()).subscribe(([before, now]) => before !== null && now === null && (lostAt = scheduler.now()))
  const isLeaderless = (): boolean => present(leader$) === null && scheduler.now() - lostAt >= electionMs
  const lost$ = leader$.pipe(
    switchMap((leader) => (leader === null ? timer(lostAt + withoutLeaderMs - scheduler.now(), scheduler) : NEVER)),
    map(() => {
      throw failure('NoLeader')
    }),
  )
  return (method) => (request$, call) => {
    const response$ = method(request$, call)
    if (call.headers['hasleader'] !== 'true') return response$
    return defer(() => (isLeaderless() ? throwError(() => failure('NoLeader')) : response$.pipe(takeUntil(lost$))))
  }
}
