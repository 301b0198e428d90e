import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { crc32 as zlibCrc32 } from 'node:zlib'
import { crc32 } from '../../../src/crc32.js'
import { append, editsAt, dropBelow, emptyHistory, firstThatFits } from '../../../src/products/kv/history.js'
import { type Revision, revision } from '../../../src/products/kv/ids.js'
import { between, bytesOfKey, contains, from, isSingle, key, keyOfBytes, single, withPrefix } from '../../../src/products/service/key.js'
import { type KeyChange, pastSizeOf } from '../../../src/products/kv/keyValue.js'
import { PersistentTree } from '../../../src/products/service/persistentTree.js'
import { byNumber } from '../../../src/products/service/order.js'
import { emptyList } from '../../../src/products/service/sortedList.js'
import { emptyTree } from '../../../src/products/kv/tree.js'
import { anyKey } from './arbitraries.js'

describe('a key', () => {
  it('has its bytes, of any number', async () => {
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array(), fc.uint8Array({ minLength: 4090, maxLength: 9000 })), (bytes) => {
        expect(bytesOfKey(keyOfBytes(bytes))).toEqual(bytes)
      }),
    )
  })

  it('is ordered as its bytes are', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 4 }), fc.uint8Array({ maxLength: 4 }), (a, b) => {
        expect(keyOfBytes(a) < keyOfBytes(b)).toBe(Buffer.compare(a, b) < 0)
      }),
    )
  })

  it('is in the range of a prefix exactly if it begins with it', async () => {
    await fc.assert(
      fc.property(anyKey, fc.oneof(fc.uint8Array({ maxLength: 2 }), fc.array(fc.constant(255), { maxLength: 2 })), (k, bytes) => {
        const prefix = keyOfBytes(Uint8Array.from(bytes))
        expect(contains(withPrefix(prefix), k)).toBe(k.startsWith(prefix))
        expect(contains(withPrefix(prefix), key(prefix + k))).toBe(true)
        expect(contains(single(k), prefix)).toBe(k === prefix)
      }),
    )
  })

  it.each([
    { prefix: 'a', end: 'b' },
    { prefix: 'a\xff', end: 'b' },
    { prefix: '\xff', end: null },
    { prefix: '', end: null },
  ])('the keys with prefix $prefix end before $end', ({ prefix, end }) => {
    expect(withPrefix(key(prefix)).end).toBe(end)
  })

  it('alone is different from other ranges', () => {
    expect([single(key('a')), between(key('a'), key('b')), from(key('a')), between(key('a'), key('b\0'))].map(isSingle)).toEqual([
      true,
      false,
      false,
      false,
    ])
  })
})

describe('crc32', () => {
  it('is that of zlib, in one go or in parts', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat({ max: 100 }), (bytes, at) => {
        expect(crc32(bytes)).toBe(zlibCrc32(bytes))
        expect(crc32(bytes.subarray(at), crc32(bytes.subarray(0, at)))).toBe(zlibCrc32(bytes))
      }),
    )
  })
})

const makers = [
  ['tree', emptyTree],
  ['list', emptyList],
] as const

describe.each(makers)('a persistent %s and its slow twin', (_, empty) => {
  const anEdit = fc.record({ key: fc.nat({ max: 60 }), value: fc.option(fc.nat()) })
  const aStep = fc.record({ parent: fc.nat(), edits: fc.array(anEdit, { maxLength: 40 }), look: fc.nat() })

  it('every version keeps its contents, whatever is made from it', async () => {
    await fc.assert(
      fc.property(fc.array(aStep, { maxLength: 30 }), (steps) => {
        const first = PersistentTree.empty<number, number>(byNumber, empty)
        first.seal()
        const trees = [first]
        const twins: ReadonlyMap<number, number>[] = [new Map()]
        const expectSame = (i: number) =>
          expect([...(trees[i]?.copy().entries() ?? [])]).toEqual([...(twins[i] ?? [])].sort(([a], [b]) => a - b))
        for (const { parent, edits, look } of steps) {
          const at = parent % 3 === 0 ? parent % trees.length : trees.length - 1
          const tree = (trees[at] as PersistentTree<number, number>).edit()
          const twin = new Map(twins[at])
          for (const { key: k, value } of edits) {
            const former = tree.get(k)
            expect(former).toBe(twin.get(k))
            if (value !== null) {
              tree.set(k, value, former)
              twin.set(k, value)
            } else if (former !== undefined) {
              tree.delete(k, former)
              twin.delete(k)
            }
          }
          tree.seal()
          trees.push(tree)
          twins.push(twin)
          expectSame(look % trees.length)
        }
        trees.forEach((_, i) => expectSame(i))
      }),
      { numRuns: 300 },
    )
  })

  it('a copy is independent', () => {
    const tree = PersistentTree.empty<number, number>(byNumber, empty)
    for (let i = 0; i < 100; i++) tree.set(i, i, undefined)
    const copy = tree.copy()
    for (let i = 0; i < 100; i++) tree.delete(i, i)
    copy.set(100, 100)
    expect([tree.size, copy.size]).toEqual([0, 101])
  })

  it('a sealed version cannot be changed', () => {
    const tree = PersistentTree.empty<number, number>(byNumber, empty)
    tree.seal()
    expect(() => tree.set(1, 1, undefined)).toThrow('a sealed version was about to change')
    expect(() => tree.delete(1, 1)).toThrow('a sealed version was about to change')
  })

  // If a reader keeps the first version forever, it must not keep all edits in memory.
  it('an old version depends on some thousand edits at most', () => {
    const first = PersistentTree.empty<number, number>(byNumber, empty)
    first.seal()
    let tree = first
    for (let i = 0; i < 50_000; i++) {
      tree = tree.edit()
      tree.set(i % 10, i, tree.get(i % 10))
      tree.seal()
    }
    let chain = 0
    for (let version = first as unknown as { newer: typeof version | null }; version.newer !== null; version = version.newer) chain++
    expect(chain).toBeLessThan(20_000)
    expect([first.size, tree.size]).toEqual([0, 10])
  })
})

