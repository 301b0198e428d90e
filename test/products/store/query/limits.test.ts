import { expect, it, jest } from '@jest/globals'
import { z } from 'zod'
import { ComputationCache } from '../../../../src/products/store/query/computationCache.js'
import { TrackedRun } from '../../../../src/products/store/query/tracking.js'
import { tableFrom } from '../../../../streams/store.js'
import { internalsOfStore } from '../../../../streams/products/store/internals.js'
import { guardHeap } from '../../../../streams/products/store/serve/views/heapGuard.js'
import { recorded, site } from './site.js'
import { query, work } from './work.js'

const stateWith = (rows: Record<string, number>) => ({ table: tableFrom(rows), record: rows })

it.each<[string, (state: ReturnType<typeof stateWith>, key: string) => unknown]>([
  ['`get`', ({ table }, key) => table.get(key)],
  ['`range`', ({ table }, key) => table.range({ from: key, to: `${key} ` }).size],
  ['keys of a record', ({ record }, key) => record[key]],
])('a run with very many %s tracks a bounded number, and still follows the last one', (_, read) => {
  const cache = new ComputationCache<string>(stateWith({}))
  const keys = Array.from({ length: 30_000 }, (_, i) => `k${i}`)
  const find = (run: TrackedRun) => {
    const state = run.tracked() as ReturnType<typeof stateWith>
    return { found: keys.filter((key) => read(state, key)), reads: run.reads.length }
  }
  const ask = (key: string) => cache.track(key, (compute) => compute(key, find))
  expect(ask('a').reads + ask('b').reads).toBeLessThan(40_000)
  expect([...cache.update(stateWith({ k29999: 1 }), false)]).toEqual(['a', 'b'])
  expect(ask('b').found).toEqual(['k29999'])
})

it('a value that is too large is not copied, and no query runs once the others fill the page', async () => {
  const runs: number[] = []
  const text = query(z.number(), { allow: () => true, select: (_, length) => (runs.push(length), ['x'.repeat(length)]) })
  const { open, run } = await site({ maxQueryBytes: 1_000, queries: { text } })
  const unwrap = jest.spyOn(TrackedRun.prototype, 'unwrap')
  const page = open('ann')
  const results = [5_000, 997, 600, 601].map((length) => recorded(page.query$('text', length)))
  await run()
  expect(results.map(({ now }) => now()._tag)).toEqual(['Refused', 'Live', 'Refused', 'Refused'])
  expect([runs, unwrap.mock.calls.filter(([, of]) => of === 'query').length]).toEqual([[5_000, 997, 600], 2])
  unwrap.mockRestore()
})

it.each([
  [{ maxQueryRows: 2 }, 'board: its result has more than 2 rows (maxQueryRows)'],
  [{ maxQueryRows: 4 }, '4 rows (maxQueryRows) in all'],
  [{ maxQueryBytes: 170 }, 'board: its result has more than 170 bytes (maxQueryBytes)'],
  [{ maxQueryBytes: 300 }, '300 bytes (maxQueryBytes) in all'],
])('a refusal names the limit %j', async (limit, message) => {
  const { open, run } = await site(limit)
  const page = open('ann')
  const [, second] = [2, 3].map((rows) => recorded(page.query$('board', { team: 'acme', limit: rows })))
  await run()
  expect(second!.now()).toMatchObject({ reason: 'TooLarge', message: expect.stringContaining(message) })
})

it('a function may read any number of rows until the heap is full', () => {
  const rows = tableFrom(Array.from({ length: 100 }, (_, i) => [`k${i}`, 'x'.repeat(10_000)] as const))
  const count = (): number => [...rows].length
  const isFull = (): boolean => true
  expect(() => guardHeap(count, isFull)).toThrow('--max-old-space-size')
  expect([count(), guardHeap(count)]).toEqual([100, 100])
})

it('a slow query that is too large does not run at each write, and recovers without one', async () => {
  let runs = 0
  const slow = query({
    allow: () => true,
    select: ({ work }) => {
      runs++
      return 'ü'.repeat(200 * work.issues.size)
    },
  })
  const served = await site({ maxQueryBytes: 1_000, queries: { slow } }, () => 50 * runs)
  const result = recorded(served.open('ann').query$('slow'))
  await served.run()
  for (const id of ['a', 'b', 'c']) await served.dispatch(work.deleted(id))
  expect([result.now()._tag, runs]).toEqual(['Refused', 1])
  await served.run(3_500)
  expect([result.now()._tag, runs]).toEqual(['Live', 2])
})

it('pages, their queries and each refusal are counted', async () => {
  const { open, run, store, dispatch } = await site({ authenticate: (token) => (token === 'eve' ? token : null) })
  const page = open('eve')
  open('mallory', { reconnectMs: { min: 9_000, max: 9_000 } })
  for (const name of ['issue', 'count'] as const) page.query$(name, 'acme').subscribe()
  await run()
  await dispatch(work.deleted('a'))
  const { pageCounts } = internalsOfStore(store)
  expect(pageCounts).toEqual({ pages: 1, queries: 2, refusedPages: { tokenRefused: 1 }, refusedQueries: { Denied: 1 } })
  await page.goOffline()
  expect(pageCounts).toMatchObject({ pages: 0, queries: 0 })
})
