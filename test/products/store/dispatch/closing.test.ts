import { describe, expect, it } from '@jest/globals'
import { present } from '../../../../streams/base/rx/present.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { counter, ids, storeCluster } from '../cluster.js'
import { machinesOf } from '../machines.js'

const directoryOf = (id: string) => memoryStorage(ids, { incarnation: id.slice(1).repeat(32) })

const running = (drainMs = 5_000) => {
  const cluster = storeCluster({ counter }, { drainMs })
  for (const id of ids) cluster.start(id, { storage: directoryOf(id) })
  cluster.run(2_000)
  return cluster
}

describe('a store that closes', () => {
  it.each(['leader', 'follower'])('as a %s, ends the commands that it has taken, and refuses new ones', (role) => {
    const { leader, followers, run } = running()
    const other = followers()[1]!
    const store = role === 'leader' ? leader() : followers()[0]!
    const taken = store.dispatch(counter.added(1))
    store.close()
    const late = store.dispatch(counter.added(10)).progress$
    store.close()
    run(200)
    expect([present(taken)?._tag, present(late)?._tag, present(store.stopped$)?._tag]).toEqual(['Reduced', 'Stopped', 'Closed'])
    expect(other.getState().counter).toBe(1)
  })

  it('does not wait for virtual time as an idle follower', () => {
    const { followers, run } = running()
    const stopped$ = followers()[0]!.close()
    run(0)
    expect(present(stopped$)).toEqual({ _tag: 'Closed' })
  })

  it('waits through an election', () => {
    const { leader, followers, crash, run } = running()
    const store = followers()[0]!
    crash(leader().id)
    const taken = store.dispatch(counter.added(1))
    store.close()
    run(2_000)
    expect(present(taken)?._tag).toBe('Reduced')
  })

  it.each([
    { drainMs: 0, withinMs: 1_800 },
    { drainMs: 60_000, withinMs: 3_000 },
  ])('without a majority, ends within $withinMs ms at a drainMs of $drainMs', ({ drainMs, withinMs }) => {
    const { leader, network, run } = running(drainMs)
    const store = leader()
    store.dispatch(counter.added(1))
    run(100)
    network.isolate(store.id)
    const taken = store.dispatch(counter.added(1))
    store.close()
    run(withinMs)
    expect([present(taken)?._tag, present(store.stopped$)?._tag]).toEqual(['Indeterminate', 'Closed'])
  })
})

describe('stores on machines', () => {
  const onMachines = (storageOf = directoryOf) => {
    const cluster = storeCluster({ counter })
    const { schedulerAt } = machinesOf(cluster)
    for (const id of ids) cluster.start(id, { scheduler: schedulerAt(id), storage: storageOf(id) })
    cluster.run(2_000)
    return { ...cluster, stores: [cluster.leader(), ...cluster.followers()] }
  }

  it.each([[[]], [[0]], [[1]], [[2]], [[0, 2]], [[1, 2]], [[0, 1, 2]]])('close all at once, with commands at %j', (places: number[]) => {
    const { stores, run } = onMachines()
    const taken = places.map((place) => stores[place]!.dispatch(counter.added(1)))
    for (const store of stores) store.close()
    run(300)
    expect(taken.map((one) => present(one)?._tag)).toEqual(places.map(() => 'Reduced'))
    expect(stores.map(({ stopped$ }) => present(stopped$)?._tag)).toEqual(['Closed', 'Closed', 'Closed'])
  })

  it('close at once as idle followers in memory, so that a program can start them again', () => {
    const { stores } = onMachines(() => memoryStorage(ids))
    expect(present(stores[1]!.close())).toEqual({ _tag: 'Closed' })
  })

  it('leave a cluster whose log never rests', () => {
    const { stores, leader, run } = onMachines()
    stores[1]!.close()
    for (let ms = 0; ms < 450; ms += 10) {
      leader().dispatch(counter.added(1))
      run(10)
    }
    expect(present(stores[1]!.stopped$)).toEqual({ _tag: 'Closed' })
  })
})
