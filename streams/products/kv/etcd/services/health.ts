import { combineLatest, concat, distinctUntilChanged, map, mergeMap, NEVER, of, take } from 'rxjs'
import type { EtcdContext } from '../context.js'
import { type Method, streaming, unary } from '../grpc.js'
import { field, message, text, uint32 } from '../protobuf.js'
import { other } from '../status.js'

export const healthRequest = message({ service: field(1, text) })
export const healthResponse = message({ status: field(1, uint32) })

const serving = { status: 1 }
const notServing = { status: 2 }
const unknownService = { status: 3 }

/**
 * gRPC's own service Health, which load balancers and Kubernetes ask. A server serves while it knows a leader and
 * is not outvoted. As in etcd, only the server as a whole has a health: its name is empty.
 */
export const healthService = ({ server, health }: EtcdContext): Readonly<Record<string, Method>> => {
  const status = (): typeof serving => {
    const { leader, isOutvoted } = health()
    return leader === null || isOutvoted ? notServing : serving
  }
  const health$ = combineLatest([server.raft.leader$, server.hashAlarm$]).pipe(map(status), distinctUntilChanged())
  return {
    Check: unary(healthRequest, healthResponse, ({ service }) => {
      if (service !== '') throw other('NotFound', 'unknown service')
      return of(status())
    }),
    Watch: streaming(healthRequest, healthResponse, (request$) =>
      request$.pipe(
        take(1),
        mergeMap(({ service }) => (service === '' ? health$ : concat(of(unknownService), NEVER))),
      ),
    ),
  }
}
