import { expect, it } from '@jest/globals'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom } from 'rxjs'
import { maxTerm } from '../../../src/raft/ids.js'
import { utf8 } from '../../../streams/wire/codec.js'
import { createRaft } from '../../../streams/server/createRaft.js'
import { leaderAmong } from '../../../streams/server/leaderAmong.js'
import { memoryNetwork } from '../../../streams/network/memory/memoryNetwork.js'
import { bootstrapToJoin } from '../../../streams/storage/disk/bootstrapToJoin.js'
import { diskStorage } from '../../../streams/storage/disk/diskStorage.js'
import { recoverCluster } from '../../../streams/products/recovery/recoverCluster.js'
import { remembering } from '../../server/remembering.js'
import { command, dataDirectory, done, found, hardState, hasty, persist, pointer, temporaryDirectory, withDisk } from '../support.js'
import { ignoreStalls } from '../../stalls.js'

ignoreStalls()

/**
 * A directory that a stranger damaged: its last entry is of `lastTerm`. It may have a snapshot of the first two
 * entries.
 */
const poisoned = async (lastTerm: number, withSnapshot: boolean): Promise<string> => {
  const directory = await dataDirectory()
  await withDisk(directory, async (disk) => {
    await done(disk.write([persist({ entries: [command(1, 'a'), command(1, 'b'), command(lastTerm, 'c')], commitIndex: 2 })]))
    if (withSnapshot) {
      const snapshot = pointer(1, 2, 2)
      const { ref, base } = snapshot
      await done(disk.snapshots.store({ _tag: 'StoreSnapshot', from: null, ref, base, offset: 0, data: utf8.encode('ab'), last: true }))
      await done(disk.write([persist({ snapshot, firstIndex: 4, commitIndex: 2 })]))
    }
    await done(disk.write([persist({ hardState: hardState(maxTerm, 'n9'), firstIndex: 4 })]))
  })
  expect((await found(directory)).currentTerm).toBe(maxTerm)
  return directory
}

const cases = [1, 3].flatMap((servers) =>
  [2, maxTerm].flatMap((lastTerm) => [false, true].map((withSnapshot) => ({ servers, lastTerm, withSnapshot }))),
)

it.each(cases)(
  'after the last possible term, a recovered cluster of $servers has a leader and all entries (last term $lastTerm, snapshot: $withSnapshot)',
  async ({ servers, lastTerm, withSnapshot }) => {
    const ids = ['n1', 'n2', 'n3'].slice(0, servers)
    const network = memoryNetwork()
    const old = diskStorage(await poisoned(lastTerm, withSnapshot), { fileSystem: hasty })
    const data = temporaryDirectory()
    const cluster = []
    for (const id of ids) {
      const directory = join(data, id)
      const clusterId = 'test-2'
      await lastValueFrom<unknown>(
        id === 'n1' ? recoverCluster(directory, { from: old, clusterId }, hasty) : bootstrapToJoin(directory, { id, clusterId }, hasty),
      )
      const storage = diskStorage(directory, { fileSystem: hasty })
      const machine = remembering()
      cluster.push({ machine, server: createRaft({ id, network: network.join(id), storage, codec: utf8, ...machine.options }) })
    }
    for (const { server } of cluster) server.start()
    const leader = await firstValueFrom(leaderAmong(cluster.map(({ server }) => server)))
    expect(leader.id).toBe('n1')
    expect(await leader.propose('d').result()).toBe('abcd')
    const add = ids.slice(1)
    if (add.length > 0) await lastValueFrom(leader.changeMembership({ add }))
    const { log } = await firstValueFrom(leader.state$)
    for (const { server, machine } of cluster) {
      await firstValueFrom(server.state$.pipe(filter(({ lastApplied }) => lastApplied === log.lastIndex)))
      expect(machine.state()).toBe('abcd')
    }
    for (const { server } of cluster) await lastValueFrom(server.close())
  },
)
