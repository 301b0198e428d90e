import { expect, it } from '@jest/globals'
import { mergeMap } from 'rxjs'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import { machineMembers } from '../../../../streams/products/kv/rest/machineMembers.js'
import { present } from '../../../../streams/base/rx/present.js'
import { machinesOf } from '../shards/cluster.js'

it('a machine that lost its disk comes back to all its groups when it is readmitted', () => {
  const machines = machinesOf(['n1', 'n2', 'n3'], { lostAfterMs: null })
  machines.startAll()
  machines.run(5_000)
  machines.server('n1').divide('/users/')
  machines.run(10_000)
  machines.loseDisk('n2')
  machines.run(5_000)

  const { scheduler } = machines
  const members = machineMembers(machines.server('n1'), { scheduler, leaderWaitMs: 4_000, maxRequests: 10 })
  const stages: string[] = []
  const change = { remove: ['n2'], add: [{ id: 'n2', learner: false }] }
  members
    .changeMembers({ change, user: null, timeoutMs: 10_000 })
    .pipe(mergeMap((outcome) => (outcome._tag === 'Begun' ? outcome.stage$ : [])))
    .subscribe(({ _tag }) => stages.push(_tag))
  machines.run(60_000)
  expect(stages.at(-1)).toBe('Committed')
  const map = present(machines.server('n1').map$)!
  expect(map.groups.map(({ wanted }) => wanted.length)).toEqual([3, 3])
  expect(map.groups.every(isComplete)).toBe(true)
  expect([...present(machines.server('n2').servers$)!.keys()]).toEqual([0, 2])
})

it('a new store keeps the servers with which it begins', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const machines = machinesOf(['n1', 'n2', 'n3'], {}, seed)
    const first = machines.startAll().map((one) => one.server(0))
    machines.run(5_000)
    expect(first.map((server, i) => machines.server(`n${i + 1}`).server(0) === server)).toEqual([true, true, true])
  }
})
