import { createRequire } from 'node:module'
import { join } from 'node:path'
import * as t from 'io-ts'
import { firstValueFrom, lastValueFrom } from 'rxjs'
import { inDirectory } from '../../../bench/processes.js'
import { nodeId } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import type * as Root from '../../../streams/index.js'
import type * as Node from '../../../streams/node.js'
import type * as Stores from '../../../streams/store.js'
import { ids, rootOf } from '../cluster/replicas.js'
import type { LoadReport } from './rolling.js'
import type { UpgradeOptions } from './run.js'

/* The builds of 0.1.0 have no `openStore`. So their stores run in this process, on real disks. */

const libraryOf = (command: string) => {
  const load = createRequire(join(rootOf(command), 'package.json'))
  return { ...load('rxraft'), ...load('rxraft/node'), ...load('rxraft/store') } as typeof Root & typeof Node & typeof Stores
}

export const hasOpenStore = (command: string): boolean => 'openStore' in libraryOf(command)

const clusterId = 'visits'
const commandsPerStep = 250

const serversOf = (command: string, directory: string) => {
  const { createStore, diskStorage, memoryNetwork, reducer, slice } = libraryOf(command)
  const visits = slice({ name: 'visits', initial: 0, reducers: { came: reducer(t.number, (sum: number, n) => sum + n) } })
  const network = memoryNetwork()
  const start = (id: string) => {
    const storage = diskStorage(join(directory, id), { id, clusterId })
    const store = createStore({ id, network: network.join(id), storage, slices: { visits }, snapshots: { everyEntries: 100 } })
    store.start()
    return store
  }
  const visit = async (store: ReturnType<typeof start>): Promise<void> => {
    for (let i = 0; i < commandsPerStep; i++) await store.dispatch(visits.came(1)).result()
  }
  return { start, visit }
}

export const stopFirstStores = ({ from, to }: UpgradeOptions): Promise<LoadReport> =>
  inDirectory(async (directory) => {
    const configuration = { ...votersOnly(ids.map(nodeId)), version: 2 }
    for (const id of ids) await lastValueFrom(libraryOf(from).bootstrap(join(directory, id), { id, clusterId, configuration }))
    const [old, present] = [serversOf(from, directory), serversOf(to, directory)]
    const before = ids.map(old.start)
    await old.visit(before[0]!)
    for (const store of before) store.close()
    await Promise.all(before.map(({ raft }) => firstValueFrom(raft.stopped$)))

    const after = ['n1', 'n2'].map(present.start)
    await present.visit(after[0]!)
    after.push(present.start('n3'))
    const operations = 2 * commandsPerStep
    const counts = await Promise.all(after.map((store) => store.read(({ visits }) => visits)))
    for (const store of after) store.kill()
    const violations = counts.flatMap((count, i) => (count === operations ? [] : `${ids[i]} has ${count}, not ${operations}`))
    return { operations, unknown: 0, violations }
  })