it('a list finds, visits and gives out what a tree does', async () => {
  const key = fc.nat({ max: 12 })
  const range = fc.record({ low: key, length: key, includeHigh: fc.boolean(), stopAt: key })
  await fc.assert(
    fc.property(fc.array(fc.tuple(key, fc.boolean()), { maxLength: 30 }), range, (edits, { low, length, includeHigh, stopAt }) => {
      const [tree, list] = makers.map(([, empty]) => {
        const map = empty<number, number>(byNumber)
        const high = low + length
        const told = edits.map(([k, isSet], i) => (isSet ? map.set(k, i) : map.delete(k)))
        const visited: (readonly [number, number])[] = []
        const visit = (k: number, value: number) => {
          visited.push([k, value])
          return k === stopAt ? { break: -1 } : undefined
        }
        const count = [map.forRange(low, high, includeHigh, visit), map.forRange(low, high, includeHigh)]
        const { size } = map
        return { told, visited, count, size, min: map.minKey(), from: [...map.entries(low)], values: [...map.values()], got: map.get(low) }
      })
      expect(list).toEqual(tree)
    }),
  )
})

describe('the history and its slow twin', () => {
  const changes = (r: Revision, n: number): ReadonlyArray<KeyChange> => {
    const kv = { key: key(`k${n}`), value: new Uint8Array(n), createRevision: r, modRevision: r, version: 1 }
    return [{ _tag: 'Delete', revision: r, key: kv.key, kv: null, prevKv: kv }]
  }
  const aStep = fc.oneof(
    fc.record({ _tag: fc.constant('append'), parent: fc.nat(), count: fc.integer({ min: 1, max: 700 }) }),
    fc.record({ _tag: fc.constant('drop'), parent: fc.nat(), to: fc.nat({ max: 3000 }) }),
  )

  it('may have nothing to forget, where a chunk begins', () => {
    const next = revision(1_024)
    const history = append(dropBelow(emptyHistory(next), next), changes(next, 1))
    expect(editsAt(history, next)).toEqual(changes(next, 1))
  })

  it('hold the same, through forks and compactions', async () => {
    await fc.assert(
      fc.property(fc.array(aStep, { maxLength: 12 }), fc.integer({ min: 1, max: 3000 }), (steps, first) => {
        const histories = [emptyHistory(revision(first))]
        const twins: { first: number; all: ReadonlyArray<KeyChange>[] }[] = [{ first, all: [] }]
        for (const step of steps) {
          const at = step.parent % 2 === 0 ? step.parent % histories.length : histories.length - 1
          let history = histories[at] as (typeof histories)[number]
          const twin = twins[at] as (typeof twins)[number]
          if (step._tag === 'append') {
            const added = Array.from({ length: step.count }, (_, i) => changes(revision(history.next + i), (step.parent + i) % 5))
            for (const one of added) history = append(history, one)
            twins.push({ first: twin.first, all: [...twin.all, ...added] })
          } else {
            const to = Math.min(Math.max(twin.first, first + step.to), twin.first + twin.all.length)
            history = dropBelow(history, revision(first + step.to))
            twins.push({ first: to, all: twin.all.slice(to - twin.first) })
          }
          histories.push(history)
        }
        histories.forEach((history, i) => {
          const twin = twins[i] as (typeof twins)[number]
          expect([history.first, history.next]).toEqual([twin.first, twin.first + twin.all.length])
          expect(twin.all.map((_, n) => editsAt(history, revision(twin.first + n)))).toEqual(twin.all)
          expect(editsAt(history, revision(twin.first - 1))).toEqual([])
          expect(editsAt(history, history.next)).toEqual([])
          const sizes = twin.all.map((one) => one.reduce((sum, change) => sum + pastSizeOf(change), 0))
          expect(history.bytes).toBe(sizes.reduce((a, b) => a + b, 0))
          const fits = firstThatFits(history, 5000)
          const restOf = (r: number) => sizes.slice(r - twin.first).reduce((a, b) => a + b, 0)
          expect(restOf(fits)).toBeLessThanOrEqual(5000)
          expect(fits === history.first || restOf(fits - 1) > 5000).toBe(true)
        })
      }),
      { numRuns: 60 },
    )
  })
})
