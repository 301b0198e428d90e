import { expect, it } from '@jest/globals'
import { site } from './site.js'
import { work } from './work.js'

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
