import { catchError, defer, filter, interval, map, merge, mergeMap, type Observable, of, take } from 'rxjs'
import type { Delivery } from '../transport.js'
import type { Operation } from './operation.js'
import type { ClientOptions, ClientTuning } from './options.js'

/** An attempt has so many periods. Between two of them, another server is asked for the leader. */
const periods = 8

/**
 * Sends requests to a server, and emits their fate. A machine that has lost power or hangs says nothing. So while the
 * answer is late, one server after another gets an empty batch. If it names another leader, the wait ends. A server
 * may name a former leader for long, so an operation that was late once waits for the whole attempt.
 *
 *   n1        a-------------   no answer
 *   n2        ----?---------   "n1 leads"
 *   n3        --------?-----   "n2 leads"
 *   delivery  --------(x|)     lost
 */
export const attempt = (
  { transport, endpoints, scheduler, attemptTimeoutMs }: ClientOptions & ClientTuning,
  to: string,
  requests: ReadonlyArray<Uint8Array>,
  operations: ReadonlyArray<Operation>,
): Observable<Delivery> => {
  const send = (endpoint: string, batch: typeof requests): Observable<Delivery> =>
    defer(() => transport.send(endpoint, batch)).pipe(catchError((error: unknown) => of(lost(String(error)))))
  const mayGiveUp = operations.every((operation) => operation.isRepeatable() && !operation.wasLate)
  const others = endpoints.filter((endpoint) => mayGiveUp && endpoint !== to)
  const late$ = interval(attemptTimeoutMs / periods, scheduler).pipe(
    mergeMap((n) => (n === periods - 1 ? [null] : others.length ? send(others[n % others.length]!, []) : [])),
    filter((said) => said === null || (said._tag === 'Misdirected' && (said.leader ?? to) !== to)),
    map(() => {
      for (const operation of operations) operation.wasLate = true
      return lost(`${to} did not answer in time`)
    }),
  )
  return merge(send(to, requests), late$).pipe(take(1))
}

const lost = (message: string): Delivery => ({ _tag: 'Lost', message })
