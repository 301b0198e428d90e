import { afterEach, describe, expect, it } from '@jest/globals'
import * as t from 'io-ts'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom } from 'rxjs'
import { nodeId } from '../../src/raft/ids.js'
import type { Address } from '../../src/raft/state/address.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { createHost } from '../../streams/server/host.js'
import { createClient } from '../../streams/products/kv/client/createClient.js'
import { memoryTransport } from '../../streams/products/kv/memoryTransport.js'
import { createKvServer } from '../../streams/products/kv/server/kvServer.js'
import { tcpNetwork } from '../../streams/network/tcp/tcpNetwork.js'
import { bootstrap } from '../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { createStore } from '../../streams/products/store/createStore.js'
import { reducer } from '../../src/products/store/reduce/reducer.js'
import { slice } from '../../streams/products/store/define/slice.js'
import { ignoreStalls } from '../stalls.js'

ignoreStalls()

const ids = ['n1', 'n2', 'n3']
const clusterId = 'shop'
const host = '127.0.0.1'
const carts = slice({ name: 'carts', initial: 0, reducers: { filled: reducer(t.number, (sum: number, n) => sum + n) } })

const cleanUp: (() => void)[] = []
afterEach(() => {
  for (const clean of cleanUp.splice(0).reverse()) clean()
})

/** A key/value store and a replicated state in one process, with one port and one directory. */
const startMachine = async (id: string, directory: string, peers: Record<string, Address>) => {
  const network = tcpNetwork({ id, clusterId, listen: { host, port: 0 }, peers, backoffMs: { min: 5, max: 50 } })
  const machine = createHost({ id, network, storage: diskStorage(directory) })
  const kv = createKvServer(machine.group(0))
  const store = createStore({ ...machine.group(1, ids), slices: { carts } })
  kv.start()
  store.start()
  cleanUp.push(() => {
    kv.kill()
    store.kill()
  })
  peers[id] = await firstValueFrom(network.listening$)
  return { network, kv, store }
}

describe('one process with a key/value store and a replicated state', () => {
  it('has one port and one directory, and finds both again', async () => {
    const root = mkdtempSync(join(tmpdir(), 'rxraft-machine-'))
    cleanUp.push(() => rmSync(root, { recursive: true, force: true }))
    const configuration = votersOnly(ids.map(nodeId))
    for (const id of ids) await lastValueFrom(bootstrap(join(root, id), { id, clusterId, configuration }))

    const begin = async () => {
      const peers: Record<string, Address> = {}
      for (const id of ids) peers[id] = { host, port: 1 }
      return Promise.all(ids.map((id) => startMachine(id, join(root, id), peers)))
    }
    const machines = await begin()
    const client = createClient({ transport: memoryTransport(machines.map(({ kv }) => kv)), endpoints: ids })
    await client.put('greeting', 'hello')
    await machines[1]!.store.dispatch(carts.filled(3)).result()
    const { peers, connections } = await firstValueFrom(machines[0]!.network.metrics$.pipe(filter((now) => now.connections === 2)))
    expect([connections, peers.map(({ peer, version }) => `${peer} ${version}`)]).toEqual([2, ['n2 5', 'n3 5']])
    expect(readdirSync(join(root, 'n1', 'groups'))).toEqual(['1-1'])

    await Promise.all(machines.flatMap(({ kv, store }) => [lastValueFrom(kv.close()), lastValueFrom(store.close())]))
    const again = await begin()
    await again[2]!.store.dispatch(carts.filled(4)).result()
    expect(again[2]!.store.getState().carts).toBe(7)
    const second = createClient({ transport: memoryTransport(again.map(({ kv }) => kv)), endpoints: ids })
    expect(Buffer.from((await second.get('greeting'))!.value).toString()).toBe('hello')
  })
})
