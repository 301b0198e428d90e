import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, skip } from 'rxjs'
import { z } from 'zod'
import { json, scanMachine } from '../../streams/index.js'
import { openRaft, restoreReplica } from '../../streams/node.js'
import { writeFiles } from '../storage/directoryText.js'
import { present } from '../../streams/base/rx/present.js'

/*
 * The release 1ff1c22b wrote 1ff1c22b-scan.txt with the reducer below, before its mend. The directory and the backup
 * have a snapshot with the sum 4, and then the commands 500, which threw, and 10.
 *
 * 3303dfab-scan.txt has the same with outcomes, and also the command -1, which its reducer declined.
 * 1cffdff3-scan.txt has that in cluster version 7.
 *
 * f0c41f3b-scan.txt has it in version 8. Each command has an idempotency key, and the reducer answers with the sum.
 *
 * 916c1d61-scan.txt has that in version 9. Its error has two lines. Two commands follow: -2, which was declined with a
 * reason of over 4 KiB, and 0 with the option `fingerprint`. Its directory typed/ has another scan, with a fast schema.
 */

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-scans-'))
})
afterEach(() => rmSync(root, { recursive: true }))

const unpack = async (release: string): Promise<void> => {
  writeFiles(root, readFileSync(`test/releases/${release}-scan.txt`, 'utf8'))
  await restoreReplica(join(root, 'scan.backup'), { id: 'n1', data: join(root, 'restored') })
}

const open = (name: string, seed: { sum: number }, { isMended = true, everyEntries = 100 } = {}) => {
  const stateMachine = scanMachine((state, n: number) => {
    if (n === 500 && !isMended) throw new Error('a bug')
    state.sum += n
  }, seed)
  return openRaft({ id: 'n1', peers: 'local', data: join(root, name), stateMachine, snapshots: { everyEntries }, log: null })
}

it.each(['n1', 'restored'])('the scan of 0.5.0 in %s takes a mended reducer, and its next backup a new field', async (name) => {
  await unpack('1ff1c22b')
  const upgraded = await open(name, { sum: 0 }, { isMended: false })
  await firstValueFrom(
    upgraded.changes().pipe(
      filter(({ _tag }) => _tag === 'State'),
      skip(1),
    ),
  )
  await firstValueFrom(upgraded.close())

  const mended = await open(name, { sum: 0 }, { everyEntries: 1 })
  const proposal = mended.propose(500)
  expect(await proposal.result()).toEqual({ sum: 514 })
  // A snapshot ends at a command, and the leader may append a configuration after it.
  const { index } = await firstValueFrom(proposal.pipe(filter((event) => event._tag === 'Appended')))
  // Further commands end the wait of that snapshot.
  while (present(mended.state$)!.log.base.index < index) await mended.propose(0).result()
  await restoreReplica(mended.backup(), { id: 'n1', data: join(root, 'again') })
  await firstValueFrom(mended.close())

  const seed = { sum: 0, owner: 'Zoë' }
  const extended = await open('again', seed)
  expect(await extended.propose(1).result()).toEqual({ sum: 515, owner: 'Zoë' })
  await firstValueFrom(extended.close())
})

it.each([
  ['3303dfab', 'n1'],
  ['3303dfab', 'restored'],
  ['1cffdff3', 'n1'],
  ['1cffdff3', 'restored'],
  ['f0c41f3b', 'n1'],
  ['f0c41f3b', 'restored'],
  ['916c1d61', 'n1'],
  ['916c1d61', 'restored'],
])('the scan of %s in %s keeps its outcomes under a mended reducer', async (release, name) => {
  await unpack(release)
  const mended = await open(name, { sum: 0 })
  expect(await mended.readValue().result()).toEqual({ sum: 14 })
  expect(await mended.propose(500).result()).toEqual({ sum: 514 })
  await firstValueFrom(mended.close())
})

it.each([
  ['f0c41f3b', 'n1'],
  ['f0c41f3b', 'restored'],
  ['916c1d61', 'n1'],
  ['916c1d61', 'restored'],
])('the scan of %s in %s answers a repeat from the keys in its snapshot and in its log', async (release, name) => {
  await unpack(release)
  const scan = await open(name, { sum: 0 })
  const repeat = (n: number, idempotencyKey: string) => scan.propose(n, { idempotencyKey }).result()
  expect([await repeat(4, 'before the snapshot'), await repeat(10, 'käy 10')]).toEqual([4, 14])
  await expect(repeat(500, 'käy 500')).rejects.toThrow('a bug')
  await expect(repeat(-1, 'käy -1')).rejects.toThrow('negative')
  expect(await scan.readValue().result()).toEqual({ sum: 14 })
  await firstValueFrom(scan.close())
})

it.each(['n1', 'restored'])('the scan of 916c1d61 in %s remembers a whole message, a short reason and a fingerprint', async (name) => {
  await unpack('916c1d61')
  const scan = await open(name, { sum: 0 })
  const repeat = (n: number) => scan.propose(n, { idempotencyKey: `käy ${n}` }).result()
  await expect(repeat(500)).rejects.toMatchObject({ cause: { name: 'RangeError', message: 'a bug\nin two lines' } })
  await expect(repeat(-2)).rejects.toThrow('more than 4 KiB')
  expect(await scan.propose(7, { idempotencyKey: 'named', fingerprint: 'order 7' }).result()).toBe(14)
  await firstValueFrom(scan.close())
})

it('a scan of 916c1d61 with a fast schema has the rows of its snapshot and of its log', async () => {
  await unpack('916c1d61')
  const codec = json(z.object({ users: z.record(z.string(), z.object({ age: z.number() })) }))
  const seed: { users: Record<string, { age: number }> } = { users: {} }
  const stateMachine = scanMachine((state, [name, age]: [string, number]) => void (state.users[name] = { age }), seed, { codec })
  const scan = await openRaft({ id: 'n1', peers: 'local', data: join(root, 'typed'), stateMachine, log: null })
  expect(await scan.propose(['ben', 50]).result()).toEqual({ users: { ann: { age: 31 }, zoë: { age: 40 }, ben: { age: 50 } } })
  await firstValueFrom(scan.close())
})
