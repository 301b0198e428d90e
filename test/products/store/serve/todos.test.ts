import { afterAll, expect, it } from '@jest/globals'
import { WebSocket } from 'ws'
import { startServers } from './todos/servers.js'
import { todos } from './todos/todos.js'
import { tokens } from './todos/users.js'
import { connectStore } from '../../../../streams/store.js'
import { until } from './cluster.js'

/* `npm run harness -- web` drives the page itself. */

const servers = await startServers([0, 0, 0])
const pageOf = (user: string, at: number) =>
  connectStore({ url: `${servers[at]!.origin.replace('http', 'ws')}/store`, slices: { todos }, token: tokens[user]!, webSocket: WebSocket })
const [ann, ben] = [pageOf('Ann', 0), pageOf('Ben', 1)]

afterAll(() => {
  for (const page of [ann, ben]) page.close()
  for (const { kill } of servers) kill()
})

it('a user ticks a todo of another only while it is shared, and never removes it', async () => {
  await ann.dispatch(todos.added(' write ')).result()
  const { id } = ann.getState().todos[0]!
  await expect(ben.dispatch(todos.ticked({ id, done: true })).outcome()).resolves.toMatchObject({ _tag: 'Declined' })
  expect(ben.getState().todos).toEqual([])
  await ann.dispatch(todos.shared({ id, users: ['Ben'] })).result()
  await ben.dispatch(todos.ticked({ id, done: true })).result()
  await expect(ben.dispatch(todos.removed(id)).outcome()).resolves.toMatchObject({ _tag: 'Declined' })
  const done = await until(ann.state$, (state) => state.todos[0]?.done === true)
  expect(done).toEqual({ todos: [{ id, text: 'write', done: true, owner: 'Ann', sharedWith: ['Ben'] }] })
})
