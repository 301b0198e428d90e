import { expect, it } from '@jest/globals'
import { newestRules, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { answer, decline, readSlice, type ReducerContext, slice, tableFrom } from '../../../../streams/store.js'
import { ids, storeCluster } from '../cluster.js'

const billing = slice({
  name: 'billing',
  initial: { seats: 5, plans: tableFrom({ pro: { cents: 9, logo: Uint8Array.of(1) } }), keys: [{ bits: Uint8Array.of(1) }] },
  reducers: (reducer) => ({ bought: reducer((draft) => void draft.seats++) }),
})
const work = slice({
  name: 'work',
  initial: 0,
  reducers: (reducer) => ({
    invited: reducer((members, _, context) => (members < readSlice(context, billing).seats ? members + 1 : decline('full'))),
  }),
})

const run = (recipe: (context: ReducerContext) => unknown, rules = {}) => {
  const own = slice({ name: 'own', initial: 0, reducers: (reducer) => ({ ran: reducer((_, __, context) => answer(recipe(context))) }) })
  const root = new RootReducer({ billing, own })
  return root.reduce(root.initial, own.ran(), 1, { ...newestRules, ...rules }, 7)
}

it('holds simultaneous commands to a limit in another slice, and sees the commands before them', () => {
  const cluster = storeCluster({ billing, work })
  for (const id of ids) cluster.start(id)
  cluster.run(2_000)
  for (let i = 0; i < 20; i++) cluster.store(ids[i % 3]!).dispatch(work.invited())
  cluster.run(500)
  expect(ids.map((id) => cluster.store(id).getState().work)).toEqual([5, 5, 5])
  const [follower] = cluster.followers()
  follower!.dispatch(billing.bought())
  follower!.dispatch(work.invited())
  expect(follower!.optimistic.getState().work).toBe(6)
  cluster.run(500)
  expect(follower!.getState().work).toBe(6)
  ids.forEach(cluster.crash)
})

it('lets no write through', () => {
  expect(run((context) => Object.assign(readSlice(context, billing), { seats: 9 })).problem).toContain('read only')
  expect(run((context) => readSlice(context, billing).plans.get('pro')!.cents++).problem).toContain('read only')
  const { state } = run((context) => readSlice(context, billing).keys[0]!.bits.fill(0))
  expect(state).toMatchObject({ billing: { keys: [{ bits: Uint8Array.of(1) }] } })
})

it('shows no later reader a write into the bytes of a row', () => {
  const writing = (context: ReducerContext) => readSlice(context, billing).plans.get('pro')!.logo[0]!++
  expect([run(writing).reply?.value, run(writing).reply?.value]).toEqual([1, 1])
})

it('leaves the context as it was', () => expect(run(Reflect.ownKeys).reply?.value).toEqual(['version', 'user', 'now']))

it.each([
  [{}, undefined],
  [{ billing: { seats: 5 } }, undefined],
  [{ billing: { plans: {} } }, 1],
])('predicts only from what a page has received, even if the reducer catches: %j', (received, expected) => {
  const counting = (context: ReducerContext) => {
    try {
      return readSlice(context, billing).plans.size
    } catch {
      return 0
    }
  }
  expect(run(counting, { received }).reply?.value).toBe(expected)
})

it('says why it cannot read', () => {
  expect(run((context) => readSlice(context, work)).problem).toContain('add it to `slices`')
  expect(run((context) => readSlice({ ...context }, billing)).problem).toContain('uncopied')
  expect(run((context) => readSlice(context, billing), { logFormat: 3 }).problem).toContain('upgraded')
})
