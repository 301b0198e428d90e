import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { applyPatches as applyWithImmer, enablePatches, freeze, type Patch } from 'immer'
import { diff } from '../../src/values/diff.js'
import { applyPatches } from '../../src/values/applyPatches.js'
import { fromJson, stateToJson } from '../../src/values/json.js'

enablePatches()

const { value } = fc.letrec<{ value: unknown }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(0, 1, '1', '{}', null, Uint8Array.of(1), Uint8Array.of(2)),
    fc.array(tie('value'), { maxLength: 6 }),
    fc
      .array(
        fc.tuple(fc.constantFrom('a', 'b', 'c', '1', '2', '4000000000', '4294967294', '4294967295', 'constructor', '$a'), tie('value')),
      )
      .map(Object.fromEntries),
  ),
}))
const sameItems = fc
  .array(value, { minLength: 1, maxLength: 20 })
  .chain((items) => fc.tuple(fc.shuffledSubarray(items), fc.subarray(items)))

it('patches give exactly the next value, with the order of its keys, here and with the immer of older pages', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.tuple(value, value), sameItems), ([before, after]) => {
      const state = freeze({ slice: before }, true)
      const patches = fromJson(stateToJson(diff(before, after, ['slice']))) as Patch[]
      for (const apply of [applyPatches, applyWithImmer]) expect(stateToJson(apply(state, patches))).toBe(stateToJson({ slice: after }))
      expect(Object.isFrozen(applyPatches(state, patches))).toBe(true)
    }),
    { numRuns: 1_000 },
  )
})

const list = Array.from({ length: 2_000 }, (_, id) => ({ id, done: false }))
const map = Object.fromEntries(list.map((item) => [`k${item.id}`, item]))
const bySecond = Object.fromEntries(list.map((item) => [1_700_000_000 + 2 * item.id, item]))
const { k5, ...others } = map

it.each([
  ['the first item is removed', list, list.slice(1), 1],
  ['items far apart are filtered out', list, list.filter(({ id }) => id % 700 !== 5), 3],
  ['the same in a view that copies each item', list, list.filter(({ id }) => id % 700 !== 5).map((item) => ({ ...item })), 3],
  ['an item is inserted', list, list.toSpliced(3, 0, { id: -1, done: true }), 1],
  ['the last item moves to the front', list, [list.at(-1), ...list.slice(0, -1)], 2],
  ['a key moves to the end', map, { ...others, k5 }, 2],
  ['a key of ten digits comes between others', bySecond, { ...bySecond, 1_700_003_001: k5 }, 1],
  ['the list is reversed', list, list.toReversed(), 1],
])('the patches are few if %s', (_, before, after, count) => {
  const patches = diff(before, after, ['slice'])
  expect(patches).toHaveLength(count)
  expect(JSON.stringify(applyPatches({ slice: before }, patches))).toBe(JSON.stringify({ slice: after }))
})

it('reads nothing of what has stayed in the one item that has changed', () => {
  const large = Object.defineProperty({}, 'part', { enumerable: true, get: () => expect('read').toBe('not read') })
  expect(diff([1, { name: 'a', large }], [1, { name: 'b', large }], [])).toEqual([{ op: 'replace', path: [1, 'name'], value: 'b' }])
})
