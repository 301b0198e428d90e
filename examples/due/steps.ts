import { filter, firstValueFrom } from 'rxjs'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, slice, table } from 'rxraft/store'
import { z } from 'zod'

/** What follows each step, if the other system says yes or no. */
const flow = {
  charge: { yes: 'ship', no: 'cancelled' },
  ship: { yes: 'shipped', no: 'refund' },
  refund: { yes: 'cancelled', no: 'disputed' },
}
const isStep = (status: string): status is keyof typeof flow => status in flow

const orders = slice({
  name: 'orders',
  initial: table<{ status: string; at: number | null }>().index('at'),
  reducers: (reducer) => ({
    placed: reducer(z.string(), (draft, id, { now }) => {
      if (!draft.has(id)) draft.set(id, { status: 'charge', at: now })
    }),
    answered: reducer(
      z.object({ id: z.string(), at: z.number(), answer: z.enum(['yes', 'no']) }),
      (draft, { id, at, answer }, { now }) => {
        const order = draft.get(id)
        if (order?.at !== at || !isStep(order.status)) return
        order.status = flow[order.status][answer]
        // Each step needs its own time.
        order.at = isStep(order.status) ? Math.max(now, at + 1) : null
      },
      { internal: true },
    ),
  }),
})

/** The bank and the warehouse, which has no stock. */
const call = (step: string, key: string): Promise<'yes' | 'no'> => {
  console.log(step, key)
  return Promise.resolve(step === 'ship' ? 'no' : 'yes')
}

await using store = createStore({
  id: 'n1',
  network: memoryNetwork().join('n1'),
  storage: memoryStorage(['n1']),
  slices: { orders },
})
store.start()
store
  .due('order', {
    rows: (state) => state.orders,
    at: 'at',
    work: async ({ id, at, row, key }) =>
      orders.answered({ id, at, answer: await call(row.status, key) }),
  })
  .subscribe()

store.dispatch(orders.placed('o1'))
await firstValueFrom(
  store.state$.pipe(filter((state) => state.orders.get('o1')?.status === 'cancelled')),
)
