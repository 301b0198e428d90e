import { describe, expect, it } from '@jest/globals'
import { of, throwError } from 'rxjs'
import { leaseId, revision } from '../../../../src/products/kv/ids.js'
import { key } from '../../../../src/products/service/key.js'
import { headOf } from '../../../../streams/products/kv/client/waitQueue.js'
import { WatchError } from '../../../../streams/products/kv/watchError.js'
import { bytes, record, text, virtualCluster } from '../server/cluster.js'

/** A cluster whose client holds a lease with one key. */
const holding = (seed: number, ttlMs: number) => {
  const cluster = virtualCluster(seed)
  cluster.run(1_000)
  const client = cluster.client()
  const lease = record(client.lease({ ttlMs }))
  cluster.run(100)
  const [held] = lease.values
  void client.put('servers/a', '10.0.0.7', { lease: held!.id })
  cluster.run(100)
  const isThere = (): boolean => cluster.leader().store().keys.get(key('servers/a')) !== undefined
  return { cluster, client, lease, isThere }
}

describe('a lease that a client holds', () => {
  it.each([1, 2, 3])('lives on while leaders crash, and ends when it is given up (seed %i)', (seed) => {
    const { cluster, lease, isThere } = holding(seed, 6_000)
    for (let crashes = 0; crashes < 5; crashes++) {
      const { id } = cluster.leader()
      cluster.crash(id)
      cluster.run(3_000)
      cluster.start(id)
      cluster.run(4_000)
      expect({ crashes, isThere: isThere(), error: lease.error }).toEqual({ crashes, isThere: true, error: undefined })
    }
    lease.stop()
    cluster.run(1_000)
    expect(isThere()).toBe(false)
  })

  it('is lost if no server renews it in time; the client ends it as soon as there is a leader again', () => {
    const { cluster, lease, isThere } = holding(1, 6_000)
    for (const id of ['n1', 'n2', 'n3']) cluster.crash(id)
    cluster.run(3_000)
    expect(lease.error).toBeUndefined()
    cluster.run(3_000)
    expect(lease.error).toMatchObject({ reason: { refusal: { _tag: 'LeaseNotFound' } } })
    for (const id of ['n1', 'n2', 'n3']) cluster.start(id)
    cluster.run(2_000)
    expect(isThere()).toBe(false)
  })

  it('has an id of 16 hexadecimal digits; a put with another text is not sent', async () => {
    const put = virtualCluster().client().put('servers/a', '10.0.0.7', { lease: 'mine' })
    await expect(put).rejects.toMatchObject({ reason: { refusal: { _tag: 'Malformed' } } })
  })

  it('ends with its client', () => {
    const { cluster, client, isThere } = holding(1, 6_000)
    client.close()
    cluster.run(2_000)
    expect(isThere()).toBe(true)
    cluster.run(6_000)
    expect(isThere()).toBe(false)
  })
})

