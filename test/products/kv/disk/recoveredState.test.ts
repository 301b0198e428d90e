import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from '@jest/globals'
import { filter, firstValueFrom, lastValueFrom } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/index.js'
import { key } from '../../../../src/products/service/key.js'
import { maxClockTerm, maxTermLead, nodeId } from '../../../../src/raft/ids.js'
import { votersOnly } from '../../../../src/raft/state/configuration.js'
import { memoryNetwork } from '../../../../streams/index.js'
import { diskState } from '../../../../streams/products/kv/disk/diskState.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { bootstrap, diskStorage, recoverCluster } from '../../../../streams/node.js'
import { hardState, persist, withDisk } from '../../../storage/support.js'

const root = mkdtempSync(join(tmpdir(), 'rxraft-recovered-'))
afterAll(() => rmSync(root, { recursive: true }))

/** Puts ten keys with the server in a data directory. Gives the number of its keys after the next snapshot. */
const putIn = async (directory: string, name: string): Promise<number> => {
  const server = createKvServer({
    id: 'n1',
    network: memoryNetwork().join('n1'),
    storage: diskStorage(directory),
    state: diskState(),
    snapshots: { everyEntries: 5 },
  })
  const baseFrom = (index: number) => firstValueFrom(server.raft.state$.pipe(filter(({ log }) => log.base.index >= index)))
  server.start()
  await firstValueFrom(server.store$.pipe(filter(({ historyId }) => historyId !== null)))
  await firstValueFrom(server.raft.role$.pipe(filter((role) => role === 'Leader')))
  const { log } = await baseFrom(0)
  for (let i = 0; i < 10; i++) {
    const command = { _tag: 'Put', key: key(`${name}${i}`), value: new Uint8Array(9), prevKv: false } as const
    await lastValueFrom(server.submit({ caller: anonymous, command }))
  }
  await baseFrom(log.base.index + 1)
  const { size } = (await firstValueFrom(server.store$)).keys
  await lastValueFrom(server.close(), { defaultValue: null })
  return size
}

it('a store on the disk goes on after a recovery that lowers the terms of its log', async () => {
  const [old, made] = [join(root, 'old'), join(root, 'new')]
  await lastValueFrom(bootstrap(old, { id: 'n1', clusterId: 'demo', configuration: votersOnly([nodeId('n1')]) }))
  await withDisk(old, (disk) =>
    lastValueFrom(disk.write([persist({ hardState: hardState(maxClockTerm + maxTermLead) })]), { defaultValue: null }),
  )
  await putIn(old, 'a')
  await lastValueFrom(recoverCluster(made, { from: diskStorage(old) }))
  expect(await putIn(made, 'b')).toBe(20)
})
