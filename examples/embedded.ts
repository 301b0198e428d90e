import { existsSync } from 'node:fs'
import * as t from 'io-ts'
import { lastValueFrom } from 'rxjs'
import { nodeId, votersOnly } from 'rxraft/core'
import { bootstrap, diskStorage, tcpNetwork } from 'rxraft/node'
import { createStore, reducer, slice } from 'rxraft/store'

const { PORT = '7501', DATA = './data/visits' } = process.env
const clusterId = 'visits'
const ids = ['n1', 'n2', 'n3']
const peers = Object.fromEntries(ids.map((id, i) => [id, { host: '127.0.0.1', port: Number(PORT) + i }]))
const visits = slice({ name: 'visits', initial: 0, reducers: { came: reducer(t.number, (sum: number, n) => sum + n) } })

/** Your service calls this with its own id, on each of three machines. */
const startServer = (id: string) => {
  const network = tcpNetwork({ id, clusterId, listen: peers[id]!, peers })
  const store = createStore({ id, network, storage: diskStorage(`${DATA}/${id}`, { id, clusterId }), slices: { visits } })
  store.start()
  return store
}

if (!existsSync(DATA)) {
  // Once, when the cluster is new: a server that gets an empty disk later has forgotten its votes.
  const configuration = votersOnly(ids.map(nodeId))
  for (const id of ids) await lastValueFrom(bootstrap(`${DATA}/${id}`, { id, clusterId, configuration }))
}
const stores = ids.map(startServer)
await stores[0]!.dispatch(visits.came(1)).result() // on the disks of a majority, and applied here
console.log(`visits: ${stores[0]!.getState().visits}`) // one more each time that you run this file
await Promise.all(stores.map((store) => store.close()))
