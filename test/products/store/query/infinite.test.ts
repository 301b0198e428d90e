import { expect, it } from '@jest/globals'
import { z } from 'zod'
import { infiniteQuery } from '../../../../streams/store.js'
import { seeded } from '../../../../streams/testing/random.js'
import { recorded, site } from './site.js'
import { issue, queries as common, query, work } from './work.js'

const Limit = z.object({ limit: z.number().max(3) })
const queries = {
  ...common,
  titles: query(Limit, {
    allow: () => true,
    select: ({ work }, { limit }) => [...work.issues.range({ limit }).values()].map(({ title }) => ({ title })),
  }),
  fixed: query(Limit, { allow: () => true, select: ({ work }) => work.issues.range({ limit: 1 }) }),
}

const scrolling = async (pageSize: number, limits = {}) => {
  const served = await site({ queries, ...limits })
  const page = served.open('ann')
  const list = recorded(infiniteQuery(page, 'board', { team: 'acme' }, { pageSize, rows: ({ open }) => open }))
  await served.run()
  const more = (one: { now(): { loadMore(): void } } = list): Promise<void> => (one.now().loadMore(), served.run())
  const keys = ({ rows } = list.now()): string => rows.map(([key]) => key).join('')
  return { ...served, page, list, more, keys }
}

it('a list grows to its end with a limit that doubles, and its rows stay the same objects', async () => {
  const { page, list, more, keys, run } = await scrolling(1)
  const first = list.now().rows[0]![1]
  for (let i = 0; i < 6; i++) await more()
  const seen = list.all.map((one) => keys(one) + (one.isLoadingMore ? '…' : ''))
  expect(seen).toEqual(['', 'a', 'a…', 'ab', 'ab…', 'abc', 'abcd', 'abcd…', 'abcde'])
  expect([list.now().hasMore, list.now().rows[0]![1] === first]).toEqual([false, true])
  expect([...new Set(page.wire.said.match(/(?<=limit\\":)\d+/g))]).toEqual(['1', '2', '4', '8'])
  list.end()
  await run(1_100)
  expect(page.getState().work.issues.size).toBe(0)
})

it('a list has no gap, no double and no collapse while rows come, move and go', async () => {
  const { store, list, keys, dispatch } = await scrolling(3)
  const random = seeded(1)
  const id = (): string => `r${Math.floor(random() * 100)}`
  await dispatch(work.filed(Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`r${i}`, issue(i)]))))
  for (let pages = 2; pages < 20; pages++) {
    list.now().loadMore()
    await dispatch(work.filed({ [id()]: issue(-pages), [id()]: issue(100 * random()) }), work.deleted(id()))
    expect(keys()).toBe(
      [
        ...store
          .getState()
          .work.issues.by('board', ['acme'], { limit: 3 * pages })
          .keys(),
      ].join(''),
    )
  }
  const lengths = list.all.map(({ rows }) => rows.length)
  expect(lengths).toEqual(lengths.toSorted((a, b) => a - b))
})

it('a list fills all the rows of its page, never collapses, and stays live at that limit', async () => {
  const { list, more, keys, dispatch } = await scrolling(2, { maxQueryRows: 22 })
  await dispatch(work.filed(Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`r${i}`, issue(i)]))))
  for (let i = 0; i < 13; i++) await more()
  await dispatch(work.filed({ top: issue(-1) }))
  expect(list.now()).toMatchObject({ _tag: 'Live', refusal: { message: expect.stringContaining('maxQueryRows') } })
  const lengths = list.all.map(({ rows }) => rows.length)
  expect([lengths.at(-1), keys().slice(0, 3), lengths]).toEqual([22, 'top', lengths.toSorted((a, b) => a - b)])
})

it('a list keeps its rows if only the other queries leave it no room', async () => {
  const { page, list, more } = await scrolling(2, { maxQueryRows: 4 })
  const other = recorded(page.query$('fixed', { limit: 1 }))
  await more()
  expect(list.all.slice(1).every(({ rows }) => rows.length === 2)).toBe(true)
  expect([list.now()._tag, list.now().refusal?.reason, other.all.length]).toEqual(['Live', 'TooLarge', 2])
})

it('a list keeps its place among too many queries', async () => {
  const { page, list, more, keys } = await scrolling(2, { maxQueries: 1 })
  page.query$('count', 'acme').subscribe()
  await more()
  expect([list.now()._tag, keys(), list.now().refusal?.reason]).toEqual(['Live', 'ab', 'TooMany'])
})

it('a list grows into its own room, also if it loads no rows ahead', async () => {
  const { more, keys } = await scrolling(2, { maxQueryRows: 5 })
  await more()
  expect(keys()).toBe('abcd')
})

it('a list shows its edits offline, and grows when the page is back', async () => {
  const { page, list, more, keys, run } = await scrolling(2)
  await page.goOffline()
  await more()
  await run(1_100)
  page.dispatch(work.filed({ x: issue(1) }))
  expect([list.now()._tag, keys(), list.now().isLoadingMore]).toEqual(['Stored', 'xa', true])
  await page.goOnline()
  expect([list.now()._tag, keys(), list.now().isLoadingMore]).toEqual(['Live', 'xabc', false])
})

it('a list loses its rows with the right, also while it grows', async () => {
  const { page, list, more, dispatch } = await scrolling(2)
  await page.goOffline()
  await more()
  await dispatch(work.left(['acme', 'ann']))
  await page.goOnline()
  expect(list.now()).toMatchObject({ reason: 'Denied', rows: [], isLoadingMore: false, refusal: null })
})

it.each([
  ['titles', 3, 'args.limit'],
  ['fixed', 1, 'gives no more rows'],
] as const)('the list %s stops at %d rows, keeps them, and says why', async (name, length, why) => {
  const { page, more } = await scrolling(1)
  const list = recorded(infiniteQuery(page, name, {}, { pageSize: 1 }))
  for (let i = 0; i < 4; i++) await more(list)
  expect(list.now()).toMatchObject({ _tag: 'Live', hasMore: false, refusal: { message: expect.stringContaining(why) } })
  expect(list.now().rows).toHaveLength(length)
})

it('rows stay the same objects when another one comes before them, also through a reconnection', async () => {
  const { page, list, run, dispatch } = await scrolling(3)
  const titles = recorded(page.query$('titles', { limit: 3 }))
  await run()
  const [row, title] = [list.now().rows[0]![1], titles.now().value![0]]
  await dispatch(work.filed({ A: issue(1) }))
  await page.goOffline()
  await dispatch(work.filed({ B: issue(2) }))
  await page.goOnline()
  expect(list.now().rows[2]![1]).toBe(row)
  expect(titles.now().value![2]).toBe(title)
})

it('a mistake in the options is named', async () => {
  const { page } = await scrolling(2)
  expect(() => infiniteQuery(page, 'fixed', {}, { pageSize: 0 })).toThrow('pageSize')
  const misspelt$ = infiniteQuery(page, 'board', { team: 'acme' }, { pageSize: 2, rows: () => undefined })
  await expect(misspelt$.forEach(() => undefined)).rejects.toThrow('rows: must find')
  await expect(infiniteQuery(page, 'board', { team: 'acme' }, { pageSize: 2 }).forEach(() => undefined)).rejects.toThrow('rows: must find')
})
