import assert from 'node:assert'
import { queryFor, type StateOf } from '../../../../../streams/store.js'
import { hello } from '../sockets.js'
import { equal } from './equal.js'
import { list, type Site, type Story } from './site.js'

/*
 * 200 users have a view, a shared query and a personal query, and some are banned at random between writes. The line
 * needs longer than a write, so most bans meet a page that waits. Each value is `OWNER@N`, where N counts the commands.
 */

type State = StateOf<{ list: typeof list }>

const users = Array.from({ length: 200 }, (_, n) => `user-${n}`)
const commands = 60

const isBanned = (state: State, id: string): boolean => state.list.includes(`ban ${id}`)
const valueFor = (owner: string, state: State): string => `${owner}@${state.list.length}`

const query = queryFor<State>()
const queries = {
  shared: query({ allow: (state, _, { user }) => !isBanned(state, user.id), select: (state) => valueFor('all', state) }),
  personal: query({ allow: (state, _, { user }) => !isBanned(state, user.id), select: (state, _, { user }) => valueFor(user.id, state) }),
}
const view = (state: State, { id }: { readonly id: string }): State => ({ list: isBanned(state, id) ? [] : [valueFor(id, state)] })

/** A bare socket that follows both queries. It judges each message at the moment at which the server writes it. */
const follow = (site: Site, id: string, leaks: string[]) => {
  const seen = { last: '', messages: 0 }
  const { socket, link } = site.openBare('n1')
  const say = (message: object): void => socket.send(JSON.stringify(message))
  socket.once('open', () => say({ ...hello, token: id, slices: ['list'], asks: true }))
  socket.once('message', () => {
    for (const name of Object.keys(queries)) say({ _tag: 'Ask', query: `/["${name}"]`, wants: 'Result' })
    say({ _tag: 'Ready' })
  })
  link.onServerWrite = (text) => {
    const values = [...text.matchAll(/([\w-]+)@(\d+)/g)]
    if (text.includes('Denied')) seen.last = 'Denied'
    if (values.length === 0) return
    seen.last = values.map(([value]) => value).join()
    seen.messages++
    if (values.some(([, owner]) => owner !== id && owner !== 'all')) leaks.push(`${id} got the value of another user: ${seen.last}`)
    if (new Set(values.map(([, , count]) => count)).size > 1) leaks.push(`${id} got two log positions: ${seen.last}`)
    if (isBanned(site.cluster.store('n1').getState(), id)) leaks.push(`${id} got a value after the ban: ${seen.last}`)
  }
  return seen
}

export const bansInCrowd =
  (random: () => number): Story =>
  async (site) => {
    site.start(
      () => ({ authenticate: (token: string) => token, view, queries, mayDispatch: () => false, scheduler: site.slowScheduler }) as object,
    )
    const leaks: string[] = []
    const pages = users.map((id) => follow(site, id, leaks))
    await site.run(2_000, () => pages.every(({ messages }) => messages > 0))
    const store = site.cluster.store('n1')
    for (let n = 0; n < commands; n++) {
      store.dispatch(list.added(random() < 0.5 ? `ban ${users[Math.floor(random() * users.length)]}` : 'write'))
      site.cluster.run(1 + Math.floor(random() * 8))
    }
    await site.run(100)
    equal(leaks.slice(0, 3), [])
    const lastOf = (id: string): string =>
      isBanned(store.getState(), id) ? 'Denied' : `${id}@${commands},all@${commands},${id}@${commands}`
    equal(
      pages.map(({ last }) => last),
      users.map(lastOf),
    )
    const most = Math.max(...pages.map(({ messages }) => messages))
    assert(most > 10 && most < commands, `The pages must get many messages, and must also skip states. One has got ${most}.`)
  }
