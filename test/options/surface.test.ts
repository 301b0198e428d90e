import { afterAll, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { types } from 'node:util'
import { isObservable, lastValueFrom } from 'rxjs'
import { createHost, createRaft, memoryNetwork, memoryStorage, scanMachine } from '../../streams/index.js'
import { realClock } from '../../streams/base/time/clock.js'
import { createClient, createKvServer, createShardedServer, memoryTransport, utf8, valuesOf } from '../../streams/kv.js'
import { directoryDisk, directorySink, httpUsers, openArchive, openRaft, openStore } from '../../streams/node.js'
import { reads } from '../../streams/sinks.js'
import { connectStore, createStore, query, queryFor, remoteQueries, table } from '../../streams/store.js'
import { pureStore } from '../../streams/testing.js'
import { counter } from '../products/store/cluster.js'
import { type Taker, takersOf } from './takers.js'

/*
 * Every public function with options is called with an unknown one. The compiler finds these functions, so a new one
 * fails here until it checks its names. A method needs a row in `objects`, and other arguments a row in `argumentsOf`.
 */

const nothing = () => undefined
const directory = mkdtempSync(join(tmpdir(), 'rxraft-names-'))
const parts = () => ({ id: 'n1', network: memoryNetwork().join('n1'), storage: memoryStorage(['n1']) })
const place = (name: string) => ({ id: 'n1', peers: 'local', data: join(directory, name), log: null })

/** A socket that never opens. */
class Unconnected {
  send = nothing
  close = nothing
  addEventListener = nothing
}

const slices = { counter }
const sink = directorySink(join(directory, 'archive'))
const archived = await openStore({ ...place('store'), slices, archive: { sink } })
await archived.dispatch(counter.added(1))
await lastValueFrom(archived.close())
const archive = await openArchive(sink)
const latest = await archive.stateAt({ latest: true })
const replica = await openRaft(place('raft'))
const server = createRaft({ ...parts(), stateMachine: scanMachine((sum: number, n: number) => sum + n, 0) })
const store = createStore({ ...parts(), slices })
const page = connectStore({ url: 'ws://127.0.0.1:1', slices, webSocket: Unconnected, queries: remoteQueries() })
const kvServer = createKvServer(parts())
const client = createClient({ transport: memoryTransport([kvServer]), endpoints: ['n1'] })
const host = createHost({ id: 'n1', network: memoryNetwork().host('n1'), storage: memoryStorage(['n1']) })

afterAll(async () => {
  for (const one of [server, store, kvServer]) one.kill()
  page.close()
  client.close()
  await lastValueFrom(replica.close())
  rmSync(directory, { recursive: true })
})

const diskArguments = [{ id: 'n1', incarnation: '0'.repeat(32), members: [] }, realClock, Math.random] as unknown as [never, never, never]

/** The objects that have methods with options, by the path to them. */
const objects: Readonly<Record<string, () => unknown>> = {
  'createRaft()': () => server,
  'createRaft().propose()': () => server.propose(1),
  'createRaft().close()': () => createRaft(parts()).close(),
  'memoryNetwork()': () => memoryNetwork(),
  'createClient()': () => client,
  'createClient().txn()': () => client.txn(),
  'valuesOf()': () => valuesOf(client, utf8),
  'createKvServer()': () => kvServer,
  'createShardedServer()': () => createShardedServer({ host, machines: ['n1'] }),
  'openRaft()': () => replica,
  'openStore()': () => store,
  'openStore().dispatch()': () => store.dispatch(counter.added(1)),
  'httpUsers()': () => httpUsers({ endpoints: [] }),
  'openArchive()': () => archive,
  'openArchive().stateAt()': () => latest,
  'connectStore()': () => page,
  'queryFor()': () => queryFor(),
  'pureStore()': () => pureStore({ slices }),
  'filterRows().index()': () => table<{ a: 1 }>().index('a'),
  'directoryDisk()': () => directoryDisk(...diskArguments, {}),
  'reads()': () => reads({ scheduler: realClock, maxReads: 1 }),
}

const anyQuery = query({ select: () => 1 })

/** The arguments beside the options, where `undefined` would be refused first. */
const argumentsOf: Readonly<Record<string, ReadonlyArray<unknown>>> = {
  'createRaft().read$': [nothing],
  scanMachine: [nothing, 0],
  restart: ['n1', {}, {}],
  'createShardedServer().join': ['n2'],
  'createShardedServer().move': [{ group: 1, to: 'n2' }],
  'openStore().query$': [anyQuery],
  'openStore().query': [anyQuery],
  'openStore().singleton': ['job', nothing],
  'openStore().schedule': ['job'],
  'openStore().due': ['job'],
  'openStore().claimTick': ['job', 0],
  directoryDisk: diskArguments,
  openArchive: [sink],
  directorySink: [directory],
  ...Object.fromEntries(['simulate', 'explain', 'shrink', 'simulateStore'].map((name) => [name, [1, () => ({ slices })]])),
  ...Object.fromEntries(['marbles', 'marblesAsync', 'searchMarbles', 'searchMarblesAsync'].map((name) => [name, ['n1 role F']])),
  devTools: [store],
  fromSlice: [{}],
  'connectStore().dispatch': [counter.added(1)],
  infiniteQuery: [page, 'rows', {}],
  'filterRows().index().by': ['a', 1],
  'filterRows().index().range': ['a'],
}

/** These take no options of ours, each for its reason. */
const exempt = [
  /Error$/, // The `ErrorOptions` of ECMAScript.
  /^directorySink\(\)|Transport\(\)\.send$|^diskState\(\)$/, // rxraft calls these, as it calls those that you write.
  /^immerStep\(\)|^membership\(\)/, // Values of the core.
  /^openRaft\(\)\.handle(Operators)?$/, // A request of Node.
]
/** Each name in its first argument goes on to Node's TLS. */
const isPassedOn = ({ path, place }: Taker): boolean => path === 'credentialFiles' && place === 0

const call = async ({ source, path, place }: Taker, options: object): Promise<unknown> => {
  const [, owner = '', members = ''] = /^(.*\(\))?\.?(.*)$/.exec(path)!
  const root: unknown = owner === '' ? await import(source) : objects[owner]!()
  const names = members === '' ? [] : members.split('.')
  const memberAt = (keys: ReadonlyArray<string>) => keys.reduce((object, key) => Reflect.get(object as object, key), root)
  const method = memberAt(names) as (...args: ReadonlyArray<unknown>) => unknown
  const args = Object.assign([...(argumentsOf[path] ?? [])], { [place]: options })
  const isClass = /^[A-Z]\w+$/.test(path)
  const result: unknown = await (isClass ? Reflect.construct(method, args) : Reflect.apply(method, memberAt(names.slice(0, -1)), args))
  if (isObservable(result)) return lastValueFrom(result)
  return types.isGeneratorObject(result) ? [...result] : result
}

const takers = [
  ...takersOf(fileURLToPath(new URL('../..', import.meta.url))),
  { source: '', path: 'connectStore().query', place: 2 }, // Its type depends on the options of the page.
]

it.each(takers.filter((taker) => !isPassedOn(taker) && !exempt.some((pattern) => pattern.test(taker.path))))(
  '$path refuses an unknown option at place $place',
  (taker) =>
    expect(call(taker, { nonsense: 1 })).rejects.toMatchObject({ name: 'InvalidOption', option: expect.stringMatching(/nonsense$/) }),
)

it('has no row for a function that is gone', () => {
  const paths = takers.map(({ path }) => path)
  expect(Object.keys(argumentsOf).filter((path) => !paths.includes(path))).toEqual([])
  expect(Object.keys(objects).filter((owner) => !paths.some((path) => path.startsWith(owner)))).toEqual([])
  expect(exempt.filter((pattern) => !paths.some((path) => pattern.test(path)))).toEqual([])
})
