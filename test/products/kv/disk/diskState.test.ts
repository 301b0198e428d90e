import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { Subscription } from 'rxjs'
import {
  anonymous,
  apply,
  emptyStore,
  encodeRequest,
  eventsSince,
  everything,
  key,
  type KvCommand,
  type KvResult,
  range,
  revision,
  type Store,
} from '../../../../src/products/kv/index.js'
import { digest, encodeSnapshot } from '../../../../src/products/kv/snapshot.js'
import { realClock } from '../../../../streams/base/time/clock.js'
import { commandUnder } from '../../../../src/products/kv/namespace.js'
import { countingIn, pagesOf } from '../../../../src/products/kv/tree.js'
import { aKeyCommand } from '../arbitraries.js'
import { right } from '../right.js'
import { Disk, limits } from './disk.js'

const view = (store: Store) => ({
  size: store.keys.size,
  states: Array.from({ length: store.revision - store.compactRevision + 1 }, (_, i) =>
    right(range(store, everything, { revision: revision(store.compactRevision + i), count: true })),
  ),
  changes: [...right(eventsSince(store, store.compactRevision))],
  digest: digest(store),
})

const aStep = fc.record({ command: aKeyCommand, then: fc.constantFrom('go on', 'go on', 'go on', 'sync', 'sync', 'restart', 'replace') })

describe('a store on the disk', () => {
  it.each([
    { keys: 'short', prefix: '' },
    { keys: 'long', prefix: '\0'.repeat(899) },
  ])('answers like one in memory, through writes, compactions, restarts and snapshots: $keys keys', async ({ prefix }) => {
    await fc.assert(
      fc.property(fc.array(aStep, { maxLength: 40 }), async (steps) => {
        const disk = new Disk()
        await disk.open()
        let whole = emptyStore(limits)
        for (const [i, { command, then }] of steps.entries()) {
          const bytes = encodeRequest({ caller: anonymous, command: commandUnder(key(prefix), command) })
          const { result, store } = apply(whole, i + 1, bytes)
          whole = store
          expect(await disk.apply(i + 1, bytes)).toEqual(result)
          if (then === 'sync' || then === 'restart') await disk.sync()
          if (then === 'restart') {
            disk.close()
            await disk.open()
          }
          if (then === 'replace') await disk.replace(encodeSnapshot(whole))
          expect(view(disk.store)).toEqual(view(whole))
        }
        disk.close()
      }),
      { numRuns: 30 },
    )
  })
})

it('removes old versions after a compaction, and not those that a reader needs', async () => {
  const disk = new Disk()
  await disk.open()
  let index = 0
  const give = (command: KvCommand): Promise<KvResult> => disk.apply(++index, encodeRequest({ caller: anonymous, command }))
  const put = (): Promise<KvResult> => give({ _tag: 'Put', key: key('a'), value: new Uint8Array(10_000).fill(index), prevKv: false })
  for (let i = 0; i < 15; i++) await put()
  await disk.sync()
  const before = disk.usedBytes()
  const old = disk.store
  const seen = view(old)
  await give({ _tag: 'Compact', revision: old.revision })
  await disk.sync()
  expect(view(old)).toEqual(seen)
  for (let i = 0; i < 4; i++) {
    await put()
    await disk.sync()
  }
  expect(disk.usedBytes()).toBeLessThan(before / 2)
  expect(() => view(old)).toThrow('was compacted while it was being read')
  disk.close()
})

it('removes old versions later if a reader needs them now, and nothing more is written', async () => {
  const disk = new Disk()
  await disk.open()
  let index = 0
  const give = (command: KvCommand): Promise<KvResult> => disk.apply(++index, encodeRequest({ caller: anonymous, command }))
  for (let i = 0; i < 15; i++) await give({ _tag: 'Put', key: key('a'), value: new Uint8Array(10_000).fill(i), prevKv: false })
  await disk.sync()
  const before = disk.usedBytes()
  view(disk.store)
  await give({ _tag: 'Compact', revision: disk.store.revision })
  await disk.sync()
  expect(disk.usedBytes()).toBeGreaterThan(before / 2)
  while (disk.usedBytes() > before / 2) await new Promise(setImmediate)
  disk.close()
})

it('writes many small changes without waiting for its timer', async () => {
  const disk = new Disk()
  await disk.open({
    now: () => 0,
    schedule: (work, delay = 0) => (delay > 0 ? new Subscription() : realClock.schedule(work as () => void)),
  })
  const put = encodeRequest({ caller: anonymous, command: { _tag: 'Put', key: key('a'), value: Uint8Array.of(1), prevKv: false } })
  for (let i = 1; i <= 512; i++) await disk.apply(i, put)
  while (disk.store.history.base === null) await new Promise(setImmediate)
  expect(disk.store.history.base.revision).toBe(513)
  disk.close()
})

it('counts many keys in slices', async () => {
  const disk = new Disk()
  await disk.open()
  const success = Array.from(
    { length: 100 },
    (_, i) => ({ _tag: 'Put', key: key(`${i}`), value: new Uint8Array(0), prevKv: false }) as const,
  )
  for (let i = 1; i <= 50; i++) {
    const ops = success.map((put) => ({ ...put, key: key(`${i}/${put.key}`) }))
    await disk.apply(i, encodeRequest({ caller: anonymous, command: { _tag: 'Txn', compares: [], success: ops, failure: [] } }))
  }
  await disk.sync()
  const work = countingIn(disk.store.keys, everything)
  let slices = 0
  let slice = work.next()
  for (; slice.done !== true; slice = work.next()) slices++
  expect([slice.value, slices]).toEqual([5_000, 2])
  disk.close()
})

it('reads long keys that begin alike in order and in slices, and sorts them once', async () => {
  const disk = new Disk()
  await disk.open()
  const names = ['a', 'b'].flatMap((letter) => [
    letter,
    letter.repeat(900),
    ...Array.from({ length: 300 }, (_, i) => `${letter.repeat(1_000)}${i}`),
  ])
  for (let i = 0; i < names.length; i += 100) {
    const success = names
      .slice(i, i + 100)
      .map((name) => ({ _tag: 'Put', key: key(name), value: new Uint8Array(0), prevKv: false }) as const)
    await disk.apply(i + 1, encodeRequest({ caller: anonymous, command: { _tag: 'Txn', compares: [], success, failure: [] } }))
  }
  await disk.sync()
  const keys = disk.store.history.base!.keysAt(disk.store.revision)
  const pages = [...pagesOf(keys, everything)]
  expect(pages.flat().map((kv) => kv.key)).toEqual(names.sort())
  expect(pages.length).toBeLessThan(25)
  expect(pages.filter(({ length }) => length === 0).length).toBeGreaterThan(4)
  const [start, end] = [key(names[10]!), key(names[400]!)]
  expect(keys.forRange(start, end, false)).toBe(390)
  disk.close()
})
