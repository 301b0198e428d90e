import { catchError, defer, exhaustMap, filter, map, merge, mergeMap, type Observable, of, take, timer } from 'rxjs'
import type { Delivery } from '../transport.js'
import type { Operation } from './operation.js'
import type { ClientOptions, ClientTuning } from './options.js'
import type { ServerChoice } from './serverChoice.js'

/** An attempt has so many periods. After each of them, the other servers are asked for the leader. */
const periodsForLeader = 8
/** A server that is only a guess gets less time than one that has answered as the leader. */
const periodsForGuess = 32

/**
 * Sends requests to the chosen server, and emits their fate. A machine that has lost power or hangs says nothing, and
 * one that starts says little. So while the answer is late, the other servers get empty batches. If one of them knows a
 * better server, the wait ends. It may be wrong for long. So an operation leaves a server a second time only for one
 * that says itself that it leads, and that it has not left too.
 *
 *   n1        a-------------   no answer
 *   n2        ----?---?-----   "n1 leads", and then "n3 leads"
 *   delivery  --------(x|)     lost
 */
export const attempt = (
  { transport, endpoints, scheduler, attemptTimeoutMs }: ClientOptions & ClientTuning,
  choice: ServerChoice,
  requests: ReadonlyArray<Uint8Array>,
  operations: ReadonlyArray<Operation>,
): Observable<Delivery> => {
  const to = choice.target
  const periodMs = attemptTimeoutMs / (choice.isSearching ? periodsForGuess : periodsForLeader)
  const send = (endpoint: string, batch: typeof requests): Observable<Delivery> =>
    defer(() => transport.send(endpoint, batch)).pipe(catchError((error: unknown) => of(lost(String(error)))))
  const mayGiveUp = operations.every((operation) => operation.isRepeatable())
  const others = endpoints.filter((endpoint) => mayGiveUp && endpoint !== to)
  const wasLeft = (server: string): boolean => operations.some(({ lateAt }) => lateAt?.has(server))
  const knowsBetter = (other: string): Observable<unknown> =>
    timer(0, periodMs, scheduler).pipe(
      exhaustMap(() => send(other, [])),
      filter((said) => (!wasLeft(to) || (said._tag === 'Answered' && !wasLeft(other))) && choice.hear(other, said, to)),
    )
  const late$ = timer(periodMs, scheduler).pipe(
    mergeMap(() => merge(timer(attemptTimeoutMs - periodMs, scheduler), ...others.map(knowsBetter))),
    map(() => {
      for (const operation of operations) (operation.lateAt ??= new Set()).add(to)
      return lost(`${to} did not answer in time`)
    }),
  )
  return merge(send(to, requests), late$).pipe(take(1))
}

const lost = (message: string): Delivery => ({ _tag: 'Lost', message })
