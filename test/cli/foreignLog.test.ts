import { expect, it } from '@jest/globals'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, mergeMap } from 'rxjs'
import { z } from 'zod'
import { serviceIn } from '../../cli/server/service.js'
import { memoryNetwork } from '../../streams/index.js'
import { Conditions } from '../../streams/server/life/conditions.js'
import { diskStorage, openStore } from '../../streams/node.js'
import { slice } from '../../streams/store.js'

const likes = slice({ name: 'likes', initial: 0, reducers: (reducer) => ({ added: reducer(z.number(), (sum, n) => sum + n) }) })

it.each([
  ['its log', undefined, 1_000],
  ['its log, where shards are asked for', ['/a/'], 1_000],
  ['its snapshot', undefined, 1],
  ['its snapshot, where shards are asked for', ['/a/'], 1],
])('the key/value store refuses the directory of an application by %s, and the application goes on', async (_, shards, everyEntries) => {
  const data = await mkdtemp(join(tmpdir(), 'rxraft-foreign-'))
  const liked = async (): Promise<number> => {
    const store = await openStore({ id: 'n1', peers: 'local', data, log: null, slices: { likes }, snapshots: { everyEntries } })
    for (let i = 0; i < 5; i++) await store.dispatch(likes.added(1)).result()
    const sum = await store.read((state) => state.likes)
    // `close()` abandons a snapshot that is still being stored.
    if (everyEntries === 1) await firstValueFrom(store.raft.state$.pipe(filter(({ log }) => log.base.index > 0)))
    await firstValueFrom(store.close(), { defaultValue: null })
    return sum
  }
  await liked()
  const memory = { heap: 2 ** 30, total: 2 ** 32 }
  const stopped$ = serviceIn({
    id: 'n1',
    network: memoryNetwork().host('n1'),
    storage: diskStorage(data),
    tuning: {},
    conditions: new Conditions(),
    memory,
    shards,
  }).pipe(
    mergeMap((machine) => {
      machine.start()
      return machine.raft.stopped$
    }),
  )
  expect(await firstValueFrom(stopped$).catch((error: unknown) => error)).toMatchObject({
    message: expect.stringContaining('holds the data of a store'),
  })
  expect(await readdir(data)).not.toContain('groups')
  expect(await liked()).toBe(10)
  await rm(data, { recursive: true })
})
