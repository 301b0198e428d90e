import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, slice } from 'rxraft/store'
import { z } from 'zod'

interface Todo {
  id: string
  text: string
  done: boolean
}

const todos = slice({
  name: 'todos',
  initial: [] as Todo[],
  reducers: (reducer) => ({
    added: reducer(
      z.object({ id: z.string(), text: z.string().min(1) }),
      (draft, { id, text }) => {
        draft.push({ id, text, done: false })
      },
      // Random numbers belong in `prepare`, which runs once.
      { prepare: (text: string) => ({ id: crypto.randomUUID(), text }) },
    ),
    toggled: reducer(z.string(), (draft, id) => {
      for (const todo of draft) if (todo.id === id) todo.done = !todo.done
    }),
  }),
})

await using store = createStore({
  id: 'n1',
  network: memoryNetwork().join('n1'),
  storage: memoryStorage(['n1']),
  slices: { todos },
})
store.start()

const open$ = store.select((state) => state.todos.filter(({ done }) => !done))
open$.subscribe((open) => console.log(open.map(({ text }) => text))) // [], ['write'], []
await store.dispatch(todos.added('write')) // committed, and applied here
await store.dispatch(todos.toggled(store.getState().todos[0]!.id))
