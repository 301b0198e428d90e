import type { IncomingMessage, ServerResponse } from 'node:http'
import {
  concat,
  defer,
  EMPTY,
  exhaustMap,
  filter,
  map,
  merge,
  type Observable,
  share,
  type Subscription,
  takeUntil,
  tap,
  timer,
} from 'rxjs'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { noMembers } from '../../../../src/raft/state/configuration.js'
import { present } from '../../../base/rx/present.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { assignChanges, Feed, type FeedEvent } from '../dashboard/feed.js'
import type { Dashboard, Member, StatusMetrics, Vitals } from '../dashboard/state.js'
import { shardsOf } from '../json/shards.js'
import { randomId } from '../../service/randomId.js'
import { alarmEvents, eventsOfGroups } from '../monitor/alarms.js'
import { type Happened, note } from '../dashboard/event.js'
import { happenings } from '../monitor/serverEvents.js'
import { type HttpAnswer, problem } from '../../../base/http/answer.js'
import { noSuchPath, notRunning } from './refused.js'
import { eventHeaders } from '../../../base/http/live.js'
import { survey } from './dashboardGroups.js'
import type { HttpContext } from './httpContext.js'
import { metricsOfMembers, silentUrls } from './memberMetrics.js'
import { pageAnswer, type PageFile } from './pages.js'
import { refusedByRights, tokenIn } from './rights.js'
import type { Asked, Route } from './route.js'
import { reply } from '../../../base/http/send.js'
import { stallTimer } from '../../../base/http/stallTimer.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/** The time between two looks at the members. Without a client that follows there are none. */
const lookMs = 1_000
/** The changes that a client may miss and still get as patches: about those of a minute. */
const maxSteps = 60
const maxNotes = 50
const maxFollowers = 32

/** The live part of the dashboard, at `/v1/dashboard`. */
export interface LiveDashboard {
  /** It collects the events of this server until this is unsubscribed. */
  readonly collecting: Subscription
  /** Sends the state of the cluster, and then its changes, as server-sent events. */
  readonly follow: (asked: Asked) => void
}

export const liveDashboard = (context: HttpContext): LiveDashboard => {
  const { server, cluster = null, scheduler } = context.options
  const now = wallNowOf(scheduler)
  const first: Dashboard = { cluster, server: server.id, at: now(), members: [], notes: [], ...withoutShards }
  const feed = new Feed(first, randomId(Math.random), maxSteps)
  /** The machines of a sharded store are asked with the token of the last one. */
  const followers = new Set<IncomingMessage>()
  const collecting = eventsOf(context, now).subscribe((happened) => feed.change(({ notes }) => note(notes, happened, maxNotes)))

  const looked$ = timer(0, lookMs, scheduler).pipe(
    exhaustMap(() => look(context, tokenIn([...followers].at(-1)!))),
    tap((seen) => feed.change((draft) => assignChanges(draft, { ...draft, ...seen, at: now() }))),
    share(),
  )
  // A page moves on when its server closes. It may ask no other server, so it learns here which ones close too.
  const parted$ = defer(() => silentUrls(context)).pipe(
    tap((silent) =>
      feed.change(({ members, machines }) => {
        for (const one of [...members, ...machines]) if (one.url !== null && silent.includes(one.url)) one.url = null
      }),
    ),
    share(),
  )

  const follow = ({ context, req, res, route }: Asked): void => {
    if (followers.size >= maxFollowers) return reply(context, res, tooMany)
    followers.add(req)
    const send = senderFor(context, req, res, feed)
    const next = (): void => {
      // The user may have lost the right since the last look.
      const refusal = refusedByRights(context, req, route)
      if (refusal !== null) end(refusal)
      else if (req.method === 'HEAD') res.writeHead(200, eventHeaders).end()
      else send()
    }
    const end = (why: HttpAnswer): void => (res.headersSent ? void res.end() : reply(context, res, why))
    const complete = (): void => end(notRunning())
    res.on('close', () => followers.delete(req))
    const live$ = looked$.pipe(takeUntil(context.closing$.pipe(filter((isClosing) => isClosing))))
    const last$ = defer(() => (res.headersSent ? parted$ : EMPTY))
    subscribeFor(res, concat(live$, last$), { next, complete })
  }
  return { collecting, follow }
}

