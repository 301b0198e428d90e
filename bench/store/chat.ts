import * as t from 'io-ts'
import { queryFor, slice, type StateOf, table } from '../../streams/store.js'

export const [rooms, users] = [100, 1_000]

/** The room of a message, or of a user. */
export const roomOf = (n: number): string => `room-${n % rooms}`

/** Messages of about 100 bytes as JSON. The number `at` is also the key. */
export const chat = slice({
  name: 'chat',
  initial: {
    members: table<true>(),
    banned: table<true>(),
    messages: table<{ room: string; at: number; text: string }>().index('place', ['room', 'at']),
  },
  reducers: (reducer) => ({
    opened: reducer(({ members }) => {
      for (let n = 0; n < users; n++) members.set(`${roomOf(n)}/user-${n}`, true)
    }),
    posted: reducer(t.type({ at: t.number, count: t.number }), ({ messages }, { at: first, count }) => {
      for (let at = first; at < first + count; at++) messages.set(String(at), { room: roomOf(at), at, text: 'a message'.padEnd(60, '.') })
    }),
    edited: reducer(t.number, ({ messages }, at) => void (messages.get(String(at))!.text += '!')),
  }),
})

export const queriesOf = (onRun: () => void) => ({
  latest: queryFor<StateOf<{ chat: typeof chat }>>()(t.string, {
    allow: ({ chat: { members } }, room, { user }) => (onRun(), members.has(`${room}/${user.id}`)),
    select: ({ chat: { messages } }, room) => (onRun(), messages.by('place', [room], { reverse: true, limit: 50 })),
  }),
  /** A room for all users who are not banned. */
  lobby: queryFor<StateOf<{ chat: typeof chat }>>()({
    allow: ({ chat: { banned } }, _, { user }) => !banned.has(user.id),
    select: ({ chat: { messages } }) => messages.by('place', [roomOf(0)], { reverse: true, limit: 50 }),
  }),
})
