import { filter, firstValueFrom } from 'rxjs'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, slice, table } from 'rxraft/store'
import { z } from 'zod'

const club = slice({
  name: 'club',
  initial: {
    members: table<{ since: number }>(),
    outbox: table<{ text: string; at: number }>().index('at'),
  },
  reducers: (reducer) => ({
    joined: reducer(z.string(), ({ members, outbox }, name, { now }) => {
      if (members.has(name)) return
      members.set(name, { since: now })
      outbox.set(`welcome-${name}`, { text: `Welcome, ${name}`, at: now })
    }),
    sent: reducer(z.string(), ({ outbox }, id) => void outbox.delete(id), { internal: true }),
  }),
})

/** A mail service that delivers once for each key, and whose first answer is lost. */
const delivered = new Set<string>()
const send = (text: string, key: string): Promise<void> => {
  if (delivered.has(key)) return Promise.resolve()
  delivered.add(key)
  console.log(text)
  return Promise.reject(new Error('The connection was reset.'))
}

await using store = createStore({
  id: 'n1',
  network: memoryNetwork().join('n1'),
  storage: memoryStorage(['n1']),
  slices: { club },
})
store.start()
const mailed$ = store.due('mail', {
  rows: (state) => state.club.outbox,
  at: 'at',
  work: async ({ id, row, key }) => {
    await send(row.text, key)
    return club.sent(id)
  },
})

store.dispatch(club.joined('Ann'))
await firstValueFrom(mailed$.pipe(filter(({ _tag }) => _tag === 'Done')))
