import type { IncomingMessage } from 'node:http'
import { concat, defer, filter, first, map, merge, NEVER, type Observable, of, tap, timeout } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { isAnswer, type KvAnswer, type KvResult } from '../../../../src/products/kv/result.js'
import { groupIn, noMap } from '../../../../src/products/kv/shards/map.js'
import { type HttpAnswer, json, problem, soon } from '../../../base/http/answer.js'
import { splitUrl } from '../url.js'
import { present } from '../../../base/rx/present.js'
import { repeatAfter } from '../../../base/rx/repeating.js'
import { readOfNothing } from '../gateway/request.js'
import { isFailure } from '../reply.js'
import type { KvServer } from '../server/kvServer.js'
import { alarmsOf, failureOf } from '../shards/health.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import { otherHistoryOf, serverHealth } from '../monitor/health.js'
import type { HttpContext } from './httpContext.js'
import { noLeader, notRunning, refused } from './refused.js'
import { answerOf } from './outcome.js'
import type { Asked } from './route.js'

/** True for the requests of a platform's probes. These have no client certificate. */
export const isProbe = ({ method, url = '' }: IncomingMessage): boolean =>
  (method === 'GET' || method === 'HEAD') && ['/livez', '/readyz'].includes(splitUrl(url).path)

/** True until the server has stopped. One without a leader is live: a restart would not help it. */
export const liveOf = ({ context: { options, gateway } }: Asked): Observable<HttpAnswer> =>
  of(serverHealth(options, gateway).isLive ? json(200, { ok: true }) : notRunning())

/** True if this server can serve clients: it knows a leader. */
export const healthyOf = ({ context: { options, gateway } }: Asked): Observable<HttpAnswer> => {
  const { leader } = serverHealth(options, gateway)
  return of(
    leader === null
      ? problem(503, 'NoLeader', 'No leader is known here: check that a majority runs.', soon)
      : json(200, { ok: true, leader }),
  )
}

/** A probe gives up soon, so the answer must not come later. */
const readyWithinMs = 1_000

/**
 * True if this server can serve clients now: a leader has confirmed a ReadIndex, and this server has applied everything
 * up to it. That is a linearizable read that returns nothing. It writes nothing. A disk alarm is reported, but the
 * server stays ready: otherwise no client could reach it to delete.
 */
export const readyOf = ({ context }: Asked): Observable<HttpAnswer> => {
  const { gateway, closing$, options, machine } = context
  const { server } = options
  if (closing$.value) return of(notRunning())
  if (machine !== null) return machineReady(context, machine)
  if (server.store().historyId === null || otherHistoryOf(server.raft) !== null) {
    // No read could succeed. An autopilot knows what a store that has not begun waits for.
    const { reason } = serverHealth(options, gateway)
    return of(reason === null ? notRunning() : notReady(reason))
  }
  const answer = (read: KvResult): HttpAnswer => {
    if (!isRead(read)) return refused(read)
    const { reason, leader, alarms } = serverHealth(options, gateway)
    return reason === null ? json(200, { ok: true, leader, alarms }) : notReady(reason)
  }
  return gateway.execute({ request: aRead, timeoutMs: readyWithinMs }).pipe(map((outcome) => answerOf(outcome, answer)))
}

const notReady = (reason: string): HttpAnswer => problem(503, 'NotReady', reason, soon)

const aRead = { caller: anonymous, command: readOfNothing }

/** A probe has no token. The store refuses its read for that only after it has applied the log. */
const isRead = (read: KvResult): read is KvAnswer | Extract<KvResult, { readonly _tag: 'AuthRefused' }> =>
  isAnswer(read) || read._tag === 'AuthRefused'

/** The replicas that have answered a read since they started. */
const caughtUp = new WeakSet<KvServer>()

/** The interval at which a replica without a leader is asked again. */
const againMs = 100

/**
 * A machine of a sharded store is ready when each of its voting replicas has caught up, so that the next machine may be
 * restarted. From then on, one group or the map must answer. So a group that loses its majority does not take the
 * machines of all other groups out of service.
 */
const machineReady = ({ gateway, options: { scheduler } }: HttpContext, machine: ShardedServer): Observable<HttpAnswer> => {
  const servers = [...present(machine.servers$)!.values()]
  const [failure] = servers.flatMap((server) => (failureOf(server) === null ? [] : [server.group]))
  if (failure !== undefined)
    return of(problem(503, 'ReplicaStopped', `The replica of group ${failure} has stopped. \`rxraft status\` and the log say why.`))
  const [otherHistory] = [machine, ...servers].flatMap(({ raft }) => otherHistoryOf(raft) ?? [])
  if (otherHistory !== undefined) return of(notReady(otherHistory))
  const shards = present(machine.map$) ?? noMap
  const voting = servers.filter(({ group }) => {
    const known = groupIn(shards, group)
    return shards.epoch === 0 || (known?.keys === 'Held' && known.replicas[machine.id] === 'Member' && known.wanted.includes(machine.id))
  })
  const behind = (): ReadonlyArray<number> => voting.filter((server) => !caughtUp.has(server)).map(({ group }) => group)
  const readAt = (server: KvServer): Observable<unknown> =>
    defer(() => server.submit(aRead)).pipe(
      repeatAfter(againMs, scheduler),
      first((reply) => !isFailure(reply) && isRead(reply)),
      tap(() => caughtUp.add(server)),
    )
  const late = (): HttpAnswer =>
    behind().length === 0
      ? noLeader(readyWithinMs)
      : problem(503, 'NoLeader', `Group ${behind().join(', ')} has not caught up here: check that a majority of its machines runs.`, soon)
  const mapRead$ = gateway.members(readyWithinMs).pipe(filter(({ _tag }) => _tag === 'Listed'))
  return concat(merge(mapRead$, ...voting.map(readAt)), NEVER).pipe(
    first(() => behind().length === 0),
    map(() => json(200, { ok: true, leader: gateway.leader(), alarms: alarmsOf(servers) })),
    timeout({ first: readyWithinMs, scheduler, with: () => of(late()) }),
  )
}
