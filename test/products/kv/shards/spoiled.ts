import { type Configuration, votersOnly } from '../../../../src/raft/state/configuration.js'
import { nodeId } from '../../../../src/raft/ids.js'
import { anonymous } from '../../../../src/products/kv/command.js'
import type { StoreCommand } from '../../../../src/products/store/format/command.js'
import { createHost } from '../../../../streams/server/host.js'
import { createKvServer } from '../../../../streams/products/kv/server/kvServer.js'
import { mapSlice } from '../../../../streams/products/kv/shards/mapSlice.js'
import { memoryStorage } from '../../../../streams/storage/memory/memoryStorage.js'
import { createStore } from '../../../../streams/products/store/createStore.js'
import { machinesOf } from './cluster.js'
import { put } from './storeUsers.js'

export const three = ['n1', 'n2', 'n3']

/**
 * Three stopped machines as release 131b461f leaves them: group 0 has the key `kept`, and the log of the map has these
 * actions, which nothing has checked. `founders` are those of the map.
 */
export const spoiled = (actions: ReadonlyArray<StoreCommand>, seed = 1, founders: Configuration = votersOnly(three.map(nodeId))) => {
  const machines = machinesOf(three, {}, seed)
  const { disks, network, scheduler, random, run } = machines
  const former = three.map((id, i) => {
    disks.set(id, memoryStorage(three, { incarnation: `${i + 1}`.padStart(32, 'a'), scheduler }))
    const host = createHost({ id, network: network.host(id), storage: disks.get(id)! })
    const root = createKvServer({ ...host.group(0), scheduler, random })
    const map = createStore({ ...host.group(1, founders), scheduler, random, slices: { shards: mapSlice } })
    root.start()
    map.start()
    return { root, map }
  })
  run(3_000)
  former[0]!.root.submit({ caller: anonymous, command: put('kept') }, { forwards: true })
  for (const action of [mapSlice.begun({ machines: three, copies: 3 }), ...actions]) former[0]!.map.dispatch(action)
  run(1_000)
  const left = former[0]!.map.getState().shards
  for (const { root, map } of former) for (const server of [root, map]) server.kill()
  return { ...machines, left }
}
