import { expect, it, jest } from '@jest/globals'
import { z } from 'zod'
import { type AnyTable, internals, type TableInternals } from '../../../../src/values/tableInternals.js'
import { recorded, site } from './site.js'
import { issue, queries as common, query, work } from './work.js'

const allow = () => true
const queries = {
  ...common,
  row: query(z.string(), { allow, select: ({ work }, id) => work.issues.get(id) }),
  title: query(z.string(), { allow, select: ({ work }, id) => work.issues.get(id)?.title ?? null }),
  detail: query(z.string(), { allow, select: ({ work }, id) => ({ twins: work.issues.by('title', id), issue: work.issues.get(id) }) }),
}

const opened = async () => {
  const served = await site({ queries })
  const page = served.open('ann')
  await served.run()
  return { ...served, page }
}

it.each(['row', 'title', 'detail', 'issue'] as const)('the query %s of a new row is loading until it has the row', async (name) => {
  const { page, run } = await opened()
  page.dispatch(work.filed({ x: issue(1) }))
  const result = recorded(page.query$(name, 'x'))
  await run()
  expect(result.all.map(({ _tag }) => _tag)).toEqual(['Loading', 'Live'])
  expect(JSON.stringify(result.now())).toContain('t1')
})

it('a query that has found nothing is not live while the page adds a row', async () => {
  const { page, run } = await opened()
  const result = recorded(page.query$('title', 'x'))
  await run()
  page.dispatch(work.filed({ x: issue(1) }))
  await run()
  expect(result.all.slice(1).map(({ _tag, value }) => `${_tag} ${value}`)).toEqual(['Live null', 'Stored null', 'Live t1'])
})

it('a result whose field has found nothing is not live while the page adds a row', async () => {
  const { page, run } = await opened()
  const result = recorded(page.query$('detail', 'x'))
  await run()
  page.dispatch(work.filed({ x: issue(1) }))
  await run()
  page.dispatch(work.filed({ y: issue(2) }))
  expect(result.all.slice(1).map(({ _tag, value }) => `${_tag} ${value?.issue?.title ?? '-'}`)).toEqual(['Live -', 'Stored -', 'Live t1'])
})

it('a moved row stays in a list that is opened later, and its former result goes with the command', async () => {
  const { page, run } = await opened()
  const former = [recorded(page.query$('row', 'e')), recorded(page.query$('row', 'd'))]
  await run()
  page.wire.holdsCommands = true
  page.dispatch(work.edited(['e', { status: 'done' }]))
  for (const { end } of former) end()
  const board = recorded(page.query$('board', { team: 'acme' }))
  await run(1_200)
  page.wire.holdsCommands = false
  await page.goOffline()
  await page.goOnline()
  expect(board.all.slice(1).map(({ _tag, value }) => `${_tag} ${[...value!.done.keys()].join()}`)).toEqual(['Stored e', 'Live e'])
  expect([...page.getState().work.issues.keys()]).toEqual(['a', 'b', 'c', 'e'])
})

it('each pending edit is put into each of two selections once', async () => {
  const { page, run } = await opened()
  const board = recorded(page.query$('board', { team: 'acme', limit: 500 }))
  await run()
  const tables = Object.getPrototypeOf((page.getState().work.issues as unknown as AnyTable)[internals]) as TableInternals
  const spies = [jest.spyOn(tables, 'withRow'), jest.spyOn(tables, 'withRows')]
  for (let i = 0; i < 100; i++) page.dispatch(work.filed({ [`x${i}`]: issue(i) }))
  expect([board.now().value!.open.size, ...spies.map(({ mock }) => mock.calls.length)]).toEqual([105, 200, 2])
  jest.restoreAllMocks()
})

it('a promise has the commands before it, also if the query is live already', async () => {
  const { page, run } = await opened()
  page.query$('count', 'acme').subscribe()
  await run()
  page.dispatch(work.deleted('a'))
  expect((await Promise.all([page.query('count', 'acme'), run()]))[0]).toBe(4)
})

it('a promise rejects if the token is refused', async () => {
  const { open, run } = await site({ authenticate: () => null })
  const [answer] = await Promise.allSettled([open('eve').query('count', 'acme'), run()])
  expect(answer).toMatchObject({ reason: { name: 'QueryError', message: 'The server refused the token.' } })
})
