import { firstValueFrom } from 'rxjs'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, slice, table } from 'rxraft/store'
import { z } from 'zod'

const reminders = slice({
  name: 'reminders',
  initial: table<{ at: number }>().index('at'),
  reducers: (reducer) => ({
    set: reducer(z.object({ id: z.string(), inMs: z.int() }), (draft, { id, inMs }, { now }) =>
      draft.set(id, { at: now + inMs }),
    ),
    shown: reducer(
      z.object({ id: z.string(), at: z.number() }),
      (draft, { id, at }) => {
        if (draft.get(id)?.at === at) draft.delete(id) // It may have been set anew meanwhile.
      },
      { internal: true },
    ),
  }),
})

await using store = createStore({
  id: 'n1',
  network: memoryNetwork().join('n1'),
  storage: memoryStorage(['n1']),
  slices: { reminders },
})
store.start()
const reminded$ = store.due('remind', {
  rows: (state) => state.reminders,
  at: 'at',
  work: ({ id, at }) => {
    console.log(`Remember the ${id}`)
    return reminders.shown({ id, at })
  },
})

store.dispatch(reminders.set({ id: 'tea', inMs: 100 }))
await firstValueFrom(reminded$)
