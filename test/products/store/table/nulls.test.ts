import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { z } from 'zod'
import { atOnce } from '../../../../src/timeSlices.js'
import { serializeWithIndexes } from '../../../../src/products/store/log/storedIndexes.js'
import { newestRules, RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { indexesOf, withCountedIndexes } from '../../../../src/products/store/table/counted.js'
import type { State } from '../../../../src/values/state.js'
import { internals, isTable } from '../../../../src/values/tableInternals.js'
import { buildOwnIndexes, hashOfResult, migrateState } from '../../../../src/products/store/versions/migration.js'
import { answer, shallow, slice, table, tableFrom } from '../../../../streams/store.js'

const keysOf = (rows: { keys(): Iterable<string> }): string => [...rows.keys()].join('')

const rows = {
  a: { team: 'x', until: 1 },
  b: { team: 'x', until: null },
  c: { team: 'x' },
  d: { team: 'w', until: null },
  e: { until: 1 },
}
const passes = tableFrom<{ team?: string; until?: number | null }>(rows).index('expiry', ['team', 'until'])

describe('a row without a later field of an index', () => {
  it('is found first by a search that names no value or bound for that field', () => {
    expect([passes.by('expiry', ['x']), passes.range('expiry'), passes.range('expiry', { from: ['x'] })].map(keysOf)).toEqual([
      'bca',
      'dbca',
      'bca',
    ])
  })

  it('is left out by a bound for that field, in every team', () => {
    expect(keysOf(passes.range('expiry', { from: ['x'], to: ['x', 9] }))).toBe('a')
    expect(keysOf(passes.range('expiry', { to: ['x', 9] }))).toBe('a')
    expect(keysOf(passes.range('expiry', { from: ['v', 0] }))).toBe('a')
  })

  it('is found by null, also in a bound', () => {
    expect(keysOf(passes.by('expiry', ['x', null]))).toBe('bc')
    expect(keysOf(passes.range('expiry', { from: ['x', null], to: ['x', 9] }))).toBe('bca')
  })

  it('is missed by the reducer of a former format, as it was then', () => {
    const found = () => answer([passes.by('expiry', ['x']), passes.range('expiry')].map(keysOf))
    const one = slice({ name: 'one', initial: 0, reducers: (reducer) => ({ asked: reducer(found) }) })
    const { reduce, initial } = new RootReducer({ one })
    expect(reduce(initial, one.asked(), 1, { ...newestRules, logFormat: 3 }).reply?.value).toEqual(['a', 'a'])
  })

  it.each(['bca', 'a'])('is found or missed by a migration as it was at its activation: %s', (found) => {
    const migrations = { 2: (state: State) => ({ found: keysOf((state['passes'] as typeof passes).by('expiry', ['x'])) }) }
    const code = { rootReducer: new RootReducer({}), version: 2, migrations }
    const hash = atOnce(hashOfResult({ state: { found }, returned: ['found'] }))
    const migrated = migrateState(code, { version: 1, logFormat: 6, state: { passes } }, { version: 2, initial: {}, hash })
    expect(atOnce(migrated)).toEqual({ found })
  })

  it('changes neither the hash nor the size of its table, and its stored index has an encoding that 0.8.0 skips', () => {
    const initial = { passes: passes.index('team') }
    const counted = atOnce(withCountedIndexes([{ path: ['passes'], fields: ['team', 'until'] }], { passes: tableFrom(rows) }))
    const state = atOnce(buildOwnIndexes({ initial }, counted))
    const contentsOf = (part: unknown) => (isTable(part) ? part[internals].contents : null)
    expect(contentsOf(state['passes'])).toMatchObject({
      hash: contentsOf(tableFrom(rows))!.hash,
      counted: { bytes: 'tx\ta\t\n'.length + 18 },
    })
    expect([...serializeWithIndexes(state, 'n1')].join('').match(/"encoding":\d/g)).toEqual(['"encoding":2', '"encoding":1'])
  })
})

it('an index has no options, and says what to write in place of the former one', () => {
  // @ts-expect-error -- it takes two arguments
  expect(() => passes.index('other', ['team', 'until'], { withNull: true })).toThrow('delete the third argument')
})

it('a nested later field is refused, and does not count as null', () => {
  const people = tableFrom<unknown>({ a: { team: 'x', address: { city: 'Rome' } } }).index('place', ['team', 'address.city'])
  expect(() => people.by('place', ['x', 'Rome'])).toThrow('no nested field')
})

describe('a row with a null and too many entries', () => {
  interface Row {
    team?: string
    tags: number[]
    rank?: number
  }
  const tags = Array.from({ length: 10_001 }, (_, i) => i)
  const fields = ['team', 'tags', 'rank'] as const

  it.each([{ team: 'x', tags }, { tags }])('makes no search throw', (wide) => {
    const held = tableFrom<Row>({ a: { team: 'x', tags: [1] }, b: wide }).index('tagged', fields)
    expect(keysOf(held.by('tagged', ['x', 1]))).toBe('a')
  })

  it('is refused in a new command, and not in one of a former format', () => {
    const notes = slice({
      name: 'notes',
      initial: table<Row>().index('tagged', fields),
      reducers: (reducer) => ({ put: reducer(z.custom<Row>(), (draft, row) => draft.set('a', row)) }),
    })
    const { reduce, initial, tables } = new RootReducer({ notes })
    const state = atOnce(withCountedIndexes(indexesOf(tables), initial))
    const problemOf = (row: Row, logFormat: number) => reduce(state, notes.put(row), 1, { ...newestRules, logFormat }).problem
    expect([problemOf({ team: 'x', tags }, 3), problemOf({ tags }, 6)]).toEqual([null, null])
    expect(problemOf({ team: 'x', tags }, 6)).toContain('does not fit in the index')
  })
})

describe('a row with arrays in two fields of one index', () => {
  const initial = table<{ labels: unknown; people: unknown }>().index('board', ['labels', 'people'])
  const row = { labels: ['bug'], people: ['ann'] }
  const issues = slice({
    name: 'issues',
    initial,
    reducers: (reducer) => ({
      put: reducer(z.custom<typeof row | { labels: string[]; people: string }>(), (draft, given) => draft.set('a', given)),
      replaced: reducer(z.null(), () => tableFrom({ a: row }) as never),
    }),
  })
  const root = new RootReducer({ issues })
  const problemOf = (command: { type: string }, logFormat = newestRules.logFormat) =>
    root.reduce(root.initial, command, 1, { ...newestRules, logFormat }).problem

  it.each([issues.put(row), issues.replaced(null)])('is refused in a new command $type, and not in one of a former format', (command) => {
    expect(problemOf(command)).toBe(
      'The index board takes an array in only one of labels, people, and a row has two: make an index for each.',
    )
    expect([problemOf(command, 3), problemOf(issues.put({ ...row, people: '[ann]' }))]).toEqual([null, null])
  })

  it('is accepted if the second array is empty, or if the row has had both before', () => {
    const stored = root.reduce(root.initial, issues.put(row), 1, { ...newestRules, logFormat: 3 }).state
    const again = root.reduce(stored, issues.put({ ...row, labels: ['idea'] }), 1)
    expect([problemOf(issues.put({ ...row, people: [] })), again.problem]).toEqual([null, null])
  })
})

it('a selection stays equal when a skipped row between its rows changes', () => {
  const many = Object.fromEntries(['a', 'b', 'c', 'd', 'e', 'f'].map((team) => [team, { team, until: 1 }]))
  const select = (skipped: object) =>
    tableFrom<{ team: string; until?: number }>({ ...many, ...skipped })
      .index('expiry', ['team', 'until'])
      .range('expiry', { to: ['z', 9] })
  expect(shallow(select({}), select({ z: { team: 'c' } }))).toBe(true)
  expect(shallow(select({}), select({ c: { team: 'c', until: 2 } }))).toBe(false)
})

it('the pages of any range have the rows that a filter finds', async () => {
  type Values = ReadonlyArray<number | null>
  const compare = (a: Values, b: Values): number => b.reduce((order: number, value, i) => order || (a[i] ?? -1) - (value ?? -1), 0)
  const value = (freq: number) => fc.option(fc.nat(3), { freq })
  const bound = fc.tuple(fc.nat(5), fc.array(value(6), { maxLength: 2 })).map(([first, rest]) => [first, ...rest])
  const maybe = <T>(one: fc.Arbitrary<T>) => fc.option(one, { nil: undefined, freq: 3 })
  const tuples = fc
    .constantFrom(2, 200)
    .chain((freq) => fc.array(fc.tuple(fc.nat(5), value(freq), value(freq)), { maxLength: 400, size: 'max' }))
  const search = fc.record({ from: maybe(bound), to: maybe(bound), limit: maybe(fc.integer({ min: 1, max: 40 })), reverse: fc.boolean() })
  await fc.assert(
    fc.property(tuples, fc.array(search, { minLength: 10 }), (all, searches) => {
      // Long keys give the tree three levels. The key `b` looks like a null in an entry.
      const keyed = all.map((values, i) => ({ key: i === 0 ? 'b' : `k${1_000 + i}`.padEnd(150), values }))
      const rows = tableFrom(keyed.map(({ key, values: [a, b, c] }) => [key, { a, b, c }] as const)).index('all', ['a', 'b', 'c'])
      const sorted = [...keyed].sort((a, b) => compare(a.values, b.values))
      for (const { from, to, limit, reverse } of searches) {
        if (from && to && (compare([...from, -2, -2], to) > 0 || compare([...to, -2, -2], from) < 0)) continue
        const isRequired = (i: number) => (from?.[i] !== undefined || to?.[i] !== undefined) && from?.[i] !== null && to?.[i] !== null
        const expected = sorted
          .filter(({ values }) => (!from || compare(values, from) >= 0) && (!to || compare(values, to) < 0))
          .filter(({ values }) => values.every((one, i) => one !== null || !isRequired(i)))
          .map(({ key }) => key)
        if (reverse) expected.reverse()
        let after: string | null = null
        do {
          const page = rows.range('all', { from: from as never, to: to as never, limit, reverse, after })
          const keys = expected.splice(0, limit ?? Infinity)
          expect([[...page.keys()], page.size, page.next === null]).toEqual([keys, keys.length, expected.length === 0])
          after = page.next as string | null
        } while (after !== null)
      }
    }),
    { numRuns: 60 },
  )
})
