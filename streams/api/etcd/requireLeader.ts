import { defer, map, NEVER, switchMap, takeUntil, throwError, timer } from 'rxjs'
import { present } from '../../base/rx/present.js'
import type { EtcdContext } from './context.js'
import type { Method } from './grpc.js'
import { failure } from './status.js'

/** As in etcd: three times its election timeout. A new leader is elected sooner. */
const withoutLeaderMs = 3_000

/**
 * The method, for clients that want a leader (`WithRequireLeader`). A new call fails at once while this server knows no
 * leader, so that its client asks another server. A call that goes on fails when this server has known none for a
 * while: a watch would report nothing new.
 */
export const requiringLeader =
  ({ server, scheduler }: Pick<EtcdContext, 'server' | 'scheduler'>, method: Method): Method =>
  (request$, call) => {
    const response$ = method(request$, call)
    if (call.headers['hasleader'] !== 'true') return response$
    const lost$ = server.raft.leader$.pipe(
      switchMap((leader) => (leader === null ? timer(withoutLeaderMs, scheduler) : NEVER)),
      map(() => {
        throw failure('NoLeader')
      }),
    )
    return defer(() => (present(server.raft.leader$) === null ? throwError(() => failure('NoLeader')) : response$.pipe(takeUntil(lost$))))
  }
