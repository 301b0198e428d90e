import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, jest } from '@jest/globals'
import { anonymous, type KvCommand } from '../../../../src/products/kv/command.js'
import { everything, key } from '../../../../src/products/service/key.js'
import { digest } from '../../../../src/products/kv/snapshot.js'
import { nodeId } from '../../../../src/raft/ids.js'
import { diskState } from '../../../../streams/products/kv/disk/diskState.js'
import type { FollowerMetrics } from '../../../../streams/server/metrics/metrics.js'
import { type DiskMetrics, dueAlarms } from '../../../../streams/products/kv/server/diskAlarms.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { last, record, type VirtualCluster, virtualCluster } from './cluster.js'
import { Database } from '../../../../streams/products/kv/disk/database.js'

const put = (name: string, bytes = 10_000): KvCommand => ({ _tag: 'Put', key: key(name), value: new Uint8Array(bytes), prevKv: false })
const submit = (cluster: VirtualCluster, command: KvCommand) => {
  const reply = record(cluster.leader().submit({ caller: anonymous, command }))
  cluster.run(100)
  return reply.values[0]
}

describe('a quota of 200,000 bytes', () => {
  /** n3 has the quota; whether it leads or not. */
  const started = (seed: number): VirtualCluster => {
    const cluster = virtualCluster(seed, {}, undefined, (id) => (id === 'n3' ? { quotaBytes: 200_000 } : {}))
    cluster.run(2_000)
    for (let i = 1; i <= 10; i++) expect(submit(cluster, put(`k${i}`, i < 10 ? 10_000 : 20_000))).toMatchObject({ _tag: 'Written' })
    cluster.run(2_000)
    return cluster
  }
  const seeds = [1, 2, 3, 4, 5, 6]

  it('has one server stop the writes of all, until deletes have made space there', () => {
    const leaders = new Set<boolean>()
    for (const seed of seeds) {
      const cluster = started(seed)
      leaders.add(cluster.leader().id === 'n3')
      expect(submit(cluster, put('a'))).toEqual({ _tag: 'DiskAlarm', servers: ['n3'] })
      const bytes = last(cluster.leader().raft.state$)!.log.bytes
      expect(submit(cluster, put('a'))).toMatchObject({ _tag: 'DiskAlarm' })
      expect(last(cluster.leader().raft.state$)!.log.bytes - bytes).toBeLessThan(50)
      const watch = record(cluster.leader().watch({ range: everything }))
      cluster.run(60_000)
      expect(submit(cluster, put('a'))).toEqual({ _tag: 'DiskAlarm', servers: ['n3'] })
      expect(submit(cluster, { _tag: 'Delete', range: everything, prevKv: false })).toMatchObject({ _tag: 'Deleted', deleted: 10 })
      cluster.run(22_000)
      expect(submit(cluster, put('a'))).toMatchObject({ _tag: 'Written' })
      expect(watch.error).toBeUndefined()
      expect(watch.values.flatMap((reported) => ('changes' in reported ? reported.changes : [])).map(({ _tag }) => _tag)).toEqual([
        ...new Array<string>(10).fill('Delete'),
        'Put',
      ])
      expect(new Set(cluster.servers().map((server) => digest(server.store()))).size).toBe(1)
    }
    expect(leaders.size).toBe(2)
  })

  it('counts other files too', () => {
    let otherBytes = 200_000
    const cluster = virtualCluster(1, {}, undefined, (id) => (id === 'n3' ? { quotaBytes: 200_000, otherBytes: () => otherBytes } : {}))
    cluster.run(4_000)
    expect(submit(cluster, put('a'))).toEqual({ _tag: 'DiskAlarm', servers: ['n3'] })
    otherBytes = 0
    cluster.run(2_000)
    expect(submit(cluster, put('a'))).toMatchObject({ _tag: 'Written' })
  })

  it('of a server that is lost does not stop the others', () => {
    const seed = seeds.find((one) => started(one).leader().id !== 'n3')!
    const cluster = started(seed)
    cluster.crash('n3')
    expect(submit(cluster, put('a'))).toMatchObject({ _tag: 'DiskAlarm' })
    cluster.run(35_000)
    expect(submit(cluster, put('a'))).toMatchObject({ _tag: 'Written' })
    cluster.start('n3')
    cluster.run(5_000)
    expect(submit(cluster, put('a'))).toMatchObject({ _tag: 'DiskAlarm' })
  })
})

