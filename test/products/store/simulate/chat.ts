import * as t from 'io-ts'
import { interval, map, type Observable, switchMap, takeUntil, timer } from 'rxjs'
import { decline, infiniteQuery, queryFor, slice, type StateOf, table } from '../../../../streams/store.js'
import type { SimulatedApp, SimulatedUser } from '../../../../streams/products/store/simulate/application.js'
import { seeded } from '../../../../streams/testing/random.js'
import { oneOf } from '../../../../streams/testing/simulate/random.js'
import { where } from '../../../../streams/ws.js'

/* An application with each kind of query. Its rooms are few and its windows small, so most commands concern one. */

const names = ['ann', 'ben', 'cleo']
const rooms = ['red', 'blue']
const ids = Array.from({ length: 12 }, (_, i) => `m${i}`)

const Seat = t.type({ room: t.string, user: t.string })
const Message = t.type({ id: t.string, room: t.string, rank: t.number })

export const chat = slice({
  name: 'chat',
  initial: {
    members: table<t.TypeOf<typeof Seat>>().index('user'),
    messages: table<{ room: string; rank: number; author: string }>().index('place', ['room', 'rank']).index('own', ['author', 'room']),
  },
  reducers: (reducer) => ({
    joined: reducer(Seat, ({ members }, { room, user }) => members.set(`${room}/${user}`, { room, user })),
    removed: reducer(Seat, ({ members }, { room, user }) => void members.delete(`${room}/${user}`)),
    /** Adds a message, or moves it within its room or to another one. */
    put: reducer(Message, ({ members, messages }, { id, room, rank }, { user }) =>
      members.has(`${room}/${user}`) ? messages.set(id, { room, rank, author: user! }) : decline('no member'),
    ),
    /** A page can show it only while it has the message. */
    moved: reducer(t.type({ id: t.string, room: t.string }), ({ messages }, { id, room }) =>
      messages.has(id) ? void (messages.get(id)!.room = room) : decline('no message'),
    ),
    deleted: reducer(t.string, ({ messages }, id) => void messages.delete(id)),
  }),
})

const slices = { chat }
type State = StateOf<typeof slices>

const query = queryFor<State>()
const Page = t.type({ room: t.string, after: t.union([t.string, t.null]) })
const isMember = ({ chat: { members } }: State, { room }: { room: string }, { user }: { user: { id: string } }): boolean =>
  members.has(`${room}/${user.id}`)

export const queries = {
  window: query(Page, {
    allow: isMember,
    select: ({ chat: { messages } }, { room, after }) => messages.by('place', [room], { limit: 2, reverse: room === 'red', after }),
  }),
  /** It hides a field, so its cursor is sealed. */
  authors: query(Page, {
    allow: isMember,
    select: ({ chat: { messages } }, { room, after }) => {
      const page = messages.by('place', [room], { limit: 2, after })
      return { authors: [...page.values()].map(({ author }) => author), next: page.next }
    },
  }),
  count: query(t.string, { allow: () => true, select: ({ chat: { messages } }, room) => messages.by('place', [room]).size }),
  own: query({ allow: () => true, select: ({ chat: { messages } }, _, { user }) => messages.by('own', [user.id]) }),
  list: query(t.type({ limit: t.number }), {
    allow: () => true,
    select: ({ chat: { messages } }, { limit }) => messages.by('place', ['red'], { limit }),
  }),
  /** It follows the clock. */
  featured: query({ allow: () => true, select: (_, __, { now }) => rooms[Math.floor(now / 2_000) % rooms.length] }),
  /** Its right depends on the row. */
  message: query(t.string, {
    allow: (state, id, context) => isMember(state, { room: state.chat.messages.get(id)?.room ?? 'red' }, context),
    select: ({ chat: { messages } }, id) => messages.get(id),
  }),
}

type App = SimulatedApp<typeof slices, string, typeof queries>
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- a visit fits any application
type User = SimulatedUser<State, any, typeof queries>

const writer = ({ dispatch, pick, random }: User): Promise<unknown> => {
  const [dice, room] = [random(), pick(rooms)!]
  if (dice < 0.25) return dispatch((dice < 0.1 ? chat.removed : chat.joined)({ room, user: pick(names)! })).outcome()
  if (dice < 0.4) return dispatch(chat.deleted(pick(ids)!)).outcome()
  return dispatch(chat.put({ id: pick(ids)!, room, rank: pick([1, 2, 3, 4, 5, 6])! })).outcome()
}

/** Follows one query for a while, perhaps longer than its visit lasts. */
const reader = ({ query$, pick }: User): void => {
  const room = pick(rooms)!
  const secondPage = (name: 'window' | 'authors') => (): Observable<unknown> =>
    query$(name, { room, after: null }).pipe(switchMap(({ value }) => query$(name, { room, after: value?.next ?? null })))
  const choices = [secondPage('window'), secondPage('authors'), () => query$('count', room), () => query$('message', pick(ids)!)]
  pick<() => Observable<unknown>>(choices)!()
    .pipe(takeUntil(timer(pick([0, 50, 1_100, 4_000])!)))
    .subscribe()
}

/** Opens a message or a list while its edit is pending. */
const editor = ({ dispatch, query$, pick }: User): Promise<unknown> => {
  const [id, room] = [pick(ids)!, pick(rooms)!]
  const edit = dispatch(pick([chat.put({ id, room, rank: 3 }), chat.moved({ id, room })])!)
  pick<Observable<unknown>>([query$('message', id), query$('window', { room, after: null }), query$('featured')])!
    .pipe(takeUntil(timer(1_500)))
    .subscribe()
  return edit.outcome()
}

const visitor = (user: User): unknown => user.pick([reader, reader, writer, writer, editor])!(user)

/** Each page shows the messages of its user, and one room after another. Cleo scrolls a list too. */
const page: App['page'] = (store, name) => [
  name === 'cleo' && infiniteQuery(store, 'list', {}, { pageSize: 1 }).subscribe(({ hasMore, loadMore }) => hasMore && loadMore()),
  store.query$('own').subscribe(),
  interval(3_000)
    .pipe(
      map((i) => rooms[i % rooms.length]!),
      switchMap((room) => store.query$('window', { room, after: null })),
    )
    .subscribe(),
]

export const chatOf = (seed: number) => (): App => {
  const random = seeded(seed)
  const seats = rooms.flatMap((room) => names.map((user) => ({ room, user })))
  return {
    slices,
    setup: (store) => Promise.all(seats.map((seat) => store.dispatch(chat.joined(seat)).result())),
    serve: {
      authenticate: (token) => token!,
      view: ({ chat: { members } }, user) => ({ chat: { members: where(members, 'user', user.id) } }),
      mayDispatch: () => true,
      queries,
      offline: random() < 0.75,
      heartbeatMs: oneOf(random, [1_000, 10_000]),
      maxQueries: oneOf(random, [3, 100, 100]),
    },
    page,
    users: { ann: visitor, ben: visitor, cleo: reader },
  }
}
