import type { IncomingMessage } from 'node:http'
import { map, type Observable, of } from 'rxjs'
import { anonymous } from '../../../src/kv/command.js'
import { rootGroup } from '../../../src/kv/part.js'
import { isAnswer, type KvResult } from '../../../src/kv/result.js'
import { type HttpAnswer, json } from '../../base/http/answer.js'
import { splitUrl } from '../../base/http/path.js'
import { present } from '../../base/rx/present.js'
import { readOfNothing } from '../../kv/gateway/request.js'
import { notRunning, refused } from './refused.js'
import { answerOf, answerOfOther } from './outcome.js'
import type { Asked } from './route.js'

/** True for the requests of a platform's probes. These have no client certificate. */
export const isProbe = ({ method, url = '' }: IncomingMessage): boolean =>
  (method === 'GET' || method === 'HEAD') && ['/livez', '/readyz'].includes(splitUrl(url).path)

/** True until the server has stopped. One without a leader is live: a restart would not help it. */
export const liveOf = ({ context: { options } }: Asked): Observable<HttpAnswer> =>
  of(present((options.groups ?? options.server).raft.stopped$) === null ? json(200, { ok: true }) : notRunning())

/** A probe gives up soon, so the answer must not come later. */
const readyWithinMs = 1_000

/**
 * True if this server can serve clients now: a leader has confirmed a ReadIndex, and this server has applied everything
 * up to it. That is a linearizable read that returns nothing. It writes nothing. A disk alarm is reported, but the
 * server stays ready: otherwise no client could reach it to delete.
 */
export const readyOf = ({ context }: Asked): Observable<HttpAnswer> => {
  const { gateway, closing$, options } = context
  const { server, groups } = options
  // Its store is not read yet, or it no longer takes new connections.
  if (closing$.value) return of(notRunning())
  // A machine without group 0 passes its requests on. It is ready when it knows the present map.
  if (groups !== null && groups.server(rootGroup) === undefined)
    return gateway
      .members(readyWithinMs)
      .pipe(
        map((outcome) =>
          outcome._tag === 'Listed' ? json(200, { ok: true, leader: gateway.leader(), alarms: [] }) : answerOfOther(outcome),
        ),
      )
  if (server.store().historyId === null) return of(notRunning())
  // A probe has no token. The store refuses its read for that only after it has applied the log.
  const answer = (read: KvResult): HttpAnswer =>
    isAnswer(read) || read._tag === 'AuthRefused'
      ? json(200, { ok: true, leader: gateway.leader(), alarms: server.store().alarms })
      : refused(read)
  return gateway
    .execute({ request: { caller: anonymous, command: readOfNothing }, token: null, timeoutMs: readyWithinMs })
    .pipe(map((outcome) => answerOf(outcome, answer)))
}
