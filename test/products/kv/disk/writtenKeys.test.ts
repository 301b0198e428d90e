import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from '@jest/globals'
import { revision } from '../../../../src/products/kv/ids.js'
import { anonymous, encodeRequest, key, type KvCommand } from '../../../../src/products/kv/index.js'
import { logIndex, term } from '../../../../src/raft/ids.js'
import { fnv1a } from '../../../../src/products/kv/fnv1a.js'
import { positionOf } from '../../../../streams/products/kv/disk/rowKeys.js'
import { WrittenKeys } from '../../../../streams/products/kv/disk/writtenKeys.js'
import { finished, withState } from './crashes/opened.js'

const [one, twin] = [key('costarring'), key('liquid')]

it('knows the newest change of a key, for the revisions from that one on', () => {
  const written = new WrittenKeys()
  written.add(one, positionOf(revision(2), 0))
  written.add(one, positionOf(revision(5), 3))
  expect([4, 5, 6].map((at) => written.newest(one, revision(at)))).toEqual([null, positionOf(revision(5), 3), positionOf(revision(5), 3)])
  expect(written.newest(key('other'), revision(6))).toBeNull()
})

it('a store on disk gives each key its own version at each revision, also if two keys have one hash', async () => {
  expect(fnv1a(one)).toBe(fnv1a(twin))
  const put = (k: typeof one, value: number): KvCommand => ({ _tag: 'Put', key: k, value: Uint8Array.of(value), prevKv: false })
  const commands: ReadonlyArray<KvCommand> = [put(one, 1), put(twin, 2), put(one, 3), put(one, 4)]
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-'))
  await withState(directory, async ({ state, store }) => {
    const messages = commands.map((command, i) => ({
      index: logIndex(i + 1),
      term: term(1),
      command: encodeRequest({ caller: anonymous, command }),
    }))
    await finished(state.apply(messages))
    await finished(state.sync())
    const valuesOf = (k: typeof one) => [2, 3, 4, 5].map((at) => store().history.base!.keysAt(revision(at)).get(k)?.value[0])
    expect(valuesOf(one)).toEqual([1, 1, 3, 4])
    expect(valuesOf(twin)).toEqual([undefined, 2, 2, 2])
  }).finally(() => rm(directory, { recursive: true }))
})
