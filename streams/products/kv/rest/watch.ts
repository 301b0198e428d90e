import { either } from 'fp-ts'
import { EMPTY, filter, takeUntil, timeout } from 'rxjs'
import { refusalToRead } from '../../../../src/products/kv/auth/rights.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { key, withPrefix } from '../../../../src/products/service/key.js'
import type { KvStore } from '../../../../src/products/kv/store.js'
import type { Changes } from '../server/watch.js'
import { WatchError } from '../watchError.js'
import type { WatchRefusal } from '../gateway/watches.js'
import { type HttpAnswer, overloaded, problem } from '../../../base/http/answer.js'
import { noLeader, notRunning, refused } from './refused.js'
import { eventHeaders } from '../../../base/http/live.js'
import { eventStream } from './eventStream.js'
import { positionIn, routedWatch } from './router/routedWatch.js'
import { userIn } from './rights.js'
import { reply } from '../../../base/http/send.js'
import type { Route } from './route.js'
import { naturalIn, parameters } from '../url.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/**
 * A watch as server-sent events. The client's socket is its only buffer: while it is full, the watch reads no further
 * in the history. A client that reads nothing for too long, or falls too far behind, is disconnected. It can resume
 * with the last id that it saw.
 */
export const onWatch: Route['answer'] = (request) => {
  const { context, req, res, query } = request
  const { router, gateway, closing$, options, users } = context
  const { leaderWaitMs, scheduler } = options
  const bad = (sentence: string): void => reply(context, res, problem(400, 'BadRequest', sentence))

  const asked = parameters(query, ['prefix', 'from'])
  if (either.isLeft(asked)) return bad(asked.left)
  // A browser that reconnects sends the same URL and adds the last id that it saw.
  const lastSeen = req.headers['last-event-id']
  const prefix = asked.right.prefix ?? key('')
  const position = router === undefined ? null : positionIn(typeof lastSeen === 'string' ? lastSeen : (asked.right.from ?? ''))
  if (router !== undefined && position !== null) return routedWatch(request, router, prefix, position)
  const seen = typeof lastSeen === 'string' ? naturalIn(lastSeen) : undefined
  const from = asked.right.from === undefined ? undefined : naturalIn(asked.right.from)
  if (seen === null || (from === null && seen === undefined)) return bad('from and last-event-id are whole numbers.')
  const first = seen === undefined ? from : seen + 1
  const fromRevision = first === undefined || first === null ? null : revision(first)
  if (router !== undefined) return routedWatch(request, router, prefix, fromRevision)
  const range = withPrefix(prefix)
  const { user } = userIn(context, req)
  const reason = refusalToRead(options.server.store().auth, user, range)
  if (reason !== null) return reply(context, res, refused({ _tag: 'AuthRefused', reason }))
  const begin = gateway.watch({ range, fromRevision })
  if (either.isLeft(begin)) return reply(context, res, refusalOf(begin.left))

  const events = eventStream(context, res, range)
  const emit = (changes: Changes): void => {
    if (!res.headersSent) res.writeHead(200, headersFor(options.server.store()))
    if (req.method === 'HEAD') res.end()
    else events.send(changes)
  }
  const notBegun = (): void => {
    const isRunning = options.server.store().historyId !== null && !closing$.value
    reply(context, res, isRunning ? noLeader(leaderWaitMs) : notRunning())
  }
  const changes$ = begin
    .right(events.paused$)
    .pipe(
      users.whileAllowed(user, range),
      timeout({ first: leaderWaitMs, scheduler, with: () => EMPTY }),
      takeUntil(closing$.pipe(filter((isClosing) => isClosing))),
    )
  subscribeFor(res, changes$, {
    next: emit,
    error: (error: unknown) => {
      if (!(error instanceof WatchError)) throw error
      if (error.reason._tag === 'Compacted') events.fail(error.reason)
      else events.cut()
    },
    complete: () => (res.headersSent ? events.end() : notBegun()),
  })
}

/** The first message of a watch says from where it goes on. The revision belongs to the history in the headers. */
const headersFor = ({ historyId }: KvStore): Readonly<Record<string, string>> => ({
  ...eventHeaders,
  ...(historyId !== null && { 'rxraft-history': historyId }),
})

const refusalOf = (refusal: WatchRefusal): HttpAnswer => (refusal._tag === 'Overloaded' ? overloaded(refusal.limit) : refused(refusal))
