import type { IncomingMessage, ServerResponse } from 'node:http'
import { map, mergeMap, type Observable, of } from 'rxjs'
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
import { refusedByRights, refusedCaller, tokenIn } from './rights.js'
import type { Asked } from './route.js'
import { routeOf } from './routes.js'
import { refusedScraper, scraperOf } from './scraper.js'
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
