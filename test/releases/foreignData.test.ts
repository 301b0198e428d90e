import { expect, it } from '@jest/globals'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { firstValueFrom, NEVER, type Observable } from 'rxjs'
import { createRaft, json, memoryNetwork, scanMachine } from '../../streams/index.js'
import { createKvServer } from '../../streams/products/kv/server/kvServer.js'
import { diskState } from '../../streams/products/kv/disk/diskState.js'
import { diskStorage, type OpenError, openRaft, openStore } from '../../streams/node.js'
import { createStore } from '../../streams/store.js'
import { writeFiles } from '../storage/directoryText.js'
import { found, temporaryDirectory } from '../storage/support.js'

const sum = scanMachine((total: number, n: number) => total + n, 0)
const partsOn = (data: string) => ({ id: 'n1', network: memoryNetwork().join('n1'), storage: diskStorage(data) })
const refusalOf = (server: { start(): void; stopped$: Observable<unknown> }) => (server.start(), firstValueFrom(server.stopped$))
const reasonOf = (error: unknown) => (error as OpenError).reason
const keyValue = (data: string) => {
  const server = createKvServer({ ...partsOn(data), state: diskState() })
  return refusalOf({ start: () => server.start(), stopped$: server.raft.stopped$ })
}
const replica = (data: string) => ({ id: 'n1', peers: 'local', data, log: null })

const servers = {
  openStore: (data: string) => openStore({ ...replica(data), slices: {} }).catch(reasonOf),
  createStore: (data: string) => refusalOf(createStore({ ...partsOn(data), slices: {} })),
  openRaft: (data: string) => openRaft({ ...replica(data), stateMachine: sum }).catch(reasonOf),
  createRaft: (data: string) => refusalOf(createRaft({ ...partsOn(data), stateMachine: sum })),
  plain: (data: string) => refusalOf(createRaft({ ...partsOn(data), codec: json(), stateMachine: () => NEVER })),
  keyValue,
}

const cases = (files: ReadonlyArray<string>, holds: string, strangers: ReadonlyArray<keyof typeof servers>) =>
  files.flatMap((file) => strangers.map((server) => ({ file, holds, server })))
const stores = ['8c9c6284', 'd0dd6440', 'dd28607e', '1ff1c22b', '3303dfab', '1cffdff3'].map((release) => `${release}-store`)

it.each([
  ...cases(stores, 'a store', ['openRaft', 'createRaft', 'plain', 'keyValue']),
  ...cases(['3303dfab-scan', '1cffdff3-scan'], 'a scan', ['openStore', 'createStore', 'keyValue']),
  // The scan of 0.5.0 has written what a plain state machine would.
  ...cases(['1ff1c22b-scan'], 'a plain state machine', ['openStore', 'createStore', 'keyValue']),
  ...cases(['f6864a5-data'], 'a key/value store', ['openStore', 'createStore', 'openRaft', 'createRaft', 'plain']),
])('$server refuses the directory in $file, and adds no file, term or entry', async ({ file, holds, server }) => {
  const root = temporaryDirectory()
  writeFiles(root, readFileSync(`test/releases/${file}.txt`, 'utf8'))
  const data = join(root, 'n1')
  const contents = async () => {
    const { currentTerm, log } = await found(data)
    return { currentTerm, entries: [...log], names: readdirSync(data).filter((name) => !name.startsWith('lock')) }
  }
  const before = await contents()
  const message = expect.stringContaining(`${data} holds the data of ${holds},`)
  expect(await servers[server](data)).toMatchObject({ _tag: 'WrongIdentity', message })
  expect(await contents()).toEqual(before)
})
