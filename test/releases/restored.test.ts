import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, lastValueFrom, toArray } from 'rxjs'
import { z } from 'zod'
import { directorySink, openArchive, openStore, type ReplicaOptions, restoreReplica } from '../../streams/node.js'
import { contentsIn } from '../../streams/replica/backup/format.js'
import { inMemory } from '../../streams/storage/disk/largeBytes.js'
import { slice, table } from '../../streams/store.js'
import { internalsOfStore } from '../../streams/products/store/internals.js'
import { writeFiles } from '../storage/directoryText.js'
import { MemoryMap } from '../storage/map/memoryMap.js'

/*
 * The release 916c1d61 wrote 916c1d61-restored.txt, with the slice below. It restored a backup with the pass a, so its
 * terms come from the clock. Then it gave the pass b, took a snapshot, and gave the pass c.
 *
 *   n1/            the directory. Its snapshot has `starts`, and an index of the encoding 2 with a null
 *   archive/       the archive of that replica
 *   store.backup   its backup, which names the cluster version
 *   map.json       the same steps on a map of `storageOver`, with its values in base64
 */

const initial = table<{ team: string; until: number | null }>().index('ends', ['team', 'until'])
const passes = slice({
  name: 'passes',
  initial,
  reducers: (reducer) => ({
    given: reducer(z.tuple([z.string(), z.number().nullable()]), (rows, [id, until]) => {
      rows.set(id, { team: 'x', until })
    }),
  }),
})

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-restored-'))
  writeFiles(root, readFileSync('test/releases/916c1d61-restored.txt', 'utf8'))
})
afterEach(() => rmSync(root, { recursive: true, force: true, maxRetries: 10 }))

type Place = Pick<ReplicaOptions, 'storage'> & { readonly data: string }

const inMap = (): Place => {
  const { run, rows } = JSON.parse(readFileSync(join(root, 'map.json'), 'utf8')) as { run: string; rows: Record<string, string> }
  const map = new MemoryMap()
  map.run = run
  map.rows = new Map(Object.entries(rows).map(([key, base64]) => [key, Buffer.from(base64, 'base64')]))
  return { storage: map.storage(), data: join(root, 'beside') }
}

const inBackup = async (): Promise<Place> => {
  const data = join(root, 'again')
  await restoreReplica(join(root, 'store.backup'), { id: 'n1', data })
  return { data }
}

it.each<[string, () => Place | Promise<Place>]>([
  ['directory', () => ({ data: join(root, 'n1') })],
  ['map', inMap],
  ['backup', inBackup],
])(
  'a restored store of 916c1d61 opens from its %s, finds the row with a null, and goes on in a term of the clock',
  async (_, place) => {
    await using store = await openStore({ id: 'n1', peers: 'local', log: null, slices: { passes }, ...(await place()) })
    await store.dispatch(passes.given(['d', 3])).result()
    expect(await store.read((state) => [...state.passes.by('ends', ['x']).keys()])).toEqual(['b', 'c', 'a', 'd'])
    expect((await firstValueFrom(store.raft.metrics$)).term).toBeGreaterThan(10 ** 12)
  },
  60_000,
)

it('the archive of 916c1d61 is whole, and gives its commands and its last state', async () => {
  const archive = await openArchive<{ passes: typeof initial }>(directorySink(join(root, 'archive')))
  const findings = await lastValueFrom(archive.verify().pipe(toArray()))
  expect(findings.filter(({ _tag }) => _tag === 'Problem')).toEqual([])
  const changes = await lastValueFrom(archive.changes().pipe(toArray()))
  expect(changes.flatMap((change) => (change._tag === 'Command' ? [change.command.payload] : []))).toEqual([
    ['b', null],
    ['c', 1],
  ])
  const { state } = await archive.stateAt({ latest: true })
  expect([...state.passes.keys()]).toEqual(['a', 'b', 'c'])
})

it('a moment of its archive after the upgrade names the new cluster version, although its base has the former one', async () => {
  const sink = directorySink(join(root, 'archive'))
  const versionAtEnd = async () => {
    const backup = Buffer.concat(await (await openArchive(sink)).backup({ latest: true }).toArray())
    return contentsIn(inMemory(backup)).clusterVersion
  }
  const before = await versionAtEnd()
  const store = await openStore({ id: 'n1', peers: 'local', data: join(root, 'n1'), slices: { passes }, archive: { sink }, log: null })
  await firstValueFrom(internalsOfStore(store).replica$.pipe(filter(({ logFormat }) => logFormat === 7)))
  await store.dispatch(passes.given(['d', null]), { idempotencyKey: 'd' })
  await store.close()
  expect([before, await versionAtEnd()]).toEqual([9, 10])
}, 60_000)
