import { describe, expect, it } from '@jest/globals'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { pauseGuard } from '../../streams/base/time/pauseGuard.js'
import { cluster, now, seen } from './cluster.js'

const leases = { maxClockDrift: 0.1 }

describe('a reader with consistency lease', () => {
  it('is answered by the leader at once, without messages', () => {
    const { elect, run } = cluster({ server: { leases } })
    const { leader } = elect()
    run(200)
    const events = seen(leader.inspect$, ({ event }) => event._tag)
    const read = seen(leader.readIndex({ consistency: 'lease' }), ({ _tag }) => _tag)
    expect(read).toEqual(['Read', '|'])
    expect(events).toEqual([])
  })

  it('needs a round of heartbeats without a lease: on a follower, and without the option', () => {
    const withLeases = cluster({ server: { leases } })
    const { followers } = withLeases.elect()
    const read = seen(followers[0]!.readIndex({ consistency: 'lease' }), ({ _tag }) => _tag)
    expect(read).toEqual([])
    withLeases.run(50)
    expect(read).toEqual(['Read', '|'])
    const without = cluster()
    const { leader } = without.elect()
    expect(seen(leader.readIndex({ consistency: 'lease' }))).toEqual([])
  })

  it('a leader that is cut off has its lease for a while, and then none', () => {
    const { elect, run, network } = cluster({ server: { leases } })
    const { leader } = elect()
    network.isolate(leader.id)
    expect(seen(leader.readIndex({ consistency: 'lease' })).length).toBe(2)
    run(300)
    expect(seen(leader.readIndex({ consistency: 'lease' }))).toEqual([])
  })

  it('a leader whose machine was suspended has none: another one may lead since', () => {
    let suspendedMs = 0
    const { elect, run } = cluster({
      server: ({ scheduler }) => ({ leases, scheduler: Object.assign(scheduler, { wallNow: () => scheduler.now() + suspendedMs }) }),
    })
    const { leader } = elect()
    run(200)
    const read = () => seen(leader.readIndex({ consistency: 'lease' }), ({ _tag }) => _tag)
    suspendedMs = 30
    expect(read()).toEqual(['Read', '|'])
    suspendedMs = 31
    const later = read()
    expect(later).toEqual([])
    run(50)
    expect(later).toEqual(['Read', '|'])
  })

  it('a process without a pause gets no pause event', () => {
    const { elect, run } = cluster({ server: { leases } })
    const { leader } = elect()
    run(200)
    const events = seen(leader.inspect$, ({ event }) => event._tag)
    run(1_000)
    expect(events).not.toContain('Paused')
    expect(now(leader.role$)).toBe('Leader')
  })
})

describe('pauseGuard', () => {
  const guarded = () => {
    const scheduler = new VirtualScheduler()
    let aheadMs = 0
    const guard = pauseGuard({ scheduler, wallNow: () => scheduler.now() + aheadMs, everyMs: 100, maxLateMs: 150, maxUnnoticedMs: 30 })
    return { ...guard, scheduler, told: seen(guard.paused$), goAhead: (ms: number) => (aheadMs += ms) }
  }

  it('a wall clock that is ahead by more than its bound shows a pause, once', () => {
    const { told, goAhead, check, scheduler } = guarded()
    goAhead(30)
    expect([check(), told]).toEqual([false, []])
    goAhead(1)
    expect([check(), check(), told]).toEqual([true, false, [{ _tag: 'Paused', forMs: 31 }]])
    goAhead(5_000)
    scheduler.runUntil(100)
    expect(told).toEqual([
      { _tag: 'Paused', forMs: 31 },
      { _tag: 'Paused', forMs: 5_000 },
    ])
  })

  it('short pauses add up', () => {
    const { told, goAhead, scheduler } = guarded()
    for (const until of [100, 200, 300]) {
      goAhead(15)
      scheduler.runUntil(until)
    }
    expect(told).toEqual([{ _tag: 'Paused', forMs: 45 }])
  })

  it('a wall clock that is set back does not hide a later pause', () => {
    const { told, goAhead, scheduler } = guarded()
    goAhead(-10_000)
    scheduler.runUntil(100)
    goAhead(31)
    scheduler.runUntil(200)
    expect(told).toEqual([{ _tag: 'Paused', forMs: 31 }])
  })
})
