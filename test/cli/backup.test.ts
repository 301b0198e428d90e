import { afterAll, beforeAll, expect, it } from '@jest/globals'
import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readFile, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { anonymous, emptyStore, encodeRequest, key } from '../../src/products/kv/index.js'
import { applyAll } from '../../src/products/kv/apply.js'
import { digest, encodeSnapshot, snapshotPieces } from '../../src/products/kv/snapshot.js'
import { endHistory } from '../../src/products/kv/histories.js'
import { piecesOf } from '../../cli/client/backupFile.js'
import { Scratch } from '../../cli/client/scratch.js'
import { backup } from '../../cli/commands/backup.js'
import { verify } from '../../cli/commands/verify.js'
import type { CliOutcome } from '../../cli/outcome.js'
import { inMemory } from '../../streams/storage/disk/largeBytes.js'
import { right } from '../products/kv/right.js'
import { type HttpCluster, httpCluster } from '../products/kv/rest/httpCluster.js'

let cluster: HttpCluster
let folder: string
beforeAll(async () => {
  cluster = await httpCluster({}, { keepsLeader: true })
  await cluster.leader()
  folder = await mkdtemp(join(tmpdir(), 'rxraft-backup-'))
  await mkdir(join(folder, 'disk'))
})
afterAll(async () => {
  cluster.close()
  await rm(folder, { recursive: true })
})

const at = (name: string): string => join(folder, name)
const call = { options: {}, json: false, io: undefined as never }
const backUp = (name: string): Promise<CliOutcome> =>
  backup({ ...call, args: [at(name)], settings: { endpoints: Object.values(cluster.peers) } })
const isBackup = async (name: string): Promise<void> =>
  expect(await verify({ ...call, args: [at(name)], settings: {} })).toMatchObject({ _tag: 'Done' })

it.each(['with an older backup', 'without any'])('a backup goes where a link leads, to a disk %s', async (older) => {
  const target = older === 'without any' ? 'disk/new' : 'disk/older'
  if (older !== 'without any') await writeFile(at(target), 'older')
  await symlink(target, at(`to ${older}`))
  expect(await backUp(`to ${older}`)).toMatchObject({ _tag: 'Done', details: { file: at(`to ${older}`) } })
  expect(await readlink(at(`to ${older}`))).toBe(target)
  await isBackup(target)
  expect((await readdir(at('disk'))).filter((name) => name.endsWith('.part'))).toEqual([])
})

it('a backup goes through a pipe; a folder and a link to itself are refused', async () => {
  execFileSync('mkfifo', [at('pipe')])
  const [outcome, bytes] = await Promise.all([backUp('pipe'), readFile(at('pipe'))])
  expect(outcome).toMatchObject({ _tag: 'Done', details: { bytes: bytes.length } })
  await writeFile(at('file'), bytes)
  await isBackup('file')
  expect(await backUp('disk')).toMatchObject({ reason: 'NotWritten' })
  await symlink('circle', at('circle'))
  expect(await backUp('circle')).toMatchObject({ reason: 'NotWritten', message: expect.stringContaining('more than 40 links') })
})

it('a file that lacks a group of a sharded store is damaged', async () => {
  const given = [{ prefix: key('/users/'), group: 2 }]
  const stores = [{ ...emptyStore(), shard: { prefix: key(''), given } }, emptyStore()]
  const all = [...piecesOf(stores.map((store) => ({ bytes: inMemory(encodeSnapshot(store)) })))]
  const [root, users] = [Buffer.concat(all.slice(0, 3)), Buffer.concat(all.slice(3))]
  const outcomeOf = async (...pieces: ReadonlyArray<Uint8Array>): Promise<CliOutcome> => {
    await writeFile(at('sharded'), Buffer.concat(pieces))
    return verify({ ...call, args: [at('sharded')], settings: {} })
  }
  expect(await outcomeOf(root, users)).toMatchObject({ details: { groups: [{ group: 0 }, { group: 2, prefix: '/users/' }] } })
  for (const some of [[], [users.subarray(0, 4)], [users.subarray(0, -1)]])
    expect(await outcomeOf(root, ...some)).toMatchObject({ reason: 'DamagedSnapshot', message: expect.stringContaining('ends too early') })
})

it('a backup that is too large for the memory is read on the disk, and leaves no files', async () => {
  const entries = Array.from({ length: 3_000 }, (_, i) => {
    const command = { _tag: 'Put', key: key(`k${i % 2_500}`), value: Uint8Array.of(i), prevKv: false } as const
    return { index: i + 1, command: encodeRequest({ caller: anonymous, command }) }
  })
  const { store } = applyAll(emptyStore({ maxHistoryRevisions: 1_500 }), entries)
  await mkdir(at('scratch'))
  const scratch = new Scratch({ stderr: { write: () => true } as never }, at('scratch'), 100)
  const bytes = await scratch.keep(snapshotPieces(store), 'Receiving')
  const whole = right(await scratch.storeIn(bytes, 'values'))
  expect(whole.history.base).not.toBeNull()
  expect([digest(whole), digest(endHistory(whole))]).toEqual([digest(store), digest(endHistory(store))])
  expect(right(await scratch.storeIn(bytes, 'outline')).keys.size).toBe(2_500)
  const damaged = encodeSnapshot(store)
  damaged[20_000]! ^= 1
  expect(await scratch.storeIn(inMemory(damaged), 'outline')).toMatchObject({ left: { _tag: 'DamagedSnapshot' } })
  expect(await readdir(at('scratch'))).toEqual([])
  await scratch.close()
})
