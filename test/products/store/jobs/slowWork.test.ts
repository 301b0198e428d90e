import { describe, expect, it } from '@jest/globals'
import { concatMap, map, of, timer } from 'rxjs'
import { last } from '../../kv/server/cluster.js'
import { ids, storeCluster } from '../cluster.js'
import { machinesOf } from '../machines.js'
import { alarms, ofAlarms } from './alarms.js'

/** The work of a row waits, blocks for as many milliseconds as its key begins with, and then uploads. */
const reporting = ({ waitMs = 10, uploadMs = 300 } = {}) => {
  const cluster = storeCluster({ alarms }, { onTrouble: () => undefined })
  const { schedulerAt, freeze, clockErrors } = machinesOf(cluster)
  const starts: string[] = []
  for (const server of ids) {
    const scheduler = schedulerAt(server)
    const work = ({ id }: { readonly id: string }) => {
      starts.push(id)
      return (waitMs === 0 ? of(0) : timer(waitMs, scheduler)).pipe(
        concatMap(() => (freeze(server, parseInt(id)), timer(parseInt(id) + uploadMs, scheduler))),
        map(() => alarms.deleted(id)),
      )
    }
    cluster
      .start(server, { scheduler })
      .due('report', { ...ofAlarms, work })
      .subscribe()
  }
  cluster.run(2_000)
  const term = () => Math.max(...ids.map((id) => last(cluster.store(id).raft.state$)!.currentTerm))
  const electionsIn = (ms: number): number => {
    const before = term()
    cluster.run(ms)
    return term() - before
  }
  /** What these rows cost within a time. */
  const report = (keys: ReadonlyArray<string>, ms: number) => {
    cluster.leader().dispatch(alarms.set(Object.fromEntries(keys.map((key) => [key, cluster.scheduler.now()]))))
    return { elections: electionsIn(ms), starts: starts.splice(0).length, left: cluster.leader().getState().alarms.size }
  }
  const failsOverWithin = (ms: number): boolean => (cluster.network.isolate(cluster.leader().id), electionsIn(ms) > 0)
  return { report, failsOverWithin, clockErrors, run: cluster.run }
}

describe('due work that blocks', () => {
  it('costs one election, and its later runs none, also side by side', () => {
    const { report } = reporting()
    const burst = Array.from({ length: 16 }, (_, i) => `1500-${i}`)
    expect(report(['1500'], 5_000)).toEqual({ elections: 1, starts: 2, left: 0 })
    expect(report(burst, 30_000)).toEqual({ elections: 0, starts: 16, left: 0 })
  })

  it.each(['0', '300', '3500'])('costs one election if its first runs outlast the grace period, after one of %s ms', (first) => {
    const { report } = reporting({ waitMs: 0 })
    expect(report([first, '3500-a', '3500-b', '3500-c', '3500-d'], 60_000)).toMatchObject({ elections: 1, left: 0 })
  })

  it.each([
    ['late in its run', 15_000, '1500'],
    ['beyond the first grace period', 10, '15000'],
  ])('%s is saved, and then expected', (_, waitMs, key) => {
    const { report } = reporting({ waitMs })
    expect(report([key], 60_000).left).toBe(0)
    expect(report([key], 20_000)).toEqual({ elections: 0, starts: 1, left: 0 })
  })
})

describe('a failover is as quick as ever', () => {
  it('during a long run that does not block', () => {
    const { report, failsOverWithin } = reporting({ uploadMs: 5_000 })
    report(['0'], 6_000)
    report(['0'], 1_000)
    expect(failsOverWithin(1_000)).toBe(true)
  })

  it('after the wall clock has jumped during a run', () => {
    const { report, failsOverWithin, clockErrors, run } = reporting({ uploadMs: 5_000 })
    report(['0'], 1_000)
    for (const id of ids) clockErrors.set(id, 2_000)
    run(5_000)
    report(['0'], 1_000)
    expect(failsOverWithin(1_000)).toBe(true)
  })

  it('after a marked run', () => {
    const { report, failsOverWithin } = reporting()
    report(['1500'], 4_000)
    expect(failsOverWithin(1_000)).toBe(true)
  })

  it('once the grace period of a run is over, in spite of heartbeats', () => {
    const { report, failsOverWithin } = reporting({ uploadMs: 50_000 })
    expect(report(['1500'], 12_000).left).toBe(1)
    expect(failsOverWithin(1_000)).toBe(true)
  })
})
