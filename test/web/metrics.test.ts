import { describe, expect, it } from '@jest/globals'
import type { Dashboard, StatusMetrics, Member } from '../../streams/products/kv/dashboard/state.js'
import { Histogram } from '../../streams/server/metrics/durations.js'
import { barsOf, behind, groupsIn, leaderIn, type Moment, remembered, scaleTop, together, within } from '../../web/dashboard/metrics.js'
import { addressOf, hexOf, cursorAfter, textOf } from '../../web/dashboard/keys.js'

const member = (id: string, figures: Partial<StatusMetrics> | null): Member => ({
  id,
  url: null,
  votes: true,
  figures: figures as StatusMetrics | null,
})
const seen = (at: number, ...members: ReadonlyArray<Member>): Dashboard => ({
  cluster: null,
  server: 'n1',
  at,
  members,
  notes: [],
  shards: null,
  groups: [],
  machines: [],
})
const momentsOf = (states: ReadonlyArray<Dashboard>) =>
  states.reduce<ReadonlyArray<Moment>>((moments, state) => remembered(moments, state.at, groupsIn(state)), [])

describe('what the dashboard makes of the metrics', () => {
  const old = member('n1', { role: 'Leader', term: 3, followers: [{ id: 'n2', behind: 9 }] })
  const now = member('n2', { role: 'Leader', term: 4, followers: [{ id: 'n1', behind: 5 }] })

  it('the leader is that of the highest term, and it knows who lacks how much', () => {
    const both = seen(0, old, now, member('n3', null))
    expect(leaderIn(both)?.id).toBe('n2')
    expect(['n1', 'n2', 'n3'].map((id) => behind(both, id))).toEqual([5, 0, null])
    expect(leaderIn(seen(0, member('n3', null)))).toBeNull()
  })

  it('a histogram has a bar for each length, and says within which time a part was done', () => {
    const times = new Histogram()
    for (const ms of [1, 1, 2, 7, 7, 7, 7, 7, 7, 20_000]) times.add(ms)
    const bars = barsOf(times.durations).filter(({ count }) => count > 0)
    expect(bars).toEqual([
      { upToMs: 1, count: 2 },
      { upToMs: 2, count: 1 },
      { upToMs: 10, count: 6 },
      { upToMs: null, count: 1 },
    ])
    expect([0.2, 0.5, 0.9, 1].map((part) => within(times.durations, part))).toEqual([1, 10, 10, null])
    expect(barsOf(together([times.durations, times.durations])!).flatMap(({ count }) => count || [])).toEqual([4, 2, 12, 2])
  })

  it('a scale ends at a round number that holds the value', () => {
    expect([0, 2, 2.1, 10, 11, 67, 100, 401].map(scaleTop)).toEqual([2, 2, 4, 10, 20, 100, 100, 1_000])
  })

  it('the page remembers a minute of commits, and a silent leader takes none back', () => {
    const states = [
      seen(1_000, member('n1', { commitIndex: 10 })),
      seen(1_000, member('n1', { commitIndex: 10 })),
      seen(2_000, member('n1', { commitIndex: 30 })),
      seen(4_000, member('n1', null)),
      seen(5_000, member('n1', { commitIndex: 35 })),
    ]
    expect(momentsOf(states).map(({ rate }) => rate)).toEqual([0, 20, 0, 5])
    const long = Array.from({ length: 200 }, (_, at) => seen(at * 1_000, member('n1', { commitIndex: at })))
    expect(momentsOf(long)).toHaveLength(60)
  })
})

describe('the key browser', () => {
  const item = (key: string) => ({ key, value: '', modRevision: 1 })

  it('goes on after the last key, at the latest revision', () => {
    const next = cursorAfter({ prefix: 'a/' }, { revision: 7, kvs: [item('a/1'), item('a/ü')], more: true })
    expect(addressOf(next!)).toBe('v1/kv?prefix=a%2F&start=a%2F%C3%BC%00&limit=20')
    expect(cursorAfter({ prefix: '' }, { revision: 7, kvs: [item('a')], more: true })).toEqual({ prefix: '', start: 'a\0' })
    expect(cursorAfter({ prefix: '' }, { revision: 7, kvs: [item('a')], more: false })).toBeNull()
    expect(cursorAfter({ prefix: '' }, { revision: 7, kvs: [{ keyBase64: '/w==', value: '', modRevision: 1 }], more: true })).toBeNull()
  })

  it('shows bytes as text if they are text, also where it cuts them', () => {
    const base64 = Buffer.from('ab€').toString('base64')
    expect(textOf(base64)).toBe('ab€')
    expect(textOf(base64.slice(0, 4), true)).toBe('ab')
    expect(textOf('/w==')).toBeNull()
    expect(hexOf('/wA=')).toBe('ff 00')
  })
})
