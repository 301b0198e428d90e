import { expect, it } from '@jest/globals'
import { counter, running } from '../cluster.js'

it('a command that is dispatched at the end of another one is in the optimistic state at once', () => {
  const { store, run } = running({ counter })
  const seen: number[] = []
  const server = store('n1')
  server.dispatch(counter.added(1)).subscribe(() => {
    server.dispatch(counter.added(10))
    seen.push(server.optimistic.getState().counter)
  })
  run(500)
  expect([seen, server.getState().counter]).toEqual([[11], 11])
})
