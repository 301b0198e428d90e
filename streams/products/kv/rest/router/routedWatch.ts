import { concatMap, filter, first, map, takeUntil } from 'rxjs'
import { type Revision, revision } from '../../../../../src/products/kv/ids.js'
import type { Key } from '../../../../../src/products/service/key.js'
import { type HttpAnswer, overloaded, problem } from '../../../../base/http/answer.js'
import { eventHeaders } from '../../../../base/http/live.js'
import { naturalIn } from '../../url.js'
import { subscribeFor } from '../../../../base/http/requestScope.js'
import { reply } from '../../../../base/http/send.js'
import { Refused } from '../../router/groups.js'
import { type Position, watchPrefix } from '../../router/watches.js'
import type { WatchMessage } from '../../transport.js'
import { WatchError } from '../../watchError.js'
import { eventStream } from '../eventStream.js'
import { type Router, Unanswered } from '../httpContext.js'
import { answerOfOther } from '../outcome.js'
import { noLeader, notRunning, refused } from '../refused.js'
import { tokenIn } from '../rights.js'
import type { Asked } from '../route.js'

/** The id of an event: a revision, or over several groups that of each, as in `0:17,2:5`. */
const idOf = (position: Position): string =>
  position.size === 1 ? `${[...position.values()][0]!}` : [...position].map(([group, at]) => `${group}:${at}`).join(',')

/** The position in the id of an event over several groups; null for any other text. */
export const positionIn = (id: string): Position | null => {
  const pairs = id.split(',').map((pair) => pair.split(':').map(naturalIn))
  const isValid = pairs.length > 1 && pairs.every((pair) => pair.length === 2 && !pair.includes(null))
  return isValid ? new Map(pairs.map(([group, at]) => [group!, revision(at!)])) : null
}

/** A watch of all groups that have keys with the prefix. They read no further while the client's socket is full. */
export const routedWatch = ({ context, req, res }: Asked, router: Router, prefix: Key, from: Revision | Position | null): void => {
  const { options, closing$, gateway } = context
  if (gateway.counts().watches >= options.maxWatches) return reply(context, res, overloaded('maxWatches'))
  const events = eventStream(context, res)
  const groups = router.groupsFor({ token: tokenIn(req), paused$: events.paused$ })
  const [outermost] = from === null || typeof from === 'number' ? [] : from.keys()
  if (
    outermost !== undefined &&
    outermost !== 0 &&
    groups.parts.all.some((part) => part.group === outermost && !prefix.startsWith(part.prefix))
  )
    return reply(context, res, problem(400, 'BadRequest', 'This id is from a watch of another prefix: give that prefix, or begin anew.'))

  const free$ = events.paused$.pipe(first((isPaused) => !isPaused))
  const sent$ = watchPrefix(groups, prefix, from).pipe(
    map(({ message, position }) => ({ message, id: idOf(position) })),
    concatMap((one) => free$.pipe(map(() => one))),
    takeUntil(closing$.pipe(filter((isClosing) => isClosing))),
  )
  const send = ({ message: { revision: at, events: changed, history }, id }: { message: WatchMessage; id: string }): void => {
    if (!res.headersSent) res.writeHead(200, { ...eventHeaders, ...(history !== undefined && { 'rxraft-history': history }) })
    if (req.method === 'HEAD') res.end()
    else
      events.send(
        {
          revision: at,
          changes: changed.map((one) => (one._tag === 'Put' ? { key: one.kv.key, kv: one.kv } : { key: one.key, kv: null })),
        },
        id,
      )
  }
  subscribeFor(res, sent$, {
    next: send,
    error: (error: unknown) => {
      if (!res.headersSent) reply(context, res, refusalOf(error, options.leaderWaitMs))
      else if (!(error instanceof WatchError)) throw error
      else if (error.reason._tag === 'Compacted') events.fail(error.reason)
      else events.cut()
    },
    complete: () => (res.headersSent ? events.end() : reply(context, res, notRunning())),
  })
}

const refusalOf = (error: unknown, leaderWaitMs: number): HttpAnswer => {
  if (error instanceof Refused) return refused(error.refusal)
  if (error instanceof Unanswered) return error.outcome._tag === 'NotLeader' ? noLeader(leaderWaitMs) : answerOfOther(error.outcome)
  if (!(error instanceof WatchError)) throw error
  const { reason } = error
  if (reason._tag === 'Denied') return problem(403, 'Forbidden', reason.message)
  return reason._tag === 'Disconnected' || reason._tag === 'TooSlow' ? noLeader(leaderWaitMs) : refused(reason)
}
