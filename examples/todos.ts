import * as t from 'io-ts'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, reducer, slice } from 'rxraft/store'

interface Todo {
  id: string
  text: string
  done: boolean
}

const todos = slice({
  name: 'todos',
  initial: [] as Todo[],
  reducers: {
    added: reducer(
      t.type({ id: t.string, text: t.string }),
      (draft: Todo[], { id, text }) => {
        draft.push({ id, text, done: false })
      },
      { prepare: (text: string) => ({ id: crypto.randomUUID(), text }) }, // random numbers belong here: it runs once
    ),
    toggled: reducer(t.string, (draft: Todo[], id) => {
      for (const todo of draft) if (todo.id === id) todo.done = !todo.done
    }),
  },
})

const cluster = ['n1', 'n2', 'n3']
const network = memoryNetwork()
const stores = cluster.map((id) => createStore({ id, network: network.join(id), storage: memoryStorage(cluster), slices: { todos } }))
for (const store of stores) store.start()

const [store] = stores // any of them
store?.select((state) => state.todos.filter(({ done }) => !done)).subscribe((open) => console.log(open.map(({ text }) => text)))
await store?.dispatch(todos.added('write')).result() // committed, and reduced here
await store?.dispatch(todos.toggled(store.getState().todos[0]!.id)).result()
for (const server of stores) server.close() // the lists were: [], ['write'], []
