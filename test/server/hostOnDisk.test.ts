import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EMPTY, firstValueFrom, from, lastValueFrom, throwError } from 'rxjs'
import { nodeId } from '../../src/raft/ids.js'
import { votersOnly } from '../../src/raft/state/configuration.js'
import { bootstrap } from '../../streams/storage/disk/bootstrap.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import type { Fill, Founders } from '../../streams/storage/hostStorage.js'
import type { OpenStorage } from '../../streams/storage/storage.js'

const cluster = ['n1', 'n2', 'n3']
const incarnation = 'a'.repeat(32)

let root: string
let directory: string

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'rxraft-host-'))
  directory = join(root, 'n1')
  await lastValueFrom(bootstrap(directory, { id: 'n1', clusterId: 'demo', incarnation, configuration: votersOnly(cluster.map(nodeId)) }))
})
afterEach(() => rmSync(root, { recursive: true, force: true }))

/** Stays open until it is closed. */
const opened = (storage: ReturnType<typeof diskStorage>, group: number, founders?: Founders): Promise<OpenStorage> =>
  new Promise((next, error) => void from(storage.group(group, founders).open()).subscribe({ next, error }))
const closed = (open: OpenStorage): Promise<unknown> => lastValueFrom(from(open.close()), { defaultValue: null })
const removed = (storage: ReturnType<typeof diskStorage>, group: number): Promise<unknown> =>
  lastValueFrom(from(storage.remove(group)), { defaultValue: null })
const groupsOf = (storage: ReturnType<typeof diskStorage>) => firstValueFrom(from(storage.groups()))
const voters = ({ recovered }: OpenStorage) => {
  const { configuration } = recovered.log
  return '_tag' in configuration && configuration._tag === 'Simple' ? configuration.voters.map(({ id }) => id) : null
}

describe('the groups in a data directory', () => {
  it('begin once, whatever is named later', async () => {
    const storage = diskStorage(directory)
    const first = await opened(storage, 7, ['n1', 'n2'])
    expect([voters(first), first.recovered.incarnation]).toEqual([['n1', 'n2'], incarnation])
    await closed(first)
    const again = await opened(storage, 7, ['n3'])
    expect(voters(again)).toEqual(['n1', 'n2'])
    await closed(again)
    expect(await groupsOf(storage)).toEqual([0, 7])
  })

  it('share the lock, which the last one to close releases', async () => {
    const storage = diskStorage(directory)
    const [zero, seven] = [await opened(storage, 0), await opened(storage, 7, cluster)]
    await closed(zero)
    await expect(opened(diskStorage(directory), 0)).rejects.toMatchObject({ _tag: 'Locked' })
    await closed(seven)
    await closed(await opened(diskStorage(directory), 0))
    expect(readdirSync(directory)).not.toContain('lock')
  })

  it('are open for one server each', async () => {
    const storage = diskStorage(directory)
    const seven = await opened(storage, 7, cluster)
    await expect(opened(storage, 7)).rejects.toMatchObject({ _tag: 'Locked' })
    await expect(removed(storage, 7)).rejects.toMatchObject({ _tag: 'Locked', message: expect.stringContaining('Group 7 is in use') })
    await closed(seven)
  })

  it('are refused where they never were', async () => {
    await expect(opened(diskStorage(directory), 7)).rejects.toMatchObject({ _tag: 'NotBootstrapped' })
  })

  it('leave no data after their removal, and come back without members and under another incarnation', async () => {
    const storage = diskStorage(directory)
    await closed(await opened(storage, 7, cluster))
    await removed(storage, 7)
    expect(await groupsOf(storage)).toEqual([0])
    expect(readdirSync(join(directory, 'groups', '7-1.removed'))).toEqual([])
    const back = await opened(storage, 7, cluster)
    expect([voters(back), back.recovered.incarnation]).toEqual([[], `${'a'.repeat(31)}b`])
    await closed(back)
    await removed(storage, 7)
    expect(await groupsOf(storage)).toEqual([0])
  })

  it('are removed completely by the next removal, if a crash interrupted one', async () => {
    const storage = diskStorage(directory)
    await closed(await opened(storage, 7, cluster))
    await removed(storage, 7)
    writeFileSync(join(directory, 'groups', '7-1.removed', '0000000001.log'), 'left')
    await removed(storage, 7)
    expect(readdirSync(join(directory, 'groups', '7-1.removed'))).toEqual([])
  })

  it('are not taken for a data directory of their own', async () => {
    const storage = diskStorage(directory)
    await closed(await opened(storage, 7, cluster))
    const alone = diskStorage(join(directory, 'groups', '7-1'))
    await expect(firstValueFrom(alone.open())).rejects.toMatchObject({
      _tag: 'WrongIdentity',
      message: expect.stringContaining('holds group 7'),
    })
  })

  it('include group 0, whose removal leaves an empty replica with another incarnation', async () => {
    const storage = diskStorage(directory)
    for (const replica of ['0-2', '0-3']) {
      await removed(storage, 0)
      const open = await opened(diskStorage(directory), 0)
      expect([voters(open), open.recovered.incarnation === incarnation]).toEqual([[], false])
      await closed(open)
      expect(readdirSync(directory).sort()).toEqual(['groups', 'identity', 'identity.json'])
      expect(readdirSync(join(directory, 'groups')).filter((name) => !name.endsWith('.removed'))).toEqual([replica])
    }
    expect(await groupsOf(storage)).toEqual([0])
  })

  it.each([0, 7])('are replaced whole or not at all: group %i', async (group) => {
    const storage = diskStorage(directory)
    await closed(await opened(storage, group, cluster))
    const alone = votersOnly([nodeId('n1')])
    const replaced = (fill: Fill) => lastValueFrom(from(storage.replace!(group, alone, fill)), { defaultValue: null })
    const found = async () => {
      const open = await opened(storage, group)
      await closed(open)
      return [voters(open), open.recovered.incarnation === incarnation]
    }
    await expect(replaced(() => throwError(() => new Error('no room')))).rejects.toThrow('no room')
    expect(await found()).toEqual([cluster, true])
    await replaced(() => EMPTY)
    expect(await found()).toEqual([['n1'], false])
  })
})
