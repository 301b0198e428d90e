import { describe, expect, it, jest } from '@jest/globals'
import { virtualSink } from './virtualSink.js'
import { ids } from '../cluster.js'
import { archivedCluster } from './archivedCluster.js'

/** The followers of this cluster have begun to trust their leader. */
const trusting = () => {
  const sink = virtualSink()
  const cluster = archivedCluster(() => sink)
  cluster.write(8)
  cluster.run(1_000)
  return { ...cluster, ...sink }
}

describe("the leader's word", () => {
  it('lets three replicas make at most 40 requests in any two minutes', () => {
    const sink = virtualSink()
    const { counts } = sink
    const { write, run, health, notices } = archivedCluster(() => sink, { everyMs: 10_000 })
    run(15_000)
    const totals = Array.from({ length: 26 }, () => {
      const total = counts.puts + counts.lists + counts.gets + counts.deletes
      write(20)
      for (const id of ids) expect(health(id).lagMs).toBeLessThanOrEqual(10_000)
      return total
    })
    const windows = totals.slice(12).map((total, at) => total - totals[at]!)
    expect(Math.max(...windows)).toBeLessThanOrEqual(40)
    expect(notices).toEqual([])
  }, 60_000)

  it('lets the followers leave retention to the leader', () => {
    const sink = virtualSink()
    const { write, run } = archivedCluster(() => sink, { everyMs: 5_000 })
    const list = jest.spyOn(sink.objects, 'list')
    run(40_000)
    write(28)
    list.mockClear()
    write(8)
    expect(list.mock.calls.filter(([prefix]) => prefix === 'h/base/')).toHaveLength(1)
  })

  it('counts for nothing at replicas with sinks of their own', () => {
    const sinks = new Map(ids.map((id) => [id, virtualSink()]))
    const { write, run, isWhole } = archivedCluster((id) => sinks.get(id)!)
    for (let rounds = 0; rounds < 4; rounds++) {
      write(3)
      run(600)
      expect(ids.filter(isWhole)).toEqual(ids)
    }
  })

  it('is not awaited: without it, the followers list within everyMs', () => {
    const sink = virtualSink()
    const { write, run, world, health } = archivedCluster(() => sink)
    write(8)
    world.hearsGossip = false
    write(3)
    run(600)
    expect(ids.map((id) => health(id).lagMs)).toEqual([0, 0, 0])
  })

  it('is not awaited from a leader that has died', () => {
    const { write, run, crash, leader, followers, isWhole } = trusting()
    const { id } = followers()[0]!
    write(1)
    crash(leader().id)
    run(600)
    expect(isWhole(id)).toBe(true)
  })

  it('costs no entry if the segment is lost, because the followers keep theirs', () => {
    const { run, objects, isWhole } = trusting()
    objects.delete(objects.names.at(-2)!)
    run(18_000)
    expect(isWhole('n1')).toBe(true)
  })

  it('is checked by a follower that closes', () => {
    const { run, objects, isWhole, followers, leader } = trusting()
    objects.delete(objects.names.at(-2)!)
    followers()[0]!.close()
    run(500)
    expect(isWhole(leader().id)).toBe(true)
  })
})
