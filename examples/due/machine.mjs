import { filter, firstValueFrom } from 'rxjs'
import { memoryNetwork, memoryStorage } from 'rxraft'
import { createStore, slice, table } from 'rxraft/store'
import { createMachine, initialTransition, transition } from 'xstate'
import { z } from 'zod'

const door = createMachine({
  initial: 'closed',
  states: {
    closed: { on: { push: 'open' }, after: { 200: 'locked' } },
    open: { after: { 100: 'closed' } },
    locked: {},
  },
})

/** The row after a transition. XState starts and cancels its delays by actions. */
const rowOf = ([{ value, context }, actions], before, now) => {
  const delays = { ...before }
  for (const { type, params } of actions) {
    if (type === 'xstate.cancel') delete delays[params.sendId]
    if (type === 'xstate.raise' && params.delay !== undefined)
      delays[params.id ?? params.event.type] = { at: now + params.delay, event: params.event }
  }
  return { value, context, delays, times: Object.values(delays).map(({ at }) => at) }
}
const next = ({ value, context, delays }, event, now) =>
  rowOf(transition(door, door.resolveState({ value, context }), event), delays, now)

const doors = slice({
  name: 'doors',
  initial: table().index('times'),
  reducers: (reducer) => ({
    sent: reducer(
      z.object({ id: z.string(), type: z.enum(['push']) }),
      (draft, { id, type }, { now }) => {
        draft.set(id, next(draft.get(id) ?? rowOf(initialTransition(door), {}, now), { type }, now))
      },
    ),
    elapsed: reducer(
      z.object({ id: z.string(), at: z.number() }),
      (draft, { id, at }, { now }) => {
        for (const name of Object.keys(draft.get(id).delays)) {
          const { [name]: delay, ...delays } = draft.get(id).delays
          if (delay?.at === at)
            draft.set(id, next({ ...draft.get(id), delays }, delay.event, Math.max(now, at + 1)))
        }
      },
      { internal: true },
    ),
  }),
})

await using store = createStore({
  id: 'n1',
  network: memoryNetwork().join('n1'),
  storage: memoryStorage(['n1']),
  slices: { doors },
})
store.start()
store
  .due('delays', {
    rows: (state) => state.doors,
    at: 'times',
    work: ({ id, at }) => doors.elapsed({ id, at }),
  })
  .subscribe()

const front$ = store.select((state) => state.doors.get('front')?.value).pipe(filter(Boolean))
front$.subscribe((value) => console.log(value))
store.dispatch(doors.sent({ id: 'front', type: 'push' }))
await firstValueFrom(front$.pipe(filter((value) => value === 'locked')))
