import { either } from 'fp-ts'
import { defer, first, forkJoin, map, mergeMap, type Observable, of, throwError, timeout } from 'rxjs'
import { refusalToRead } from '../../../../../src/products/kv/auth/rights.js'
import { isRead } from '../../../../../src/products/kv/command.js'
import type { Revision } from '../../../../../src/products/kv/ids.js'
import { type Key, withPrefix } from '../../../../../src/products/service/key.js'
import { encodeRequest } from '../../../../../src/products/kv/requestCodec.js'
import { type KvResult, refusalMessage } from '../../../../../src/products/kv/result.js'
import { originOf } from '../../../../base/http/connector.js'
import { exchange, type Exchange } from '../../../../base/http/exchange.js'
import { repeatAfter } from '../../../../base/rx/repeating.js'
import { encodeRequests } from '../../batchCodec.js'
import { batchPath } from '../../client/http/deliveryIn.js'
import { deliveryOfExchange } from '../../client/http/httpTransport.js'
import { watchOver } from '../../client/http/watchClient.js'
import { disconnected } from '../../client/http/watchReader.js'
import { indeterminate } from '../../gateway/outcome.js'
import { hidesEarlierResult } from '../../gateway/ownSessions.js'
import { messageOf } from '../../memoryTransport.js'
import { isFailure } from '../../reply.js'
import { groupEndpoint, type WatchMessage } from '../../transport.js'
import { WatchError } from '../../watchError.js'
import type { HttpContext, Routed, RoutedRequest, Watcher } from '../httpContext.js'
import { uncertifiedHeader } from '../refused.js'
import type { Places } from './places.js'

/*
 * How a machine reaches one group for a client: by its own replica, or else at another machine, with the client's
 * token. Either way that group's users decide.
 */

/** A machine that is silent for so long is left, if a second attempt does no harm. The next one gets twice as long. */
const attemptMs = 2_000
const retryMs = 50
const maxAnswerBytes = 64 << 20

/** Executes a request in one group. Emits one outcome within its time limit. */
export const executeIn = (places: Places, group: number, asked: RoutedRequest): Observable<Routed> => {
  const { user: _, ...request } = asked.request
  const context = places.here(group)
  if (context === undefined) return executeElsewhere(places, group, { ...asked, request })
  const { users, gateway, options } = context
  const { token } = asked
  const execute = (): Observable<Routed> => {
    const user = users.userOf(token)
    return gateway.execute({ ...asked, request: user === undefined || user === 'InvalidToken' ? request : { ...request, user } })
  }
  if (users.isReady(token)) return execute()
  return canCheck(context, token, asked.consistency === 'stale').pipe(
    mergeMap((can) => (can ? execute() : of<Routed>({ _tag: 'NoLeader', waitedMs: options.leaderWaitMs }))),
  )
}

/** `isLastCheck`: as in a `Route`. */
const canCheck = ({ users }: HttpContext, token: string | null, isLastCheck: boolean): Observable<boolean> =>
  forkJoin([users.canCheck$(token), isLastCheck ? users.isKnown$ : of(true)]).pipe(map((all) => all.every(Boolean)))

/** The result of an attempt at another machine. */
type Attempt =
  | { readonly _tag: 'Ended'; readonly outcome: Routed }
  | { readonly _tag: 'NotDone'; readonly leader: string | null }
  | { readonly _tag: 'Unanswered' }

const executeElsewhere = (
  { context: { options, addresses, connector }, elsewhere }: Places,
  group: number,
  { request, token, consistency = 'linearizable', timeoutMs }: RoutedRequest,
): Observable<Routed> =>
  defer(() => {
    const { scheduler, leaderWaitMs, server } = options
    const reads = isRead(request.command)
    const isRepeatable = reads || request.caller._tag !== 'Anonymous' || request.command._tag === 'RenewLease'
    const headers = {
      'content-type': 'application/octet-stream',
      ...(token !== null && { authorization: `Bearer ${token}` }),
    }
    const batch = { method: 'POST', path: batchPath({ consistency }), headers, body: encodeRequests([encodeRequest(request)]) }
    const begunAt = scheduler.now()
    const unknown: Routed = reads ? { _tag: 'NoAnswer', waitedMs: timeoutMs } : indeterminate
    let [turn, unanswered] = [0, 0]
    let named: string | null = null

    const attempt = (): Observable<Attempt> => {
      const machines = [...elsewhere(group), server.id]
      const id = machines[turn++ % machines.length]!
      const url = named ?? addresses.urlOf(id)
      if (url === null) return of({ _tag: 'NotDone', leader: null })
      const leader = machines.find((one) => addresses.urlOf(one) === url) ?? null
      return exchange(connector, originOf(groupEndpoint(url, group)), batch, maxAnswerBytes).pipe(
        map((exchanged) => attemptOf(leader, exchanged)),
        timeout({
          first: isRepeatable ? attemptMs * 2 ** unanswered : timeoutMs,
          scheduler,
          with: () => of<Attempt>({ _tag: 'Unanswered' }),
        }),
      )
    }
    const outcomeAfter = (last: Attempt): Routed | null => {
      named = last._tag === 'NotDone' && named === null ? last.leader : null
      if (last._tag === 'Unanswered') return isRepeatable && ++unanswered > 0 ? null : unknown
      const mayBeApplied = unanswered > 0 && !reads
      if (last._tag === 'Ended')
        return mayBeApplied && (last.outcome._tag !== 'Replied' || hidesEarlierResult(last.outcome.result)) ? unknown : last.outcome
      return !mayBeApplied && scheduler.now() - begunAt >= leaderWaitMs ? { _tag: 'NoLeader', waitedMs: leaderWaitMs } : null
    }
    return defer(attempt).pipe(
      map(outcomeAfter),
      repeatAfter(() => (named === null ? retryMs : 0), scheduler),
      first((outcome) => outcome !== null),
      timeout({ first: timeoutMs, scheduler, with: () => of(unknown) }),
    )
  })

