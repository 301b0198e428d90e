import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { freezeState } from '../../src/scan/freezing.js'
import { quickGaps } from '../../src/scan/sharing.js'
import { changedItems, type ItemChanges, manyParts } from '../../src/values/changedParts.js'
import { diff } from '../../src/values/diff.js'
import { gapsBetween } from '../../src/values/gaps.js'

type List = ReadonlyArray<unknown>
type Item = (id: number) => unknown
type Edit = (list: unknown[], at: number, item: unknown) => unknown
type Change = readonly [before: List, after: List]

const row: Item = (id) => ({ id, tags: [id] })
/** Its values repeat, so two lists have several alignments. */
const repeating: Item = (id) => [0, -0, 1, 'a', null, { id: 0 }][id % 6]

const edits: ReadonlyArray<Edit> = [
  (list, at, item) => (list[at] = item),
  (list, _, item) => list.push(item),
  (list, at, item) => list.splice(at, 0, item),
  (list, at) => list.splice(at, 1),
  (list, _, item) => list.push(item) && list.shift(),
  (list, at) => list.unshift(...list.splice(at, 1)),
]
const holes: ReadonlyArray<Edit> = [(list, at) => Reflect.deleteProperty(list, at), (list) => list.length++]

const short: fc.Arbitrary<number> = fc.oneof(fc.nat(5), fc.nat(100))
const long: fc.Arbitrary<number> = fc.integer({ min: manyParts - 3, max: manyParts + 3 })

/** A frozen list, and a copy of it after a few edits. */
const changes = (lengths: fc.Arbitrary<number>, item: Item, allowed: ReadonlyArray<Edit>): fc.Arbitrary<Change> =>
  fc.tuple(lengths, fc.array(fc.tuple(fc.constantFrom(...allowed), fc.nat(), fc.nat(5)), { maxLength: 3 })).map(([length, steps]) => {
    const before: List = freezeState(Array.from({ length }, (_, id) => item(id)))
    const after: unknown[] = [...before]
    for (const [i, [edit, at, n]] of steps.entries()) edit(after, at % Math.max(1, after.length), item(1_000 * (i + 1) + n))
    return [before, after]
  })

const plainChanges = (next: List, previous: List): ItemChanges | null => {
  const isKept = (at: number, from: number): boolean => from >= 0 && from < previous.length && Object.is(next[at], previous[from])
  const differing: number[] = [...next.keys()].filter((at) => !isKept(at, at))
  const head: number = differing[0] ?? next.length
  const shift: number = previous.length - next.length
  const tailAt: number = 1 + next.findLastIndex((_, at) => at < head || at + shift < head || !isKept(at, at + shift))
  const changed: number[] = differing.filter((at) => at < tailAt)
  return changed.every((at) => at in next) ? { tailAt, changed } : null
}

it.each([row, repeating])('finds the changed items that a plain comparison finds, also beside holes and -0: %p', async (item) => {
  await fc.assert(
    fc.property(changes(fc.oneof(short, long), item, [...edits, ...holes]), ([before, after]) => {
      expect(changedItems(after, before)).toEqual(plainChanges(after, before))
    }),
    { numRuns: 500 },
  )
})

it('does not copy a list of four billion holes', () => {
  expect(changedItems(new Array<unknown>(2 ** 32 - 1), Object.freeze([1]))).toBeNull()
})

it.each([
  ['a short list of rows', changes(short, row, [...edits, ...holes])],
  ['a short list whose items repeat', changes(short, repeating, [...edits, ...holes])],
  ['a long list of rows', changes(long, row, edits)],
])('%s gets the patches that a full alignment gives', async (_, arbitrary) => {
  await fc.assert(
    fc.property(arbitrary, ([before, after]) => {
      expect(diff(before, after, [], quickGaps)).toStrictEqual(diff(before, after, [], gapsBetween))
    }),
    { numRuns: 500 },
  )
})

it('a short queue of numbers loses its first item, and gains a last one', () => {
  expect(diff([1, 2, 3], [2, 3, 4], [], quickGaps)).toEqual([
    { op: 'remove', path: [0] },
    { op: 'add', path: [2], value: 4 },
  ])
})

const isDeeplyFrozen = (value: unknown): boolean =>
  typeof value !== 'object' || value === null || (Object.isFrozen(value) && Object.values(value).every(isDeeplyFrozen))

it('freezes each new row, wherever it stands', async () => {
  await fc.assert(
    fc.property(changes(fc.oneof(short, long), row, [...edits, ...holes]), ([before, after]) => isDeeplyFrozen(freezeState(after, before))),
    { numRuns: 300 },
  )
})