it('a store on the disk makes space as fast: the log and the old versions go', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'rxraft-alarm-'))
  const options = { quotaBytes: 200_000, state: diskState(directory) }
  const cluster = virtualCluster(1, {}, undefined, (id) => (id === 'n3' ? options : {}))
  const moment = () => new Promise<void>((resolve) => void realClock.schedule(() => resolve(), 2))
  const writes = jest.spyOn(Database.prototype, 'write')
  /** Virtual time waits for the database. */
  const run = async (forMs: number): Promise<void> => {
    for (let at = 0; at < forMs; at += 100) {
      cluster.run(100)
      await moment()
      while (writes.mock.results.length > 0) await writes.mock.results.shift()?.value
    }
  }
  await run(2_000)
  // The database opens in real time.
  while (cluster.servers().some((server) => server.store().historyId === null)) await run(100)
  // The puts go together. One by one, an alarm could refuse the last ones, and end once the log is compacted.
  const puts = Array.from({ length: 10 }, (_, i) => record(cluster.leader().submit({ caller: anonymous, command: put(`k${i}`, 20_000) })))
  await run(30_000)
  for (const { values } of puts) expect(values).toMatchObject([{ _tag: 'Written' }])
  expect(submit(cluster, put('a'))).toEqual({ _tag: 'DiskAlarm', servers: ['n3'] })
  expect(submit(cluster, { _tag: 'Delete', range: everything, prevKv: false })).toMatchObject({ _tag: 'Deleted' })
  // The copy of the file takes real time, and none of the 30 seconds.
  const isCopying = (): boolean => readdirSync(directory).filter((name) => /^unfinished$|\.state$/.test(name)).length > 1
  for (let at = 0; at < 30_000; at += 100) {
    await run(100)
    while (isCopying()) await moment()
  }
  expect(submit(cluster, put('a'))).toMatchObject({ _tag: 'Written' })
  expect(readdirSync(directory)).not.toContain('0000000001.state')
  for (const server of cluster.servers()) server.kill()
  writes.mockRestore()
  rmSync(directory, { recursive: true })
})

describe('the alarms that are due', () => {
  const [n1, n2] = [nodeId('n1'), nodeId('n2')]
  const heard = (silentMs: number): FollowerMetrics => ({ id: n2, behind: 0, silentMs })
  const metrics = (needed: number, more: Partial<DiskMetrics> = {}): DiskMetrics => ({
    id: n1,
    role: 'Follower',
    followers: [],
    storageBytes: needed - 30,
    snapshotBytes: 10,
    logBytes: 20,
    stateMachineVersion: 2,
    ...more,
  })
  const raise = { _tag: 'SetAlarm', server: 'n1', stands: true }
  const end = (server: string) => ({ _tag: 'SetAlarm', server, stands: false })

  it.each([
    { what: 'at the quota', figures: metrics(1_000), alarms: [], due: [] },
    { what: 'above the quota', figures: metrics(1_001), alarms: ['n2'], due: [raise] },
    { what: 'above the quota, and a server has an older build', figures: metrics(1_001, { stateMachineVersion: 1 }), alarms: [], due: [] },
    { what: 'just below the quota again', figures: metrics(901), alarms: ['n1'], due: [] },
    { what: 'well below the quota again', figures: metrics(900), alarms: ['n1', 'n2'], due: [end('n1')] },
    { what: 'a follower was heard', figures: metrics(1, { role: 'Leader', followers: [heard(30_000)] }), alarms: ['n2'], due: [] },
    { what: 'a follower is silent', figures: metrics(1, { role: 'Leader', followers: [heard(30_001)] }), alarms: ['n2'], due: [end('n2')] },
    { what: 'a follower was removed', figures: metrics(1, { role: 'Leader' }), alarms: ['n2', 'n3'], due: [end('n2'), end('n3')] },
  ])('$what', ({ figures: seen, alarms, due }) => {
    expect(dueAlarms(seen, alarms, 1_000)).toEqual(due)
  })
})
