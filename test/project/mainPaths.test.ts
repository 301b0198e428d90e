import { afterAll, afterEach, expect, it } from '@jest/globals'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { directorySink, openArchive, openStore, restoreReplica } from '../../streams/node.js'
import type { ArchiveOptions } from '../../streams/products/store/archive/options.js'
import type { Store } from '../../streams/store.js'
import { freePorts } from '../e2e/processes.js'
import { peersAt, Site, start, until } from '../cli/replicas/site.js'
import { counter } from '../products/store/cluster.js'

/* The main paths through real files and sockets, for `npm test`. They must work on macOS and Windows too. */

const site = new Site()
const peers = peersAt(await freePorts(1))
const running: Pick<Store<unknown>, 'close'>[] = []
const closeAll = () => Promise.all(running.splice(0).map((store) => lastValueFrom(store.close())))
afterEach(closeAll)
afterAll(() => site.close())

const open = async (name: string, archive?: ArchiveOptions) => {
  const options = { id: 'n1', peers, data: join(site.root, name), log: null, snapshots: { everyEntries: 5 } }
  const store = await openStore({ ...options, slices: { counter }, archive })
  running.push(store)
  return store
}

it('the disk keeps commands through snapshots and a restart', async () => {
  const store = await open('disk')
  for (let count = 0; count < 12; count++) await store.dispatch(counter.added(1)).result()
  await closeAll()
  expect(await (await open('disk')).read()).toEqual({ counter: 12 })
})

it('the command line dispatches a command, and shows the state', async () => {
  const store = await open('commands')
  await until(() => store.health().isReady)
  const rxraft = (line: string) => start({ RXRAFT_REPLICAS: peers }, line).ended
  expect(await rxraft('dispatch counter/added 42')).toMatchObject({ code: 0 })
  expect(await rxraft('state counter')).toMatchObject({ code: 0, out: expect.stringMatching(/^42\s*$/) })
})

it('the archive restores a lost replica', async () => {
  const sink = directorySink(join(site.root, 'archive'), { reserveBytes: 0 })
  const store = await open('lost', { sink, everyMs: 1_000 })
  await until(() => store.health().archive?.position !== null)
  await store.dispatch(counter.added(7)).result()
  await closeAll()
  const archive = await openArchive(sink)
  await restoreReplica(archive.backup({ latest: true }), { id: 'n1', data: join(site.root, 'restored') })
  expect(await (await open('restored')).read()).toEqual({ counter: 7 })
})
