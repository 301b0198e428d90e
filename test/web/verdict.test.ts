import { describe, expect, it } from '@jest/globals'
import type { Dashboard, Member, StatusMetrics } from '../../streams/products/kv/dashboard/state.js'
import { verdictOf } from '../../web/dashboard/verdict.js'

/**
 * A sign for each of n1, n2 …: `L` leads, `f` follows, `c` knows no leader, `x` is silent, `l` learns, `.` has no
 * replica.
 */
const membersOf = (signs: string, more: Partial<StatusMetrics> = {}): ReadonlyArray<Member> =>
  signs.split('').flatMap((sign, i) => {
    const figures = { role: sign === 'L' ? 'Leader' : 'Follower', term: 1, leader: sign === 'c' ? null : 'n1', alarms: [], ...more }
    return sign === '.'
      ? []
      : [{ id: `n${i + 1}`, url: null, votes: sign !== 'l', figures: sign === 'x' ? null : (figures as StatusMetrics) }]
  })

const plain = (signs: string, more?: Partial<StatusMetrics>): Dashboard => ({
  cluster: 'shop',
  server: 'n1',
  at: 0,
  members: membersOf(signs, more),
  notes: [],
  shards: null,
  groups: [],
  machines: [],
})

/**
 * A sign for each machine: `u` is up, `x` is silent, `d` is drained and silent, `r` refuses. The groups are by prefix.
 */
const sharded = (machines: string, groups: Readonly<Record<string, string>>, keys = 'Held'): Dashboard => ({
  ...plain(''),
  machines: machines.split('').map((sign, i) => ({ id: `n${i + 1}`, url: null, answers: 'ur'.includes(sign), refuses: sign === 'r' })),
  groups: Object.values(groups).map((signs, group) => ({ group, members: membersOf(signs) })),
  shards: {
    epoch: 1,
    machines: Object.fromEntries(machines.split('').map((sign, i) => [`n${i + 1}`, { isDrained: sign === 'd' }])),
    groups: Object.keys(groups).map((prefix, group) => ({
      group,
      prefix,
      keys: group === 0 ? 'Held' : keys,
      leader: 'n1',
      wanted: [],
      replicas: {},
    })),
  },
})

const said = (dashboard: Dashboard): string => {
  const { health, summary, findings } = verdictOf(dashboard)
  return [`${health}.`, summary, ...findings].join(' ')
}

describe('the verdict of the dashboard', () => {
  it.each([
    ['L', 'Healthy. All keys are available. No server may fail.'],
    ['Lff', 'Healthy. All keys are available. 1 server may fail.'],
    ['Lffll', 'Healthy. All keys are available. 1 server may fail.'],
    ['Lffff', 'Healthy. All keys are available. 2 servers may fail.'],
    ['Lfffx', 'Degraded. All keys are available. 1 more server may fail. n5 does not answer n1.'],
    ['ffx', 'Degraded. All keys are available. No more server may fail. n3 does not answer n1.'],
    ['ccc', 'Unavailable. All keys are unavailable. The cluster has no leader.'],
    ['Lxxl', 'Unavailable. All keys are unavailable. The cluster has no majority: 1 of 3 voters answers. n2 and n3 do not answer n1.'],
  ])('on the servers %s', (signs, verdict) => expect(said(plain(signs))).toBe(verdict))

  it('tells of alarms', () => {
    expect(said(plain('Lff', { alarms: ['n3', 'n1'] }))).toMatch(/^Degraded.* The disk is nearly full at n1 and n3/)
    expect(said(plain('Lff', { hashAlarms: [{ message: 'n2 differs.' }] }))).toMatch(/^Degraded.* n2 differs\.$/)
  })

  it('lets as many machines fail as the weakest group does', () => {
    expect(said(sharded('uuuuu', { '': 'Lffff', a: '..Lff' }))).toBe('Healthy. All keys are available. 1 machine may fail.')
    expect(verdictOf(sharded('uuuux', { '': 'Lff..', a: '..Lfx' }))).toMatchObject({ health: 'Degraded', tolerance: 0 })
  })

  it('is red for one shard without a majority, and names its keys', () => {
    expect(said(sharded('uuuxx', { '': 'Lff..', '/ü/': '..cxx', b: '.Lfx.' }))).toBe(
      'Unavailable. Keys under “/ü/” are unavailable. Group 1 has no majority: 1 of 3 voters answers. n4 and n5 do not answer n1.',
    )
    expect(verdictOf(sharded('uuu', { '': 'ccc', a: 'Lff' })).summary).toBe('Keys outside the shards are unavailable.')
    const many = Object.fromEntries('abcdef'.split('').map((prefix) => [prefix, 'ccc']))
    expect(verdictOf(sharded('uuu', { '': 'ccc', ...many, z: 'Lff' })).summary).toBe(
      'Keys under “a”, “b”, “c” and 3 more, and those outside the shards, are unavailable.',
    )
  })

  it('sees a silent replica on a machine that answers, and a silent machine without replicas', () => {
    expect(said(sharded('uuu', { '': 'Lff', a: 'Lfx' }))).toMatch(/^Degraded.* No replica answers for group 1 at n3\.$/)
    expect(said(sharded('uuux', { '': 'Lff.' }))).toMatch(/^Degraded.* n4 does not answer n1\.$/)
  })

  it('raises no false alarm for a drained machine, a shard that is being made, or a refused token', () => {
    expect(verdictOf(sharded('uuud', { '': 'Lff.' })).health).toBe('Healthy')
    expect(verdictOf(sharded('uuu', { '': 'Lff', a: 'c..' }, 'Wanted')).health).toBe('Healthy')
    expect(said(sharded('urrr', { '': 'Lff.', a: '.xxx' }))).toMatch(/^Degraded.* is refused by n2, n3 and n4\.$/)
  })
})
