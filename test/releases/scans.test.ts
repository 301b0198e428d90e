import { afterEach, beforeEach, expect, it } from '@jest/globals'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { filter, firstValueFrom, skip } from 'rxjs'
import { scanMachine } from '../../streams/index.js'
import { openRaft, restoreReplica } from '../../streams/node.js'
import { writeFiles } from '../raft/storage/directoryText.js'

/*
 * The release 1ff1c22b wrote 1ff1c22b-scan.txt with the reducer below, before its mend. The directory and the backup
 * have a snapshot with the sum 4, and then the commands 500, which threw, and 10.
 *
 * 3303dfab-scan.txt has the same with outcomes, and also the command -1, which its reducer declined.
 * 1cffdff3-scan.txt has that in cluster version 7.
 *
 * f0c41f3b-scan.txt has it in version 8. Each command has an idempotency key, and the reducer answers with the sum.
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
  await firstValueFrom(mended.state$.pipe(filter(({ log }) => log.base.index >= index)))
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
])('the scan of %s in %s keeps its outcomes under a mended reducer', async (release, name) => {
  await unpack(release)
  const mended = await open(name, { sum: 0 })
  expect(await mended.readValue().result()).toEqual({ sum: 14 })
  expect(await mended.propose(500).result()).toEqual({ sum: 514 })
  await firstValueFrom(mended.close())
})

it.each(['n1', 'restored'])('the scan of 0.8.0 in %s answers a repeat from the keys in its snapshot and in its log', async (name) => {
  await unpack('f0c41f3b')
  const scan = await open(name, { sum: 0 })
  const repeat = (n: number, idempotencyKey: string) => scan.propose(n, { idempotencyKey }).result()
  expect([await repeat(4, 'before the snapshot'), await repeat(10, 'käy 10')]).toEqual([4, 14])
  await expect(repeat(500, 'käy 500')).rejects.toThrow('a bug')
  await expect(repeat(-1, 'käy -1')).rejects.toThrow('negative')
  expect(await scan.readValue().result()).toEqual({ sum: 14 })
  await firstValueFrom(scan.close())
})
