import { afterEach, describe, expect, it, jest } from '@jest/globals'
import assert from 'node:assert'
import { atOnce } from '../../../../src/timeSlices.js'
import { runMigrations } from '../../../../src/products/store/versions/migration.js'
import { newestRules, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { answer, slice, type Table, tableFrom } from '../../../../streams/store.js'

afterEach(() => void jest.restoreAllMocks())

const goods = tableFrom({ a: { price: 5, name: 'tea' }, b: { price: 7, name: 'jam' }, c: { price: 7, name: 'oil' } })
  .index('price')
  .index('name')
const nested = tableFrom<unknown>({ a: {}, b: { address: { city: 'Rome' } } }).index('address.city')
const keysOf = (rows: { keys(): Iterable<string> }): string => [...rows.keys()].join('')

const mistakes: ReadonlyArray<[string, () => { readonly size: number }, string]> = [
  ['the cursor of another index', () => goods.range('price', { after: goods.range('name', { limit: 1 }).next }), 'another search'],
  ['the cursor of an index for the keys', () => goods.range({ after: goods.range('name', { limit: 1 }).next }), 'another search'],
  ['the cursor of another value', () => goods.by('price', 5, { after: goods.by('price', 7, { limit: 1 }).next }), 'another search'],
  ['a nested field', () => nested.by('address.city', 'Rome'), 'no nested field'],
  ['swapped bounds', () => goods.range('price', { from: 9, to: 0, reverse: true }), 'swap the two'],
  ['swapped keys', () => goods.range({ from: 'z', to: 'a', reverse: true }), 'swap the two'],
]

it.each(['ttea\ta', 'i:name\tttea\ta'])('takes the cursor %j, which may lack the name as those of 0.3.0 do', (after) => {
  const rows = tableFrom({ a: { name: 'tea' }, b: { name: 'tea' } }).index('name')
  expect([rows.range('name', { limit: 1 }).next, keysOf(rows.range('name', { after }))]).toEqual(['i:name\tttea\ta', 'b'])
})

it('a range with swapped bounds and without `reverse` finds nothing, and is warned of once', () => {
  const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
  const sizes = [5, 9, 9].map((from) => goods.range('price', { from, to: 5 }).size)
  expect([...sizes, goods.range({ from: 'z', to: 'a' }).size]).toEqual([0, 0, 0, 0])
  expect(warn.mock.calls).toEqual([[expect.stringContaining('index price finds no row')], [expect.stringContaining('keys finds no row')]])
  warn.mockRestore()
})

describe.each(mistakes)('a search with %s', (_, search, sentence) => {
  it('is refused', () => expect(search).toThrow(sentence))

  it('finds nothing in the reducer of a former format, as it did then', () => {
    const one = slice({ name: 'one', initial: 0, reducers: (reducer) => ({ asked: reducer(() => answer(search().size)) }) })
    const { reduce, initial } = new RootReducer({ one })
    const [former, present] = [3, 4].map((logFormat) => reduce(initial, one.asked(), 1, { ...newestRules, logFormat }))
    expect([former!.reply?.value, present!.problem]).toEqual([0, expect.stringContaining(sentence)])
  })
})

it('searches that have worked go on', () => {
  expect(keysOf(goods.range('name', { after: 'tjam\tb' }))).toBe('ca') // The cursor of an older release.
  expect(keysOf(goods.range({ after: 'a' }))).toBe('bc')
  expect(keysOf(goods.range('price', { from: 9, to: 0 }))).toBe('')
  expect(
    keysOf(
      tableFrom({ a: { 'a.b': 1 } })
        .index('a.b')
        .by('a.b', 1),
    ),
  ).toBe('a')
})

describe('code that sees only own properties', () => {
  const fewer = tableFrom([...goods].slice(1)).index('price')

  it('tells tables and selections apart', () => {
    // `shallowEqual` compares these.
    expect(Object.values(goods)).not.toEqual(Object.values(fewer))
    expect(() => assert.deepEqual(goods.range('price'), fewer.range('price'))).toThrow()
    assert.deepStrictEqual(goods.by('price', 7), fewer.by('price', 7))
  })

  it('copies the rows', () => expect(tableFrom(Reflect.get(structuredClone(goods), 'rows') as never).toJSON()).toEqual(goods.toJSON()))

  it('finds none in the migration of a former format', () => {
    const migrations = { 2: (state: Record<string, unknown>) => ({ keys: Object.keys(state['goods'] as Table<unknown>) }) }
    const work = runMigrations({ migrations }, { version: 1, logFormat: 3, state: { goods } }, { version: 2, initial: {} }, Infinity)
    expect(atOnce(work).state).toEqual({ keys: [] })
  })
})

it('a long row stays the same object, and is not a key of a map, which V8 would hash by its length', () => {
  const docs = tableFrom({ a: { text: 'a'.repeat(17_000) }, b: { text: 'b'.repeat(17_000) } })
  const set = jest.spyOn(Map.prototype, 'set')
  const rows = [...docs.values()]
  const longKeys = set.mock.calls.filter(([key]) => typeof key === 'string' && key.length > 16_383).length
  expect([longKeys, docs.get('a') === rows[0], docs.get('b') === rows[1]]).toEqual([0, true, true])
})
