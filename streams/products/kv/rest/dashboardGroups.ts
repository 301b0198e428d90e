import { either } from 'fp-ts'
import * as t from 'io-ts'
import { defer, EMPTY, forkJoin, from, map, mergeMap, type Observable, of, toArray } from 'rxjs'
import type { ShardGroup, ShardMap } from '../../../../src/products/kv/shards/map.js'
import { originOf } from '../../../base/http/connector.js'
import { type Exchange, exchange } from '../../../base/http/exchange.js'
import { type MachineView, type Member, StatusMetrics } from '../dashboard/state.js'
import { peersOf } from '../gateway/peers.js'
import { decodeJson } from '../question.js'
import type { ShardedServer } from '../shards/shardedServer.js'
import type { HttpContext } from './httpContext.js'
import { orSilent } from './memberMetrics.js'

/** The requests that are in flight to one machine. */
const maxRequests = 16
const maxAnswerBytes = 1 << 20

/** The machines of a sharded store, and the members of each group, by its number. */
export interface Survey {
  readonly machines: ReadonlyArray<MachineView>
  readonly members: ReadonlyMap<number, ReadonlyArray<Member>>
}

/**
 * Asks every replica that the map names. A group that this machine has is asked over the connections of its log, and
 * any other over HTTP, with `token`. Emits once. Never fails.
 */
export const survey = (context: HttpContext, here: ShardedServer, shards: ShardMap, token: string | null): Observable<Survey> =>
  forkJoin(
    Object.keys(shards.machines)
      .sort()
      .map((id) => surveyOfMachine({ context, here, token, id }, shards)),
  ).pipe(
    map((all) => ({
      machines: all.map(({ machine }) => machine),
      members: new Map(shards.groups.map(({ group }) => [group, all.flatMap(({ members }) => members.get(group) ?? [])])),
    })),
  )

interface Asking {
  readonly context: HttpContext
  readonly here: ShardedServer
  readonly token: string | null
  /** The machine that is asked. */
  readonly id: string
}

const surveyOfMachine = (
  asking: Asking,
  { groups }: ShardMap,
): Observable<{ readonly machine: MachineView; readonly members: ReadonlyMap<number, Member> }> => {
  const { context, here, id } = asking
  const url = context.addresses.urlOf(id)
  const { scheduler } = context.options
  const own = groups.filter(({ replicas }) => Object.hasOwn(replicas, id))
  const memberIn = ({ group, replicas }: ShardGroup, figures$: Observable<StatusMetrics>): Observable<readonly [number, Member]> =>
    orSilent(figures$, scheduler).pipe(map((figures) => [group, { id, url, votes: replicas[id] === 'Member', figures }]))
  const overLog = new Map(
    own.flatMap((one) => {
      const server = here.server(one.group)
      const figures$ = server === undefined ? null : peersOf({ server, scheduler }).metrics(id)
      return figures$ === null ? [] : [[one, figures$] as const]
    }),
  )
  // The machine's status is asked first. So a silent machine costs one timeout, and not one for each group.
  const status$ = id === here.id ? of(null) : orSilent(statusAt(asking, ''), scheduler)
  const overHttp$ = status$.pipe(
    mergeMap((answer) => {
      const status = answer?._tag === 'Responded' ? answer.status : null
      return from(own.filter((one) => !overLog.has(one))).pipe(
        mergeMap((one) => memberIn(one, status === null ? EMPTY : figuresAt(asking, one.group)), maxRequests),
        toArray(),
        map((members) => ({ status, members })),
      )
    }),
  )
  const overLog$ = from(overLog).pipe(
    mergeMap(([one, figures$]) => memberIn(one, figures$)),
    toArray(),
  )
  return forkJoin([overHttp$, overLog$]).pipe(
    map(([{ status, members }, asked]) => {
      const answers = id === here.id || status !== null || asked.some(([, { figures }]) => figures !== null)
      const refuses = members.length > 0 && (status === 401 || status === 403)
      return { machine: { id, url, answers, refuses }, members: new Map([...members, ...asked]) }
    }),
  )
}

const statusAt = ({ context: { connector, addresses }, token, id }: Asking, group: string): Observable<Exchange> =>
  defer(() => {
    const url = addresses.urlOf(id)
    const headers = token === null ? {} : { authorization: `Bearer ${token}` }
    const request = { method: 'GET', path: `${group}/v1/status`, headers, body: new Uint8Array(0) }
    return url === null ? EMPTY : exchange(connector, originOf(url), request, maxAnswerBytes)
  })

const figuresAt = (asking: Asking, group: number): Observable<StatusMetrics> =>
  statusAt(asking, `/groups/${group}`).pipe(
    mergeMap((answer) => {
      const status = answer._tag === 'Responded' ? decodeJson(answer.body) : null
      const figures = StatusMetrics.decode(status)
      // A machine without that replica passes the request on to the leader.
      return t.type({ id: t.literal(asking.id) }).is(status) && either.isRight(figures) ? [figures.right] : []
    }),
  )
