import { defer, filter, map, takeUntil, throwError } from 'rxjs'
import type { KvServer } from '../server/kvServer.js'
import type { Method } from './grpc.js'
import { mayWait } from './routes.js'
import { other, type Status } from './status.js'

/** The methods that need the keys. */
const ofKeys = /^\/(etcdserverpb\.(KV|Watch|Lease)|v3lockpb\.Lock|v3electionpb\.Election)\/|\/Snapshot$/

/**
 * The method, which fails while this replica is outvoted. etcd answers `DataLoss` there, because its whole cluster
 * stops. Here the others go on, and `Unavailable` sends a client to them.
 */
export const unlessOutvoted = (server: Pick<KvServer, 'isOutvoted' | 'hashAlarm' | 'store$'>, path: string, method: Method): Method => {
  if (!ofKeys.test(path)) return method
  const refusal = (): Status => other('Unavailable', `ask another server. ${server.hashAlarm()?.message}`)
  const outvoted$ = server.store$.pipe(
    filter(() => server.isOutvoted()),
    map(() => {
      throw refusal()
    }),
  )
  const goesOn = mayWait(path)
  return (request$, call) => {
    if (server.isOutvoted()) return throwError(refusal)
    return goesOn ? defer(() => method(request$, call)).pipe(takeUntil(outvoted$)) : method(request$, call)
  }
}
