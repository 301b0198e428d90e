import { describe, expect, it } from '@jest/globals'
import { getEventListeners } from 'node:events'
import { record } from '../../kv/server/cluster.js'
import { counter, ids, storeCluster } from '../cluster.js'

/** A cluster in which a follower has a session, and the sum is 1. */
const running = (options = {}) => {
  const cluster = storeCluster({ counter }, options)
  cluster.startAll()
  cluster.run(1_000)
  const follower = cluster.followers()[0]!
  follower.dispatch(counter.added(1))
  cluster.run(500)
  return { ...cluster, follower, controller: new AbortController() }
}

describe('a signal', () => {
  it('withdraws a command that no log has, and the others of its batch go on', async () => {
    const { follower, network, run, controller } = running()
    network.isolate(follower.id)
    run(3_000)
    const withdrawn = follower.dispatch(counter.added(10), { signal: controller.signal })
    const other = record(follower.dispatch(counter.added(100)))
    const optimistic = record(follower.optimistic$)
    run(120)
    controller.abort('enough')
    await expect(withdrawn.result()).rejects.toMatchObject({ reason: { _tag: 'Aborted' }, mayBeApplied: false, cause: 'enough' })
    expect(optimistic.values).toEqual([{ counter: 111 }, { counter: 101 }])
    network.heal()
    run(3_000)
    expect([other.values[0]?._tag, follower.getState()]).toEqual(['Reduced', { counter: 101 }])
  })

  it('ends only the wait for a command that a log may have', async () => {
    const { follower, run, controller } = running()
    const result = follower.dispatch(counter.added(10)).result({ signal: controller.signal })
    run(1)
    controller.abort()
    await expect(result).rejects.toMatchObject({ reason: { _tag: 'Indeterminate' }, mayBeApplied: true })
    run(1_000)
    expect(follower.getState()).toEqual({ counter: 11 })
  })

  it('that is aborted already sends nothing, and one that comes late changes nothing', async () => {
    const { follower, run, controller } = running()
    expect(record(follower.dispatch(counter.added(10), { signal: AbortSignal.abort() })).values).toEqual([{ _tag: 'Aborted' }])
    const all = Array.from({ length: 20 }, () => follower.dispatch(counter.added(1), { signal: controller.signal }))
    expect(getEventListeners(controller.signal, 'abort')).toHaveLength(1)
    run(1_000)
    controller.abort()
    expect(await all[0]!.result({ signal: controller.signal })).toBeGreaterThan(0)
    expect(follower.getState()).toEqual({ counter: 21 })
  })

  it('has no listener after its calls have ended, so it can be collected, and serves later calls too', async () => {
    const { follower, leader, controller, run } = running()
    const { signal } = controller
    const dispatched = follower.dispatch(counter.added(1), { signal })
    const calls = [
      dispatched.result({ signal }),
      follower.read(undefined, { signal }),
      follower.claimTick('job', 1, { signal }),
      leader().raft.readIndex({ signal }).result({ signal }),
    ]
    follower.changes({ signal }).subscribe().unsubscribe()
    run(1_000)
    await Promise.all(calls)
    expect(getEventListeners(signal, 'abort')).toEqual([])
    const later = follower.read(undefined, { signal })
    controller.abort()
    await expect(later).rejects.toThrow(/aborted/i)
  })
})

describe('read', () => {
  it('at a follower that is behind waits until it has every acknowledged command', async () => {
    const { follower, leader, network, run } = running()
    network.isolate(follower.id)
    leader().dispatch(counter.added(10))
    run(100)
    const read = follower.read((state) => state.counter)
    run(2_000)
    network.heal()
    run(2_000)
    expect(await read).toBe(11)
  })

  it('waits through an election', async () => {
    const { follower, leader, crash, run } = running()
    crash(leader().id)
    const read = follower.read()
    run(3_000)
    expect(await read).toEqual({ counter: 1 })
  })

  it('ends with its signal, its server, its limit, or the error of its selector', async () => {
    const { follower, leader, network, run, controller } = running({ maxReads: 2 })
    const failed = leader().read(() => JSON.parse('{') as unknown)
    run(100)
    await expect(failed).rejects.toThrow('JSON')
    for (const id of ids) network.isolate(id)
    const [aborted, stopped] = [follower.read(undefined, controller), follower.read()]
    await expect(follower.read()).rejects.toMatchObject({ reason: { _tag: 'Overloaded' } })
    controller.abort('enough')
    await expect(aborted).rejects.toMatchObject({ reason: { _tag: 'Aborted' }, cause: 'enough' })
    follower.kill()
    run(100)
    await expect(stopped).rejects.toMatchObject({ reason: { _tag: 'Stopped' } })
  })
})
