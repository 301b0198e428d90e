import { createRequire } from 'node:module'
import { beforeEach, expect, it, jest } from '@jest/globals'
import { act, createElement, type ReactNode, StrictMode } from 'react'
import { useInfiniteQuery, useQuery, useSelect } from '../../../../streams/react.js'
import { site } from './site.js'
import { work } from './work.js'

interface Root {
  toJSON(): unknown
  update(tree: ReactNode): void
  unmount(): void
}

// The types of these two need those of a browser.
const load = createRequire(import.meta.url)
const { create } = load('react-test-renderer') as { create: (tree: ReactNode) => Root }
const { renderToString } = load('react-dom/server') as { renderToString: (tree: ReactNode) => string }

let complaints: unknown[]
beforeEach(() => {
  Object.assign(globalThis, { IS_REACT_ACT_ENVIRONMENT: true })
  complaints = []
  jest.spyOn(console, 'error').mockImplementation((text) => String(text).includes('is deprecated') || complaints.push(text))
})

const app = async () => {
  const served = await site()
  const page = served.open('ann')
  const renders = { board: 0, size: 0 }
  const Board = ({ limit }: { readonly limit: number }): string => {
    renders.board++
    const { _tag, value } = useQuery(page, 'board', { limit, team: 'acme' })
    return value === undefined ? _tag : [...value.open.values()].map(({ title }) => title).join()
  }
  const Size = (): string => {
    renders.size++
    const [size] = useSelect(page.optimistic, ({ work }) => [work.issues.size])
    return `${size} rows`
  }
  const tree = (limit: number): ReactNode => createElement(StrictMode, null, createElement(Board, { limit }), createElement(Size))
  return { ...served, page, renders, tree }
}

it('the hooks follow a query and a part of the state in StrictMode, and render only for what they show', async () => {
  const { page, run, dispatch, renders, tree } = await app()
  let root!: Root
  act(() => void (root = create(tree(2))))
  expect(root.toJSON()).toEqual(['Loading', '0 rows'])
  await act(() => run())
  act(() => root.update(tree(2)))
  expect([root.toJSON(), page.wire.said.match(/"Ask"/g)]).toEqual([['t10,t20', '2 rows'], ['"Ask"']])

  const before = { ...renders }
  await act(() => dispatch(work.edited(['e', { title: 'not shown' }])))
  expect(renders).toEqual(before)
  act(() => void page.dispatch(work.edited(['a', { title: 'mine' }])))
  expect([root.toJSON(), renders.size]).toEqual([['mine,t20', '2 rows'], before.size])

  act(() => root.update(tree(3)))
  expect(root.toJSON()).toEqual(['Loading', '2 rows'])
  await act(() => run())
  expect(root.toJSON()).toEqual(['mine,t20,t30', '3 rows'])
  act(() => root.unmount())
  await run(1_100)
  expect([page.getState().work.issues.size, complaints]).toEqual([0, []])
})

it('a server renders them as loading, whatever the page has', async () => {
  const { page, run, tree } = await app()
  page.query$('board', { team: 'acme', limit: 2 }).subscribe()
  await run()
  expect([renderToString(tree(2)), complaints]).toEqual(['Loading<!-- -->0 rows', []])
})

/** Renders a hook in StrictMode. */
const rendered = <Prop, T>(useValue: (prop: Prop) => T, first: NoInfer<Prop>) => {
  const all: T[] = []
  const Component = ({ prop }: { readonly prop: Prop }): null => (all.push(useValue(prop)), null)
  const tree = (prop: Prop): ReactNode => createElement(StrictMode, null, createElement(Component, { prop }))
  let root!: Root
  act(() => void (root = create(tree(first))))
  return { now: () => all.at(-1)!, update: (prop: Prop) => act(() => root.update(tree(prop))) }
}

it('`keepPrevious` shows the former value with its edits while new arguments load', async () => {
  const { page, run } = await app()
  const { now, update } = rendered((id: string) => useQuery(page, 'issue', id, { keepPrevious: true }), 'a')
  await act(() => run())
  await act(() => page.goOffline())
  update('b')
  await act(() => run(1_100))
  update('c')
  act(() => void page.dispatch(work.edited(['a', { title: 'mine' }])))
  expect(now()).toMatchObject({ _tag: 'Stored', value: { title: 'mine' } })
  await act(() => page.goOnline())
  expect([now(), complaints]).toMatchObject([{ _tag: 'Live', value: { title: 't30' } }, []])
})

it('`useInfiniteQuery` grows, and keeps its length until the list of other arguments has come', async () => {
  const { page, run } = await app()
  const useBoard = (team: string) =>
    useInfiniteQuery(page, 'board', { team }, { pageSize: 2, rows: ({ open }) => open, keepPrevious: true })
  const { now, update } = rendered(useBoard, 'acme')
  await act(() => run())
  await act(() => (now().loadMore(), run()))
  expect([now()._tag, now().rows.length]).toEqual(['Live', 4])
  update('beta')
  expect([now()._tag, now().rows.length]).toEqual(['Stored', 4])
  await act(() => run())
  expect([now()._tag, now().rows, complaints]).toEqual(['Refused', [], []])
})

it('arguments that never settle cause one warning, and those that get results cause none', async () => {
  const { page, run } = await app()
  const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
  const { update } = rendered((team: number) => useQuery(page, 'count', String(team)), 0)
  for (let team = 1; team < 50; team++) {
    update(team)
    await act(() => run(10))
  }
  expect(warn.mock.calls).toEqual([])
  for (let team = 100; team < 190; team++) update(team)
  expect(warn.mock.calls).toEqual([[expect.stringContaining('query count have changed')]])
})
