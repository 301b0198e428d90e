import { filter, firstValueFrom, timer } from 'rxjs'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { connectStore, createStore, slice, table } from 'rxraft/store'
import { serveStore } from 'rxraft/ws'
import { z } from 'zod'

const awayAfterMs = 1_500 // For real pages take a minute.

const online = slice({
  name: 'online',
  initial: table<{ until: number }>().index('until'),
  reducers: (reducer) => ({
    seen: reducer(
      (draft, _, { user, now }) => {
        if (user !== null) draft.set(user, { until: now + awayAfterMs })
      },
      { internal: true },
    ),
    left: reducer(
      z.string(),
      (draft, user, { now }) => {
        if ((draft.get(user)?.until ?? Infinity) <= now) draft.delete(user)
      },
      { internal: true },
    ),
  }),
})

await using store = createStore({
  id: 'n1',
  network: memoryNetwork().join('n1'),
  storage: memoryStorage(['n1']),
  slices: { online },
})
store.start()
const left$ = store.due('leave', {
  rows: (state) => state.online,
  at: 'until',
  work: ({ id }) => online.left(id),
})

store
  .select((state) => [...state.online.keys()])
  .subscribe((users) => console.log(`Online: ${users.join() || 'nobody'}`))

serveStore(store, {
  port: 0,
  authenticate: (token) => token, // Check it!
  view: (state) => state,
  mayDispatch: () => false,
  onPage: (user) =>
    timer(0, awayAfterMs / 3).subscribe(
      () => void store.dispatch(online.seen(), { user: user.id }),
    ),
}).subscribe(({ port }) => {
  const page = connectStore({ url: `ws://127.0.0.1:${port}`, slices: { online }, token: 'ann' })
  void firstValueFrom(page.state$.pipe(filter((state) => state.online.has('ann')))).then(() =>
    page.close(),
  )
})

await firstValueFrom(left$)
