import { decline, slice } from 'rxraft/store'
import { z } from 'zod'

export interface Todo {
  id: string
  text: string
  done: boolean
  owner: string | null
  sharedWith: string[]
}

const id = z.uuid()

/** The servers and the page have the same slice. Only a reducer sees whose a todo is, so it checks that. */
export const todos = slice({
  name: 'todos',
  initial: [] as Todo[],
  reducers: (reducer) => ({
    added: reducer(
      z.object({ id, text: z.string().trim().min(1).max(200) }),
      (draft, todo, { user }) => void draft.push({ ...todo, done: false, owner: user, sharedWith: [] }),
      { prepare: (text: string) => ({ id: crypto.randomUUID(), text }) },
    ),
    ticked: reducer(z.object({ id, done: z.boolean() }), (draft, { id, done }, { user }) => {
      const todo = draft.find((one) => one.id === id && [one.owner, ...one.sharedWith].includes(user))
      return todo === undefined ? decline('This todo is no longer on your list.') : void (todo.done = done)
    }),
    shared: reducer(z.object({ id, users: z.array(z.string().max(20)).max(10) }), (draft, { id, users }, { user }) => {
      const todo = draft.find((one) => one.id === id && one.owner === user)
      return todo === undefined ? decline('You own no such todo.') : void (todo.sharedWith = users)
    }),
    removed: reducer(id, (draft, id, { user }) => {
      const at = draft.findIndex((one) => one.id === id && one.owner === user)
      return at === -1 ? decline('You own no such todo.') : void draft.splice(at, 1)
    }),
  }),
})