const withoutShards = { shards: null, groups: [], machines: [] } as const

/** Asks all members, and in a sharded store those of all groups. Emits once. */
const look = (context: HttpContext, token: string | null): Observable<Pick<Dashboard, 'members' | keyof typeof withoutShards>> => {
  const { server, groups } = context.options
  const shards = groups && present(groups.map$)
  if (groups === null || shards === null || shards.groups.length === 0) {
    const configuration = present(server.raft.configuration$) ?? noMembers
    return metricsOfMembers(context, configuration).pipe(map((members) => ({ members, ...withoutShards })))
  }
  return survey(context, groups, shards, token).pipe(
    map(({ machines, members }) => ({
      members: members.get(server.group) ?? [],
      shards: shardsOf(shards),
      groups: Array.from(members, ([group, all]) => ({ group, members: all.map(withVitals) })),
      machines,
    })),
  )
}

const withVitals = ({ figures, ...member }: Member): Member<Vitals> => ({ ...member, figures: figures && vitalsOf(figures) })

const vitalsOf = ({ role, term, leader, commitIndex, storageBytes, keys, alarms, hashAlarms = [] }: StatusMetrics): Vitals => ({
  role,
  term,
  leader,
  commitIndex,
  storageBytes,
  keys,
  alarms,
  hashAlarms,
})

/** The events of this server. The dashboard of a machine has those of all its replicas. */
const eventsOf = ({ options: { server, groups, scheduler } }: HttpContext, now: () => number): Observable<Happened> =>
  groups === null || server.group !== rootGroup
    ? merge(happenings(server.raft, now, scheduler), alarmEvents(server, now))
    : eventsOfGroups(groups, now, scheduler)

export const onFollow: Route['answer'] = (asked) => {
  if (asked.dashboard === null) reply(asked.context, asked.res, noSuchPath)
  else asked.dashboard.follow(asked)
}

/** Answers with a file of the page that shows it. */
export const onPage =
  (file: PageFile): Route['answer'] =>
  ({ context, dashboard, req, res }) =>
    reply(context, res, dashboard === null ? noSuchPath : pageAnswer(file, req))

/**
 * Sends the updates at each call, unless the client has not read the last ones. So a slow client gets later what it
 * missed in one piece, or the whole state. A client that reads nothing is disconnected after `watchStallMs`.
 */
const senderFor = ({ options }: HttpContext, { headers }: IncomingMessage, res: ServerResponse, feed: Feed<Dashboard>): (() => void) => {
  const lastSeen = headers['last-event-id']
  let seen = typeof lastSeen === 'string' ? lastSeen : null
  let isFull = false
  const client = stallTimer(options.scheduler, res, options.watchStallMs, () => res.destroy())
  res.on('drain', () => {
    client.end()
    isFull = false
  })
  return () => {
    const update = isFull ? null : feed.since(seen)
    if (update === null) return
    seen = update.id
    if (!res.headersSent) res.writeHead(200, eventHeaders)
    isFull = !res.write(eventOf(update))
    if (isFull) client.begin()
  }
}

const eventOf = (update: FeedEvent<Dashboard>): string =>
  update._tag === 'State'
    ? `event: state\nid: ${update.id}\ndata: ${JSON.stringify(update.state)}\n\n`
    : `event: patches\nid: ${update.id}\ndata: ${JSON.stringify(update.patches)}\n\n`

const tooMany: HttpAnswer = problem(
  429,
  'Overloaded',
  `${maxFollowers} pages follow this server already: close one, or open the dashboard of another server.`,
  { 'retry-after': '1' },
)
