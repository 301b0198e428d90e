import type { IncomingMessage, ServerResponse } from 'node:http'
import { map, mergeMap, type Observable, of } from 'rxjs'
import { either } from 'fp-ts'
import type { HttpAnswer } from '../../../base/http/answer.js'
import { allowOrigin, preflightAnswer } from '../../../base/http/cors.js'
import { refusedBySender } from '../../../base/http/hosts.js'
import { reply } from '../../../base/http/send.js'
import type { Histogram } from '../../../server/metrics/durations.js'
import type { LiveDashboard } from './dashboard.js'
import type { HttpContext, TimedMethod } from './httpContext.js'
import { refusedIfOutvoted } from './outvoted.js'
import { isProbe } from './ready.js'
import { noLeader } from './refused.js'
import { answerTo, refusedByRights, refusedCaller, tokenIn } from './rights.js'
import type { Asked } from './route.js'
import { routeOf } from './routes.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { logIn, type Login } from '../auth/logIn.js'
import { withoutToken } from './users.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/** Answers any request. Without `dashboard`, its paths are unknown. */
export const handler =
  (context: HttpContext, dashboard: LiveDashboard | null) =>
  (req: IncomingMessage, res: ServerResponse): void => {
    const { options, addresses } = context
    const refusal = (isProbe(req) ? null : refusedCaller(context, req)) ?? refusedBySender(req, options, addresses)
    if (refusal !== null) return reply(context, res, refusal)
    allowOrigin(options.corsOrigins, req, res)
    const found = preflightAnswer(req) ?? routeOf(req.method ?? 'GET', req.url ?? '/')
    if ('status' in found) return reply(context, res, found)
    const asked = { context, dashboard, req, res, ...found }
    const scraper = scraperOf(asked)
    if (scraper !== null) subscribeFor(res, refusedScraper(asked, scraper), (refused) => answer(asked, refused))
    else
      subscribeFor(res, canCheckUser(asked), (can) =>
        can ? answer(asked, refusedByRights(context, req, asked.route)) : reply(context, res, noLeader(options.leaderWaitMs)),
      )
  }

/** Emits false if this server is too far behind to say who asks. A 401 would then make a client drop a valid token. */
const canCheckUser = (asked: Asked): Observable<boolean> => {
  const { context, req, route } = asked
  const { users } = context
  const canCheckToken$ = users.canCheck$(tokenIn(req))
  if (needsUsers(asked)) return users.isKnown$.pipe(mergeMap((isKnown) => (isKnown ? canCheckToken$ : of(false))))
  if (route.right !== null && route.isLocal !== true) return canCheckToken$
  return canCheckToken$.pipe(map((can) => can || refusedByRights(context, req, route) === null))
}

const needsUsers = ({ route: { isLastCheck }, query }: Asked): boolean =>
  isLastCheck === 'stale' ? query.includes('consistency=') : isLastCheck === true

const answer = (asked: Asked, refusedUser: HttpAnswer | null): void => {
  const { context, req, res, route } = asked
  const refusal = refusedUser ?? refusedIfOutvoted(asked)
  if (refusal !== null) return reply(context, res, refusal)
  if (route.isStream !== true) timeAnswer(context, req, res)
  route.answer(asked)
}

const timeAnswer = ({ options: { scheduler }, counted }: HttpContext, { method }: IncomingMessage, res: ServerResponse): void => {
  const times = counted.answerTimes[method as TimedMethod] as Histogram | undefined
  if (times === undefined) return
  const at = scheduler.now()
  res.once('finish', () => times.add(scheduler.now() - at))
}

/*
 * Prometheus cannot log in, and a token of the store expires. So `/metrics` also takes a name and a password (RFC
 * 7617). They are checked here and need no leader, because metrics matter most during an outage.
 */

/** The name and the password of a request for the metrics; null if it is none, or has none. */
const scraperOf = ({ route, req }: Asked): Login | null => {
  const [, encoded] = (route.path === '/metrics' && /^Basic +(\S+)$/i.exec(req.headers.authorization ?? '')) || []
  const [, name, password = ''] = /^([^:]*):(.*)$/s.exec(Buffer.from(encoded ?? '', 'base64').toString()) ?? []
  return name === undefined ? null : { name, password }
}

/** Emits once: the refusal of this user, or null. The password of a user of `--users` is its token. */
const refusedScraper = ({ context }: Asked, login: Login): Observable<HttpAnswer | null> => {
  const { access, users, options } = context
  if (users.auth().isEnabled)
    return logIn(() => ({ auth: users.auth() }), login, wallNowOf(options.scheduler)).pipe(
      map((token) => (either.isLeft(token) ? withoutToken(token.left) : null)),
    )
  const isKnown = access.isOpen || access.knows(login.name, login.password)
  return of(isKnown ? answerTo(access.denial(login.password, 'read')) : withoutToken('AuthFailed'))
}
