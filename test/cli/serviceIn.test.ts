import { expect, it } from '@jest/globals'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { configOf } from '../../cli/config/config.js'
import { serviceIn } from '../../cli/server/service.js'
import { nodeId } from '../../src/raft/ids.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { memoryNetwork } from '../../streams/network/memory/memoryNetwork.js'
import { bootstrap } from '../../streams/storage/disk/bootstrap.js'
import { Conditions } from '../../streams/server/life/conditions.js'
import { diskStorage, type DiskStorage } from '../../streams/storage/disk/diskStorage.js'
import { readHoldings } from '../../streams/storage/disk/holdings.js'

it('a server whose map never had a leader has no shards when it is started without them', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-machine-'))
  const configuration = votersOnly(['n1', 'n2', 'n3'].map(nodeId))
  await lastValueFrom(bootstrap(directory, { id: 'n1', clusterId: 'shop', configuration }))
  const storage = diskStorage(directory)
  await lastValueFrom(readHoldings(storage.group(1, configuration) as DiskStorage))
  const hasShards = async (shards: ReadonlyArray<string> | undefined): Promise<boolean> => {
    const memory = { heap: 2 ** 30, total: 2 ** 32 }
    const machine = await lastValueFrom(
      serviceIn({ id: 'n1', network: memoryNetwork().host('n1'), storage, tuning: {}, conditions: new Conditions(), memory, shards }),
    )
    machine.kill()
    return machine.groups !== null
  }
  const seen = [await hasShards(undefined), await hasShards(['/a/'])]
  await rm(directory, { recursive: true })
  expect(seen).toEqual([false, true])
})

it.each([{ shards: [''] }, { shards: ['/\ud800'] }, { shards: ['ü'.repeat(2_049)] }, { etcdShards: ['\ud800=2381'] }])(
  'a prefix that can be no shard is a mistake in the configuration (%#)',
  (settings) => {
    const file = { name: 'f', text: JSON.stringify(settings) }
    expect(configOf({ file, env: {}, flags: {} })).toMatchObject({ left: [expect.stringMatching(/not the beginning of a key/)] })
  },
)
