import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, it, jest } from '@jest/globals'
import { Serializer } from '../../../../streams/products/store/serve/views/serializer.js'
import { site } from './site.js'
import { issue, work } from './work.js'

it('a change that runs the views of many users lets a heartbeat pass after a few', async () => {
  const users = Array.from({ length: 80 }, (_, n) => `user-${n}`)
  let onRun = (): void => undefined
  const { cluster, open, run, dispatch } = await site({
    view: (state, { id }) => {
      onRun()
      return { work: { secrets: { [id]: state.work.secrets['motto'] ?? '' } } }
    },
  })
  const pages = users.map((user) => open(user))
  await run()
  let [runs, runsBeforeHeartbeat] = [0, 0]
  onRun = () => void (runs++ === 0 && cluster.scheduler.schedule(() => void (runsBeforeHeartbeat = runs)))
  await dispatch(work.hidden({ motto: 'onward' }))
  expect(pages.map((page, n) => page.getState().work.secrets[users[n]!])).toEqual(users.map(() => 'onward'))
  expect([runs, runsBeforeHeartbeat]).toEqual([80, 16])
})

it('a page whose round waits in the line takes its new rights, and stays connected', async () => {
  let [runs, visits] = [0, 0]
  const demotions = new Map<string | null, () => void>()
  const authenticate = (id: string | null): unknown => {
    if (demotions.has(id)) return new Promise((resolve) => demotions.set(id, () => resolve({ id, isGuest: true })))
    demotions.set(id, () => undefined)
    return id
  }
  const { cluster, store, open, run } = await site({
    authenticate: authenticate as () => string,
    reauthenticateMs: 1_000,
    onPage: ({ id }) => void (id === 'last' && visits++),
    view: ({ work: { secrets } }, user) => {
      runs++
      return { work: { secrets: { motto: 'isGuest' in user ? 'none' : (secrets['motto'] ?? '') } } }
    },
  })
  for (let n = 0; n < 40; n++) open(`user-${n}`)
  await run()
  const last = open('last')
  await run(1_200)
  runs = 0
  store.dispatch(work.hidden({ motto: 'onward' }))
  while (runs === 0) cluster.scheduler.step()
  demotions.get('last')!()
  await nextTurn()
  await run()
  expect([last.getState().work.secrets['motto'], last.wire.heard.includes('onward'), visits]).toEqual(['none', false, 1])
})

it('the pages of one query share a patch until the line is empty, and then it is dropped', async () => {
  const { open, run, dispatch } = await site()
  const pages = Array.from({ length: 40 }, (_, n) => open(`user-${n}`))
  for (const page of pages) page.query$('count', 'acme').subscribe()
  await run()
  const [diffs, clears] = [jest.spyOn(Serializer.prototype, 'serializeDiff'), jest.spyOn(Serializer.prototype, 'clear')]
  await dispatch(work.filed({ f: issue(60) }))
  const [first, last] = [diffs.mock.invocationCallOrder[0]!, diffs.mock.invocationCallOrder[39]!]
  const clearedAt = clears.mock.invocationCallOrder.filter((_, n) => clears.mock.contexts[n] === diffs.mock.contexts[0])
  jest.restoreAllMocks()
  expect(clearedAt.filter((at) => at > first)).toEqual([expect.any(Number)])
  expect(clearedAt.at(-1)).toBeGreaterThan(last)
})
