import { expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { slice } from '../../../../streams/store.js'
import { storeCluster } from '../cluster.js'
import { record } from '../../kv/server/cluster.js'

it('a batch of heavy reducers lets other work run between its commands, and is shown as a whole', () => {
  const order: string[] = []
  let wallMs = 0
  const heavy = slice({
    name: 'heavy',
    initial: 0,
    reducers: (reducer) => ({
      added: reducer(t.number, (sum, n) => {
        wallMs += 100
        order.push('reduce')
        cluster.scheduler.schedule(() => void order.push('other'))
        return sum + n
      }),
    }),
  })
  const warnings: string[] = []
  const cluster = storeCluster({ heavy }, { onTrouble: (warning) => void warnings.push(warning) })
  Object.assign(cluster.scheduler, { wallNow: () => wallMs })
  cluster.startAll()
  cluster.run(1_000)
  const leader = cluster.leader()
  const sums: number[] = []
  leader.select((state) => state.heavy).subscribe((sum) => sums.push(sum))
  for (let i = 0; i < 5; i++) leader.dispatch(heavy.added(1))
  cluster.run(1_000)

  expect(order.slice(0, 4)).toEqual(['reduce', 'other', 'reduce', 'other'])
  expect(sums).toEqual([0, 5])
  expect(warnings).toEqual([expect.stringContaining('The reducer heavy/added takes 100 ms')])

  // A reader of the changes runs no reducer.
  order.length = 0
  const { values } = record(leader.changes())
  cluster.run(1_000)
  expect([order, values.at(-1)?.state]).toEqual([[], { heavy: 5 }])
})