describe('a lock', () => {
  it.each([1, 2, 3])('has one holder at a time, in the order in which they came, with rising tokens (seed %i)', (seed) => {
    const cluster = virtualCluster(seed)
    cluster.run(1_000)
    const clients = [0, 1, 2, 3].map(() => cluster.client())
    const locks = clients.map((client) => {
      const lock = record(client.lock('backup', { ttlMs: 6_000 }))
      cluster.run(50)
      return lock
    })
    const tokens: number[] = []
    for (const [i, lock] of locks.entries()) {
      if (i === 2) {
        const { id } = cluster.leader()
        cluster.crash(id)
        cluster.run(3_000)
        cluster.start(id)
      }
      cluster.run(2_000)
      expect(locks.map(({ values }) => values.length)).toEqual(locks.map((_, other) => Number(other <= i)))
      tokens.push(lock.values[0]!.token)
      lock.stop()
    }
    expect(tokens).toEqual([...tokens].sort((a, b) => a - b))
    expect(new Set(tokens).size).toBe(4)
  })

  it('goes to the next one when its holder is gone', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const [gone, next] = [cluster.client(), cluster.client()]
    record(gone.lock('backup', { ttlMs: 6_000 }))
    cluster.run(500)
    const waiting = record(next.lock('backup'))
    gone.close()
    cluster.run(3_000)
    expect(waiting.values).toEqual([])
    cluster.run(6_000)
    expect(waiting.values).toHaveLength(1)
  })

  it('is not blocked by ordinary keys below its name, nor by a lock with a longer name', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const client = cluster.client()
    const leased = record(client.lease({ ttlMs: 60_000 }))
    cluster.run(100)
    void client.put('deploy/a', '10.0.0.7')
    void client.put('deploy/b', '10.0.0.8', { lease: leased.values[0]!.id })
    const longer = record(client.lock('deploy/prod'))
    cluster.run(500)
    const lock = record(client.lock('deploy'))
    cluster.run(500)
    expect([longer.values.length, lock.values.length]).toEqual([1, 1])
  })

  it('can be waited for when the store has forgotten how its holder came', () => {
    const cluster = virtualCluster(1, { compaction: { keepRevisions: 5, everyMs: 1_000 } })
    cluster.run(1_000)
    const client = cluster.client()
    const holder = record(client.lock('backup', { ttlMs: 60_000 }))
    cluster.run(500)
    for (let i = 0; i < 20; i++) void client.put('a', `${i}`)
    cluster.run(3_000)
    const waiting = record(cluster.client().lock('backup'))
    cluster.run(1_000)
    expect([waiting.error, waiting.values]).toEqual([undefined, []])
    holder.stop()
    cluster.run(1_000)
    expect(waiting.values).toHaveLength(1)
  })

  it('has a name that is text: half a character is refused', () => {
    const { error } = record(virtualCluster().client().lock('backup \ud800'))
    expect(error).toMatchObject({ reason: { refusal: { _tag: 'Malformed' } } })
  })

  it('completes when its client is closed, also while it waits', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const clients = [cluster.client(), cluster.client()]
    const locks = clients.map((client) => {
      const lock = record(client.lock('backup'))
      cluster.run(500)
      return lock
    })
    for (const client of clients) client.close()
    expect(locks.map(({ error, completed }) => ({ error, completed }))).toEqual(locks.map(() => ({ error: undefined, completed: true })))
  })
})

describe('an election', () => {
  it('reports to everyone who leads, and who follows', () => {
    const cluster = virtualCluster()
    cluster.run(1_000)
    const leaders = record(cluster.client().leaderOf('shard-7'))
    cluster.run(100)
    const [a, b] = ['a', 'b'].map((name) => {
      const campaign = record(cluster.client().campaign('shard-7', name))
      cluster.run(100)
      return campaign
    })
    a!.stop()
    cluster.run(500)
    b!.stop()
    cluster.run(500)
    expect(leaders.values.map((item) => (item === null ? null : text(item.value)))).toEqual([null, 'a', 'b', null])
    expect(leaders.values[2]?.createRevision).toBe(b!.values[0]?.token)
  })
})

it('an ordinary key below the name of an election leads nothing, before it begins and later', () => {
  const cluster = virtualCluster()
  cluster.run(1_000)
  const client = cluster.client()
  void client.put('shard/a', 'early')
  cluster.run(100)
  const leaders = record(client.leaderOf('shard'))
  cluster.run(100)
  void client.put('shard/b', 'late')
  cluster.run(100)
  expect(leaders.values).toEqual([null])
})

it('the head of a line is looked for again if the store has forgotten what came since, and not after another error', () => {
  const ends = [new WatchError({ _tag: 'Compacted', compactRevision: revision(9) }), new WatchError({ _tag: 'Denied', message: 'no more' })]
  const lease = (digit: number) => ({ key: key(`jobs/${digit}`), lease: leaseId(`${digit}`.padStart(16, '0')) })
  const first = { ...lease(1), value: bytes('a'), createRevision: revision(2), modRevision: revision(2), version: 1 }
  const kvs = [{ ...first, ...lease(2), createRevision: revision(3), modRevision: revision(3) }, first]
  const heads = record(
    headOf({ pages: () => of({ revision: revision(9), kvs }), watch: () => throwError(() => ends.shift()) }, key('jobs')),
  )
  expect(heads.values).toEqual([first])
  expect(heads.error).toMatchObject({ reason: { _tag: 'Denied' } })
})
