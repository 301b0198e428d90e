import { expect, it, jest } from '@jest/globals'
import * as fc from 'fast-check'
import { atOnce } from '../../../../src/timeSlices.js'
import { hashPart } from '../../../../src/products/store/page/hash.js'
import { createSourceSelector, emptyJoin, joinResults } from '../../../../src/products/store/page/optimisticRows.js'
import type { PackedResult } from '../../../../src/products/store/query/results.js'
import { ComputationCache } from '../../../../src/products/store/query/computationCache.js'
import { DependencyIndex } from '../../../../src/products/store/query/dependencyIndex.js'
import { TrackedRun } from '../../../../src/products/store/query/tracking.js'
import { selectForPage } from '../../../../src/products/store/query/pageResult.js'
import { type AnyTable, internals } from '../../../../src/values/tableInternals.js'
import { tablesIn } from '../../../../src/values/state.js'
import { fromJson, stateToJson } from '../../../../src/values/json.js'
import { type PageOptions, query, type Selection, table } from '../../../../streams/store.js'

interface Row {
  room: string
  at: number | null
  tags: string[]
  edits: number
}

const empty = table<Row>().index('time', ['room', 'at']).index('at').index('tags').index('tagged', ['room', 'tags'])
type Rows = typeof empty

const key = fc.constantFrom('a', 'b', 'bb', 'c', 'd', 'e', 'f', 'g')
const room = fc.constantFrom('x', 'xx', 'y')
const row = fc
  .record({ room, at: fc.option(fc.nat(4)), tags: fc.array(room, { maxLength: 1 }), edits: fc.nat(1) })
  .map((made) => ({ ...made }))
const edits = fc.array(fc.tuple(key, fc.option(row, { nil: undefined })), { minLength: 1, maxLength: 2 })
const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined, freq: 3 })

type Search = (rows: Rows, options: PageOptions) => Selection<Row>

const search = fc.oneof<fc.Arbitrary<Search>[]>(
  room.map((one) => (rows, options) => rows.by('time', [one], options)),
  room.map((one) => (rows, options) => rows.by('tagged', [one], options)),
  room.map((one) => (rows, options) => rows.by('tags', one, options)),
  fc.tuple(maybe(fc.constantFrom('a', 'b', 'bb')), maybe(fc.constantFrom('bb', 'e', 'g'))).map(
    ([from, to]) =>
      (rows, options) =>
        rows.range({ ...options, from, to }),
  ),
  fc.tuple(maybe(fc.nat(2)), maybe(fc.integer({ min: 2, max: 4 }))).map(
    ([from, to]) =>
      (rows, options) =>
        rows.range('at', { ...options, from, to }),
  ),
  fc.tuple(fc.constantFrom('x', 'xx'), fc.nat(4), fc.constantFrom('y', 'z')).map(
    ([one, at, to]) =>
      (rows, options) =>
        rows.range('time', { ...options, from: [one, at], to: [to] }),
  ),
)

const edited = (rows: Rows, changes: ReadonlyArray<readonly [string, Row | undefined]>): Rows =>
  changes.reduce((next, [id, one]) => next[internals].withRow(id, one), rows as unknown as AnyTable) as unknown as Rows

/** A table, and a search in it that may begin after a cursor. */
const asked = fc
  .record({
    first: fc.array(fc.tuple(key, row), { minLength: 8 }),
    search,
    limit: maybe(fc.integer({ min: 1, max: 3 })),
    reverse: fc.boolean(),
    skips: fc.boolean(),
  })
  .map(({ first, search, limit, reverse, skips }) => {
    const rows = edited(empty, first)
    const after = skips ? search(rows, { limit: 1, reverse }).next : null
    return { rows, select: (from: Rows) => search(from, { limit, reverse, after }) }
  })

const contentsOf = (selection: Selection<unknown>) => ({ rows: [...selection], next: selection.next })

it('a selection runs again whenever it changes, and for few of the other changes', async () => {
  const counts = { same: 0, inVain: 0 }
  await fc.assert(
    fc.property(asked, fc.array(edits, { minLength: 10 }), ({ rows: first, select }, steps) => {
      let rows = first
      const computations = new ComputationCache<string>({ rows })
      const present = () =>
        computations.track('page', (compute) => compute('key', (run) => contentsOf(select(run.tracked()['rows'] as Rows))))
      for (const step of steps) {
        const before = present()
        rows = edited(rows, step)
        computations.update({ rows }, false)
        expect(present()).toEqual(contentsOf(select(rows)))
        if (JSON.stringify(before) === JSON.stringify(present())) counts[before === present() ? 'same' : 'inVain']++
      }
    }),
    { numRuns: 300 },
  )
  expect(counts.inVain).toBeLessThan(counts.same / 5)
})

it('a write is compared with few of a thousand ranges', () => {
  const rows = edited(empty, [['a', { room: 'x', at: 0, tags: [], edits: 0 }]])
  const computations = new ComputationCache<number>({ rows })
  const windowIn = (run: TrackedRun, at: number) => (run.tracked()['rows'] as Rows).range('at', { from: at, to: at + 1 })
  for (let at = 0; at < 1_000; at++) computations.track(at, (compute) => compute(String(at), (run) => windowIn(run, at)))
  type Node = { readonly children: ReadonlyMap<unknown, unknown> }
  const compared = jest.spyOn(DependencyIndex.prototype as unknown as { collectRangesWith(): void }, 'collectRangesWith')
  const next = edited(rows, [['b', { room: 'x', at: 500, tags: [], edits: 0 }]])
  expect([...computations.update({ rows: next }, false)]).toEqual([500])
  expect((compared.mock.contexts as Node[]).reduce((sum, { children }) => sum + children.size, 0)).toBeLessThan(50)
  compared.mockRestore()
})

it('a page draws the beginning of what its server will send, and all of it unless it lacks rows', async () => {
  const initial = { rows: empty }
  const cursors = { seal: () => '', open: () => null }
  await fc.assert(
    fc.property(asked, edits, edits, ({ rows, select }, withdrawn, pending) => {
      const one = query({ select: (state: typeof initial) => select(state.rows) })
      const selecting = { name: 'one', query: one, args: undefined, cursors, maxSize: { rows: 9, bytes: 9_000 } }
      const { result: made } = atOnce(selectForPage(new TrackedRun({ rows }), { user: null, version: 1, now: 0 }, selecting))
      const result = fromJson(stateToJson(made)) as PackedResult
      expect(atOnce(hashPart(result))).toBe(atOnce(hashPart(made)))
      const { state: committed } = joinResults(emptyJoin({ initial, tables: tablesIn(initial) }), {}, [result], initial)
      const stages = { received: {}, committed, optimistic: { rows: edited(committed['rows'] as Rows, pending) } }
      const selectRows = createSourceSelector(result, result.sources[0]!)
      selectRows({ ...stages, optimistic: { rows: edited(committed['rows'] as Rows, withdrawn) } })
      const shown = contentsOf(selectRows(stages) as Selection<unknown>)
      const coming = contentsOf(select(edited(rows, pending)))
      const isWhole = select(rows).next === null
      expect(shown.rows).toEqual(coming.rows.slice(0, isWhole ? Infinity : shown.rows.length))
      expect(shown.rows.length).toBeGreaterThanOrEqual(select(rows).size - pending.length)
      expect(isWhole ? shown.next : coming.next).toBe(coming.next)
    }),
    { numRuns: 500 },
  )
})
