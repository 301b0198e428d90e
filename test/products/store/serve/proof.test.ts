import { expect, it } from '@jest/globals'
import { prove } from './proof.js'
import { ignoreStalls } from '../../../stalls.js'

ignoreStalls()

it('pages have the same state, and each command once, while leaders are killed (`npm run harness -- pages` has more)', async () => {
  const { ends, killed, states } = await prove({ pages: 4, commands: 300, kills: 2 })
  expect(killed).toHaveLength(2)
  expect(ends).toEqual({ Reduced: 1_200 })
  for (const state of states) expect(state).toEqual({ todos: [], counter: 0, tally: { p0: 300, p1: 300, p2: 300, p3: 300 } })
})
