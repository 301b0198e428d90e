import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { first, firstValueFrom, lastValueFrom } from 'rxjs'
import { noAuth } from '../../../../src/products/kv/auth/state.js'
import { key } from '../../../../src/products/service/key.js'
import { encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { emptyStore } from '../../../../src/products/kv/store.js'
import { logIndex, nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { type ShardGroup, type ShardMap, withGroup } from '../../../../src/products/kv/shards/map.js'
import { reported } from '../../../../src/products/kv/shards/reports.js'
import { mapWith } from '../../../../src/products/kv/shards/restored.js'
import { createHost } from '../../../../streams/server/host.js'
import { memoryNetwork } from '../../../../streams/network/memory/memoryNetwork.js'
import { firstMap } from '../../../../streams/products/kv/shards/firstMap.js'
import { createShardedServer } from '../../../../streams/products/kv/shards/shardedServer.js'
import { newerUsers } from '../../../../streams/products/kv/shards/users.js'
import { bootstrapWith } from '../../../../streams/storage/disk/bootstrapWith.js'
import { diskStorage } from '../../../../streams/storage/disk/diskStorage.js'
import { readOtherGroups } from '../../../../streams/storage/disk/holdings.js'
import { recoverCluster } from '../../../../streams/products/recovery/recoverCluster.js'
import { usableGroups } from '../../../../streams/products/recovery/usableGroups.js'
import { newestLogFormat } from '../../../../src/values/formats.js'
import { emptyReplica } from '../../../../src/products/store/log/replica.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { snapshotOf } from '../../../../streams/products/store/log/snapshots.js'
import { right } from '../right.js'

let cwd: string
beforeEach(async () => {
  cwd = await mkdtemp(join(tmpdir(), 'rxraft-recover-'))
})
afterEach(() => rm(cwd, { recursive: true }))

const machines = ['n1', 'n2', 'n3']
const elsewhere = {
  wanted: ['n2', 'n3'],
  preferredLeader: 'n2',
  replicas: { n2: 'Member', n3: 'Member' },
  toldAt: { term: 9, index: 9 },
} as const

/** The directory of n1 has the groups 0, 1 and 2, and its map says this about one of them. */
const directoryWith = async (number: number, changes: Partial<ShardGroup>, snapshotOfMap = firstMap) => {
  const whole = right(mapWith(machines, [{ prefix: key('/a/'), group: 2 }]))
  const withUsers = reported(whole, newerUsers(whole, 0, { ...noAuth, isEnabled: true, revision: 5 }, Infinity)!)
  const map = withGroup(withUsers, { ...whole.groups.find(({ group }) => group === number)!, ...changes })
  const configuration = votersOnly(machines.map(nodeId))
  const snapshot = { index: logIndex(1), data: encodeSnapshot(emptyStore()) }
  const groups = [
    { group: 1, configuration, snapshot: () => snapshotOfMap(map) },
    { group: 2, configuration, snapshot: () => Promise.resolve(snapshot) },
  ]
  await lastValueFrom(bootstrapWith(join(cwd, 'old'), { id: 'n1', clusterId: 'shop', configuration, snapshot, groups }))
  return diskStorage(join(cwd, 'old'))
}

describe('a recovery from a machine of a sharded store', () => {
  it('is refused if group 0 has moved away, and names the machines that have it', async () => {
    const from = await directoryWith(0, elsewhere)
    await expect(lastValueFrom(recoverCluster(join(cwd, 'new'), { from }))).rejects.toMatchObject({
      message: expect.stringMatching(/n1 has no replica of group 0.*\(n2, n3\)/),
    })
    expect(existsSync(join(cwd, 'new'))).toBe(false)
  })

  it('can begin group 0 anew, with the users and without the keys of shards', async () => {
    const from = await directoryWith(0, elsewhere)
    expect(await lastValueFrom(recoverCluster(join(cwd, 'new'), { from, withoutRoot: true }))).toMatchObject({ groups: [1, 2] })
    const host = createHost({ id: 'n1', network: memoryNetwork().host('n1'), storage: diskStorage(join(cwd, 'new')) })
    const machine = createShardedServer({ host, machines: [] })
    machine.start()
    const isReported = ({ groups: [root] }: ShardMap): boolean => (root?.toldAt.term ?? 0) > elsewhere.toldAt.term
    const { groups } = await firstValueFrom(machine.map$.pipe(first(isReported)))
    const store = await firstValueFrom(machine.server(0)!.store$.pipe(first(({ historyId }) => historyId !== null)))
    await lastValueFrom(machine.close(), { defaultValue: null })
    expect(store).toMatchObject({ auth: { isEnabled: true, revision: 5 }, shard: { given: [{ prefix: '/a/', group: 2 }] } })
    expect(groups[0]).toMatchObject({ leader: 'n1', replicas: { n1: 'Member' } })
  }, 30_000)

  it.each(Array.from({ length: newestLogFormat }, (_, i) => i + 1))('puts the new group 0 into a map of format %d', async (logFormat) => {
    const from = await directoryWith(0, elsewhere, (shards) =>
      snapshotOf({ ...emptyReplica({ initial: { shards } }), appliedIndex: 1, version: 1, logFormat, stateId: '3.7' }, realClock),
    )
    await lastValueFrom(recoverCluster(join(cwd, 'new'), { from, withoutRoot: true }))
    expect(await lastValueFrom(usableGroups(diskStorage(join(cwd, 'new'))))).toMatchObject({ groups: [0, 1, 2] })
  })

  it('leaves out a replica that has moved away and was not deleted yet', async () => {
    const from = await directoryWith(2, elsewhere)
    expect(await lastValueFrom(recoverCluster(join(cwd, 'new'), { from }))).toMatchObject({ groups: [0, 1] })
  })

  it('gives no commands to a group that still waits for its keys', async () => {
    const from = await directoryWith(2, { keys: 'Wanted' })
    await lastValueFrom(recoverCluster(join(cwd, 'new'), { from, commands: () => [Uint8Array.of(1)] }))
    expect(await lastValueFrom(readOtherGroups(diskStorage(join(cwd, 'new'))))).toMatchObject([{ lastIndex: 2 }, { lastIndex: 1 }])
  })
})
