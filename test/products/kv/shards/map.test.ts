import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { key } from '../../../../src/products/service/key.js'
import { type Acted, begin, divide, drain, join, leave, move, recover, termLeap } from '../../../../src/products/kv/shards/actions.js'
import { givenBy } from '../../../../src/products/kv/shards/duties.js'
import { noMap, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type Report, reported } from '../../../../src/products/kv/shards/reports.js'
import { anAction, aRun } from './model.js'

describe('machines with old copies of the map', () => {
  it('never lose a majority, begin no group twice, and arrive at what is wanted', async () => {
    await fc.assert(
      fc.property(aRun, ({ broken }) => {
        expect([...broken]).toEqual([])
      }),
      { numRuns: 300 },
    )
  })
})

const right = (acted: Acted): ShardMap => {
  if (either.isLeft(acted)) throw new Error(acted.left)
  return acted.right
}
const three = right(begin(noMap, { machines: ['n1', 'n2', 'n3'], copies: 3 }))
const after = (map: ShardMap, ...actions: ReadonlyArray<(map: ShardMap) => Acted>): ShardMap =>
  actions.reduce((now, act) => right(act(now)), map)

describe('a recovered group', () => {
  const recovered = right(recover(three, { group: 0, from: 'n1', force: true, leap: termLeap }))

  it('begins 2³⁰ terms later, and a million later by a command of an older release', () => {
    const former = right(recover(three, { group: 0, from: 'n1', force: true }))
    expect([recovered, former].map(({ groups }) => groups[0]!.toldAt.term)).toEqual([2 ** 30, 1_000_000])
  })

  it.each(['n1', 'n2'])('hears the leader %s only if its replica is no former one, whatever its term', (machine) => {
    const settled: Report = { _tag: 'Settled', group: 0, leader: machine, term: 2 ** 40, index: 9, members: [machine], epoch: 9 }
    const maps = [
      reported(recovered, settled),
      reported(recovered, { _tag: 'Users', group: 0, edition: 9, request: '', by: { group: 0, machine } }),
    ]
    expect(maps.map((map) => map !== recovered)).toEqual([machine === 'n1', machine === 'n1'])
  })
})

describe('the actions of operators', () => {
  it('raise the epoch by one, or change nothing', async () => {
    await fc.assert(
      fc.property(fc.array(anAction, { maxLength: 20 }), (actions) => {
        let map = three
        for (const act of actions) {
          const acted = act(map)
          const next = either.isRight(acted) ? acted.right : map
          expect(next.epoch).toBe(next === map ? map.epoch : map.epoch + 1)
          map = next
        }
      }),
    )
  })

  it('a boundary gets a group of its own, which begins on one machine', () => {
    const { groups } = after(three, (map) => divide(map, key('/users/')))
    expect(groups[1]).toMatchObject({ group: 2, prefix: '/users/', parent: 0, keys: 'Wanted', wanted: ['n1', 'n2', 'n3'] })
    expect(Object.values(groups[1]!.replicas)).toEqual(['Founder'])
    expect(groups[0]!.preferredLeader).not.toBe(groups[1]!.preferredLeader)
  })

  it('a group whose only machine left before it began gets another number', () => {
    const divided = after(three, (map) => divide(map, key('/users/')))
    const left = after(divided, (map) => leave(map, Object.keys(divided.groups[1]!.replicas)[0]!))
    expect(left.groups.map(({ group, prefix: of }) => [group, of])).toEqual([
      [0, ''],
      [3, '/users/'],
    ])
    expect([left.epoch, Object.keys(left.machines).length]).toEqual([divided.epoch + 1, 2])
  })

  it('a group gives keys away only once it has its own', () => {
    const report = (map: ShardMap, ...reports: ReadonlyArray<Report>): ShardMap => reports.reduce(reported, map)
    const settled = { _tag: 'Settled', leader: 'n1', term: 1, index: 1, members: ['n1', 'n2', 'n3'], epoch: 9 } as const
    const divided = after(
      three,
      (map) => divide(map, key('/a/')),
      (map) => divide(map, key('/a/b/')),
    )
    const complete = report(divided, { ...settled, group: 2 }, { ...settled, group: 3 })
    expect([givenBy(complete, 0), givenBy(complete, 2)]).toMatchObject([[{ group: 2 }], []])
    expect(givenBy(report(complete, { _tag: 'Given', group: 2 }), 2)).toEqual([])
    expect(givenBy(report(complete, { _tag: 'Given', group: 2 }, { _tag: 'Held', group: 2 }), 2)).toMatchObject([{ group: 3 }])
  })

  it('a replica that is no longer wanted stays while a leader may add it, and each new term is reported', () => {
    const four = after(three, (map) => join(map, { id: 'n4' }))
    const { wanted } = four.groups[0]!
    const [from, to] = [wanted[0]!, ['n1', 'n2', 'n3', 'n4'].find((id) => !wanted.includes(id))!]
    const settled = { _tag: 'Settled', group: 0, leader: from, term: 1, index: 1, members: wanted } as const
    const moving = after(reported(four, { ...settled, epoch: four.epoch }), (map) => move(map, { group: 0, from, to }))
    const ready = reported(moving, { _tag: 'Ready', group: 0, machine: to, epoch: moving.epoch })
    const givenUp = after(ready, (map) => move(map, { group: 0, from: to, to: from }))
    const stages = [ready, givenUp].map(({ epoch }) => reported(givenUp, { ...settled, epoch }).groups[0]!.replicas[to])
    expect(stages).toEqual(['Ready', undefined])
    expect([1, 3].map((term) => reported(ready, { ...settled, term, epoch: ready.epoch }) !== ready)).toEqual([false, true])
  })

  it('a move changes one group, and the next join may undo it', () => {
    const four = after(
      three,
      (map) => join(map, { id: 'n4' }),
      (map) => divide(map, key('/users/')),
    )
    const moved = after(four, (map) => move(map, { group: 0, to: 'n4' }))
    expect(moved.groups[0]!.wanted).toContain('n4')
    expect(moved.groups[1]).toEqual(four.groups[1])
  })

  it.each([
    { title: 'an unknown machine', act: (map: ShardMap) => drain(map, 'n9'), says: /no machine n9.*n1, n2, n3/ },
    { title: 'an unknown group', act: (map: ShardMap) => move(map, { group: 7, to: 'n1' }), says: /no group 7/ },
    {
      title: 'a machine without the group',
      act: (map: ShardMap) =>
        move(
          after(
            map,
            (m) => join(m, { id: 'n4' }),
            (m) => join(m, { id: 'n5' }),
          ),
          { group: 0, from: 'n5', to: 'n4' },
        ),
      says: /not on n5/,
    },
    {
      title: 'an outer boundary',
      act: (map: ShardMap) =>
        divide(
          after(map, (m) => divide(m, key('/a/b/'))),
          key('/a/'),
        ),
      says: /outer one first/,
    },
    {
      title: 'the last machine',
      act: (map: ShardMap) =>
        leave(
          after(
            map,
            (m) => leave(m, 'n1'),
            (m) => leave(m, 'n2'),
          ),
          'n3',
        ),
      says: /last machine/,
    },
  ])('$title is refused with a sentence', ({ act, says }) => {
    const acted = act(three)
    expect(either.isLeft(acted) && acted.left).toMatch(says)
  })
})
