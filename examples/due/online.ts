import { firstValueFrom } from 'rxjs'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, slice, table } from 'rxraft/store'
import { z } from 'zod'

const awayAfterMs = 200 // For real pages take a minute, and let them dispatch `seen` every 20 seconds.

const online = slice({
  name: 'online',
  initial: table<{ until: number }>().index('until'),
  reducers: (reducer) => ({
    seen: reducer((draft, _, { user, now }) => {
      if (user !== null) draft.set(user, { until: now + awayAfterMs })
    }),
    left: reducer(z.string(), (draft, user, { now }) => {
      if ((draft.get(user)?.until ?? Infinity) <= now) draft.delete(user)
    }),
  }),
})

const store = createStore({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']), slices: { online } })
store.start()
const left$ = store.due('leave', { rows: (state) => state.online, at: 'until', work: ({ id }) => online.left(id) })

store.select((state) => [...state.online.keys()]).subscribe((users) => console.log(`Online: ${users.join() || 'nobody'}`))
store.dispatch(online.seen(), { user: 'ann' })
await firstValueFrom(left$)
store.close()
