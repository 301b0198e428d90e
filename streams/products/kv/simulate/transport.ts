import { catchError, map, type Observable, of, take, throwError, timeout } from 'rxjs'
import { either } from 'fp-ts'
import { type Key, withPrefix } from '../../../../src/products/service/key.js'
import type { Revision } from '../../../../src/products/kv/ids.js'
import type { BatchOutcome } from '../gateway/gateway.js'
import { deliveryOf, messageOf } from '../memoryTransport.js'
import { WatchError } from '../watchError.js'
import type { Delivery, Transport, WatchMessage } from '../transport.js'
import type { Endpoint } from './endpoint.js'
import type { ConnectionEnd, ServiceNetwork } from './network.js'

/** The waits of a server, as our HTTP server has them. */
export const waits = { leaderWaitMs: 1_000, answerTimeoutMs: 3_000 }

/** The client's way to the gateways: what our HTTP server and its transport do, without HTTP. */
export const transportOver = (network: ServiceNetwork): Transport => ({
  send: (endpoint, requests, how) =>
    network
      .connect(endpoint, ({ gateway }) => gateway.batch(requests, waits.answerTimeoutMs, how))
      .pipe(
        take(1),
        map(deliveryIn),
        catchError((end: unknown): Observable<Delivery> => of(end as ConnectionEnd)),
      ),
  watch: (endpoint, prefix, from) =>
    network
      .connect(endpoint, (target) => watched(target, prefix, from))
      .pipe(catchError((end: unknown) => throwError(() => asWatchError(end)))),
})

const deliveryIn = (outcome: BatchOutcome): Delivery => {
  switch (outcome._tag) {
    case 'Replied':
      return deliveryOf(outcome.replies)
    case 'NotLeader':
      return { _tag: 'Misdirected', leader: outcome.leader }
    case 'Indeterminate':
      return { _tag: 'Lost', message: 'the server does not know' }
  }
}

const disconnected = (message: string): WatchError => new WatchError({ _tag: 'Disconnected', message })

const watched = ({ gateway, server, clock }: Endpoint, prefix: Key, fromRevision: Revision | null): Observable<WatchMessage> => {
  const range = withPrefix(prefix)
  const begin = gateway.watch({ range, fromRevision })
  if (either.isLeft(begin))
    return throwError(() => (begin.left._tag === 'Compacted' ? new WatchError(begin.left) : disconnected(begin.left.limit)))
  return begin.right(of(false)).pipe(
    timeout({ first: waits.leaderWaitMs, scheduler: clock, with: () => throwError(() => disconnected('no leader is known')) }),
    map((changes) => messageOf(server, range, changes)),
  )
}

/** A server reports only that revisions were compacted. Any other error cuts the connection. */
const asWatchError = (end: unknown): WatchError =>
  end instanceof WatchError && end.reason._tag === 'Compacted' ? end : disconnected((end as { readonly message: string }).message)
