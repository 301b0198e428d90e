import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, VirtualTimeScheduler } from 'rxjs'
import type { Server } from '../../../../src/raft/state/server.js'
import { isComplete } from '../../../../src/products/kv/shards/duties.js'
import type { ShardMap } from '../../../../src/products/kv/shards/map.js'
import { silence } from '../../../../streams/products/kv/shards/silence.js'
import { last, record } from '../server/cluster.js'
import { machinesOf } from './cluster.js'

const five = ['n1', 'n2', 'n3', 'n4', 'n5']
const lostAfterMs = 20_000

const begun = (ids: ReadonlyArray<string>, options = {}) => {
  const machines = machinesOf(ids, { lostAfterMs, ...options })
  const { run, server, servers } = machines
  machines.startAll()
  run(3_000)
  for (const prefix of ['/a/', '/b/']) server('n1').divide(prefix)
  run(8_000)
  const map = (): ShardMap => last([...servers.values()][0]!.map$)!
  const placement = () => map().groups.map(({ wanted }) => wanted.join())
  return { ...machines, map, placement }
}

describe('a machine that is silent', () => {
  it('for long is replaced, and gets its part again when it comes back', () => {
    const { map, crash, start, run, server } = begun(five)
    crash('n2')
    run(2 * lostAfterMs)
    expect(map().machines['n2']).toEqual({ isDrained: false, isLost: true, isSilent: true })
    expect(map().groups.map((group) => isComplete(group) && !group.wanted.includes('n2'))).toEqual([true, true, true])
    start('n2')
    run(lostAfterMs)
    expect(map().machines['n2']).toEqual({ isDrained: false })
    const kept = map().groups.filter(({ wanted }) => wanted.includes('n2'))
    expect(kept.length).toBeGreaterThan(0)
    expect(map().groups.every(isComplete)).toBe(true)
    expect([...last(server('n2').servers$)!.keys()].sort()).toEqual(kept.map(({ group }) => group))
  })

  it('for a while keeps its replicas, whether it restarts or is cut off', () => {
    const { placement, crash, start, run, network } = begun(five)
    const before = placement()
    for (const id of five) {
      crash(id)
      run(0.7 * lostAfterMs)
      start(id)
      run(3_000)
      network.isolate(id)
      run(0.7 * lostAfterMs)
      network.rejoin(id)
      run(3_000)
    }
    expect(placement()).toEqual(before)
  })

  it.each([
    ['if the others are too few for all copies', ['n1', 'n2', 'n3'], {}],
    ['if machines are never replaced', five, { lostAfterMs: null }],
    ['if the time is 0, which means never', five, { lostAfterMs: 0 }],
  ])('keeps its replicas %s', (_, ids, options) => {
    const { placement, crash, run } = begun(ids, options)
    const before = placement()
    crash('n2')
    run(4 * lostAfterMs)
    expect(placement()).toEqual(before)
  })
})

it('a leader that slept does not take its own sleep for the silence of others', () => {
  const scheduler = new VirtualTimeScheduler()
  const state = (heardAt: number) => ({ role: { _tag: 'Leader', followers: [{ id: 'n2', heardAt }] } }) as unknown as Server
  const state$ = new BehaviorSubject(state(0))
  const seen = record(silence({ raft: { state$ }, afterMs: 100, scheduler }))
  const look = (times: number): boolean | undefined => {
    scheduler.maxFrames = scheduler.frame + 10 * times
    scheduler.flush()
    return seen.values.at(-1)?.get('n2')
  }
  expect([look(1), look(9), look(1)]).toEqual([false, false, true])
  // The clock says that the answer was long ago, and there was one look since.
  state$.next(state(-1_000_000))
  expect([look(1), look(10)]).toEqual([false, true])
})