const attemptOf = (leader: string | null, exchanged: Exchange): Attempt => {
  const ended = (outcome: Routed): Attempt => ({ _tag: 'Ended', outcome })
  const replied = (result: KvResult): Attempt => ended({ _tag: 'Replied', result })
  // Its --client-ca lacks the authority of the servers. The client has a certificate, and can go there itself.
  if (exchanged._tag === 'Responded' && exchanged.headers[uncertifiedHeader] !== undefined) return ended({ _tag: 'NotLeader', leader })
  const delivery = deliveryOfExchange(leader ?? 'The leader', exchanged)
  switch (delivery._tag) {
    case 'Answered': {
      const [reply = indeterminate] = delivery.replies
      if (!isFailure(reply)) return replied(reply)
      return reply._tag === 'Overloaded' ? ended(reply) : { _tag: 'Unanswered' }
    }
    case 'Misdirected':
      return { _tag: 'NotDone', leader: delivery.leader }
    case 'NeverSent':
      return { _tag: 'NotDone', leader: null }
    case 'Busy':
      return ended({ _tag: 'Overloaded', limit: 'maxBufferedBytes' })
    case 'TooLarge':
      return replied({ _tag: 'Malformed', reason: delivery.message })
    case 'Denied':
      return replied({ _tag: 'AuthRefused', reason: 'status' in exchanged && exchanged.status === 401 ? 'UserEmpty' : 'PermissionDenied' })
    case 'Lost':
      // A server that cannot check the token yet says 503 before it reads the batch.
      return 'status' in exchanged && exchanged.status === 503 ? { _tag: 'NotDone', leader: null } : { _tag: 'Unanswered' }
  }
}

/** Watches one group as a `Transport` does. Each call goes to the next replica, if there is none here. */
export const watchIn = (
  places: Places,
  group: number,
  watcher: Watcher,
): ((prefix: Key, from: Revision | null) => Observable<WatchMessage>) => {
  const { options, addresses, connector } = places.context
  let turn = 0
  const watch = (prefix: Key, from: Revision | null): Observable<WatchMessage> => {
    const context = places.here(group)
    if (context !== undefined) return watchHere(context, watcher, prefix, from)
    const machines = places.elsewhere(group)
    const url = addresses.urlOf(machines[turn++ % machines.length] ?? '')
    if (url === null) return throwError(() => disconnected(`No machine is known to have group ${group}.`))
    const late = (): Observable<never> => throwError(() => disconnected(`${url} did not answer in time.`))
    return watchOver(connector, originOf(groupEndpoint(url, group)), prefix, from, watcher).pipe(
      timeout({ first: attemptMs, scheduler: options.scheduler, with: late }),
    )
  }
  return (prefix, from) => defer(() => watch(prefix, from))
}

const watchHere = (
  context: HttpContext,
  { token, paused$ }: Watcher,
  prefix: Key,
  fromRevision: Revision | null,
): Observable<WatchMessage> =>
  canCheck(context, token, true).pipe(
    mergeMap((can) => {
      const { users, gateway, options } = context
      if (!can) throw disconnected('This replica does not know the users yet.')
      const range = withPrefix(prefix)
      const shown = users.userOf(token)
      const user = shown === 'InvalidToken' ? undefined : shown
      const reason = refusalToRead(users.auth(), user, range)
      if (reason !== null) throw new WatchError({ _tag: 'Denied', message: refusalMessage({ _tag: 'AuthRefused', reason }) })
      const begin = gateway.watch({ range, fromRevision })
      if (either.isLeft(begin)) throw begin.left._tag === 'Compacted' ? new WatchError(begin.left) : disconnected(begin.left.limit)
      return begin.right(paused$).pipe(
        users.whileAllowed(user, range),
        map((changes) => messageOf(options.server, range, changes)),
      )
    }),
  )
