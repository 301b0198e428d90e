import { beforeEach, describe, expect, it } from '@jest/globals'
import { firstValueFrom, switchMap } from 'rxjs'
import { maxStoredResults } from '../../../../src/products/store/page/messages.js'
import { lastResult, noSubscriptions, shownResults, stepSubscriptions } from '../../../../src/products/store/page/subscriptions.js'
import { infiniteQuery, offlineStorage, type OfflineOptions } from '../../../../streams/store.js'
import { database } from '../../../../streams/products/store/page/offline/database.js'
import { lockAsBrowsersDo } from '../../../base/browser/locks.js'
import { emptyDatabases } from '../serve/databases.js'
import { recorded, site } from './site.js'
import { work } from './work.js'

lockAsBrowsersDo()
beforeEach(emptyDatabases)

/** Ann's browser. */
const browser = async () => {
  const served = await site()
  const { run, open, cluster } = served
  const troubles: string[] = []
  const tab = async (isOnline: boolean, own: Partial<OfflineOptions> = {}) => {
    const page = open('ann', { offline: offlineStorage({ name: 'work', user: 'ann', onTrouble: (one) => troubles.push(one), ...own }) })
    page.wire.isDown = !isOnline
    await run(300)
    const leave = async (): Promise<void> => {
      page.close()
      await run(300)
    }
    const title = (id: string): string => {
      const { _tag, value } = page.queryStore('issue', id).getState()
      return `${_tag} ${value?.title ?? ''}`.trim()
    }
    return Object.assign(page, { leave, title })
  }
  /** All that the database has, as text. */
  const stored = async (): Promise<string> => {
    const all$ = database('rxraft page ["work","ann"]', cluster.scheduler).pipe(
      switchMap((records) => records.within({ from: '', to: '~' })),
    )
    return (await firstValueFrom(all$)).map((record) => Buffer.from(record as Uint8Array).toString()).join()
  }
  /** A tab that has looked at these issues, and is closed. */
  const visit = async (...ids: ReadonlyArray<string>): Promise<void> => {
    const page = await tab(true)
    for (const id of ids) page.query$('issue', id).subscribe()
    await run()
    await page.leave()
  }
  return { ...served, tab, stored, visit, troubles }
}

type Tab = Awaited<ReturnType<Awaited<ReturnType<typeof browser>>['tab']>>

describe('a stored result', () => {
  it('shows offline with the pending commands, and becomes live without being sent again', async () => {
    const { tab, visit, run, troubles } = await browser()
    await visit('a', 'b')
    const second = await tab(false)
    second.query$('issue', 'a').subscribe()
    second.dispatch(work.edited(['a', { title: 'mine' }]))
    await second.leave()
    const third = await tab(false)
    for (const id of ['a', 'b']) third.query$('issue', id).subscribe()
    expect(['a', 'b', 'c'].map(third.title)).toEqual(['Stored mine', 'Stored t20', 'Loading'])
    await third.goOnline()
    await run(300)
    expect([['a', 'b'].map(third.title), third.wire.heard.includes('t20'), troubles]).toEqual([['Live mine', 'Live t20'], false, []])
  })

  it.each(['while the page is closed', 'while the page shows it', 'while the page shows another one'])(
    'is deleted when its right ends %s',
    async (when) => {
      const { tab, visit, stored, dispatch, run } = await browser()
      await visit('a')
      expect(await stored()).toContain('t10')
      if (when.endsWith('closed')) await dispatch(work.left(['acme', 'ann']))
      const page = await tab(true)
      if (when.endsWith('shows it')) page.query$('issue', 'a').subscribe()
      await dispatch(work.left(['acme', 'ann']))
      await run(200)
      expect([await stored(), page.title('a')]).toEqual([expect.not.stringContaining('t10'), expect.not.stringContaining('t10')])
    },
  )

  it('of a closed tab is kept beside those of an open one, whose server checks it', async () => {
    const { tab, visit, stored, dispatch, run } = await browser()
    const open = await tab(true)
    await visit('a')
    open.query$('issue', 'b').subscribe()
    await run(1_300)
    expect(await stored()).toMatch(/t10.*t20/)
    await dispatch(work.left(['acme', 'ann']))
    await run(200)
    expect(await stored()).not.toMatch(/t10|t20/)
  })

  it('of another tab does not show while the server checks it', async () => {
    const { tab, visit, stored, dispatch, run } = await browser()
    const open = await tab(true)
    await run(1_300)
    await visit('a')
    await dispatch(work.left(['acme', 'ann']))
    expect(await stored()).toContain('t10')
    open.query$('issue', 'b').subscribe() // Its answer causes a save, which reads the results of other tabs.
    const seen = new Set<string>()
    for (let ms = 0; ms < 1_300; ms++) await run(1).then(() => seen.add(open.title('a')))
    expect([[...seen], await stored()]).toEqual([['Loading'], expect.not.stringContaining('t10')])
  })

  it('that is read between the welcome and the snapshot does not show, nor do its rows', () => {
    const [shown] = stepSubscriptions(noSubscriptions(1), { _tag: 'Shown', key: 'a' })
    const [asking] = stepSubscriptions(shown, { _tag: 'Welcomed', limits: { maxQueries: 1, maxKeyLength: 10 } })
    const [state] = stepSubscriptions(asking, { _tag: 'Restored', results: new Map([['a', { value: 1, sources: [] }]]) })
    expect([state.results.size, lastResult(state, 'a'), shownResults(state)]).toEqual([1, undefined, []])
  })

  it('of another tab shows once the page is offline', async () => {
    const { tab, visit, run } = await browser()
    const open = await tab(true)
    await visit('a')
    open.query$('issue', 'b').subscribe()
    await run(1_300)
    expect(open.title('a')).toBe('Loading')
    await open.goOffline()
    expect(open.title('a')).toBe('Stored t10')
  })

  it('of another shape is not shown, and is deleted', async () => {
    const { tab, visit, stored } = await browser()
    await visit('a')
    const page = await tab(false, { version: 2 })
    expect(page.title('a')).toBe('Loading')
    await page.leave()
    expect(await stored()).not.toContain('t10')
  })

  it('makes room for newer ones', async () => {
    const { tab, run, stored } = await browser()
    const page = await tab(true)
    const shown = Array.from({ length: maxStoredResults + 2 }, (_, i) => recorded(page.query$('count', `team ${i}.`)))
    await run()
    for (const { end } of shown) end()
    await run(1_100)
    await page.leave()
    const text = await stored()
    expect([0, 1, 2, maxStoredResults + 1].map((i) => text.includes(`team ${i}.`))).toEqual([false, false, true, true])
  })

  /** A tab looks at as many results as a page keeps beside those that it follows. */
  const browse = async (page: Tab, run: (ms?: number) => Promise<void>, name: string): Promise<void> => {
    const shown = Array.from({ length: maxStoredResults }, (_, i) => recorded(page.query$('count', `${name} ${i}.`)))
    await run()
    for (const { end } of shown) end()
    await run(2_200)
  }

  it('that one tab follows stays, however many others a second tab looks at', async () => {
    const { tab, run, troubles } = await browser()
    const first = await tab(true)
    first.query$('issue', 'a').subscribe()
    await run(1_300)
    await browse(await tab(true), run, 'team')
    await run(1_100)
    const offline = await tab(false)
    expect([offline.title('a'), troubles]).toEqual(['Stored t10', []])
  })

  it('that is refused leaves no key, although the page still asks for it', async () => {
    const { tab, run, dispatch, stored } = await browser()
    const page = await tab(true)
    page.query$('issue', 'a').subscribe()
    await run(1_300)
    expect(await stored()).toContain('issue')
    await dispatch(work.left(['acme', 'ann']))
    await run(200)
    expect(await stored()).not.toContain('issue')
  })

  it.each(['shows', 'only keeps'])('that is refused to a tab that %s it is not stored again by one that is behind', async (how) => {
    const { tab, run, dispatch, stored } = await browser()
    const behind = await tab(true)
    behind.query$('issue', 'a').subscribe()
    await run(1_300)
    const current = await tab(true)
    if (how === 'shows') current.query$('issue', 'a').subscribe()
    await run(1_300)
    behind.wire.isDeaf = true
    await dispatch(work.left(['acme', 'ann']))
    for (let i = 0; i < 22; i++) {
      await run()
      expect([behind.title('a'), await stored()]).toEqual(['Live t10', expect.not.stringContaining('t10')])
    }
  })

  it('that a busy tab deletes at each save is stored again only after a pause', async () => {
    const { tab, run, dispatch, stored } = await browser()
    const first = await tab(true)
    first.query$('issue', 'a').subscribe()
    await run(1_300)
    const busy = await tab(true, { version: 2 })
    busy.query$('issue', 'b').subscribe()
    for (const title of ['x', 'y', 'z']) {
      await dispatch(work.edited(['b', { title }]))
      await run(2_200)
    }
    expect(await stored()).not.toContain('t10')
    await run(30_000)
    expect(await stored()).toContain('t10')
  })

  it('that a closed tab has followed to its end is not the one that the next tab drops', async () => {
    const { tab, run } = await browser()
    const first = await tab(true)
    first.query$('count', 'acme').subscribe()
    await run(1_300)
    await browse(first, run, 'team')
    await first.leave()
    const offline = await tab(false)
    const tags = ['acme', 'team 0.', 'team 1.'].map((team) => offline.queryStore('count', team).getState()._tag)
    expect(tags).toEqual(['Stored', 'Loading', 'Stored'])
  })
})

it('a row that was moved offline shows in its new list after a reload, until the server has it', async () => {
  const { tab, run } = await browser()
  const first = await tab(true)
  first.query$('issue', 'e').subscribe()
  first.query$('board', { team: 'acme' }).subscribe()
  await run()
  await first.goOffline()
  first.dispatch(work.edited(['e', { status: 'done' }]))
  await first.leave()
  const second = await tab(false)
  const board = recorded(second.query$('board', { team: 'acme' }))
  await second.goOnline()
  await run(300)
  expect([...new Set(board.all.map(({ _tag, value }) => `${_tag} ${[...value!.done.keys()].join()}`))]).toEqual(['Stored e', 'Live e'])
})

describe('a list that was scrolled', () => {
  const scrolled = async () => {
    const served = await browser()
    const page = await served.tab(true)
    const openList = (at: ReturnType<typeof served.open> = page) => {
      const list = recorded(infiniteQuery(at, 'board', { team: 'acme' }, { pageSize: 2, rows: ({ open }) => open }))
      const keys = (): string =>
        list
          .now()
          .rows.map(([key]) => key)
          .join('')
      return { ...list, keys, more: (): Promise<void> => (list.now().loadMore(), served.run(1_200)) }
    }
    const list = openList()
    await served.run()
    await list.more()
    return { ...served, page, list, openList }
  }

  it('shows its newest rows if it is opened before the storage is read', async () => {
    const { page, openList, dispatch, run, open } = await scrolled()
    await dispatch(work.deleted('a'))
    await page.leave()
    const next = open('ann', { offline: offlineStorage({ name: 'work', user: 'ann' }) })
    next.wire.isDown = true
    const list = openList(next)
    await run(300)
    expect([list.now()._tag, list.keys()]).toEqual(['Stored', 'bc'])
  })

  it('opens offline with the edits since, again and again, and also in a new tab', async () => {
    const { page, list, openList, dispatch, run, tab } = await scrolled()
    await dispatch(work.deleted('a'))
    await page.goOffline()
    list.end()
    for (let visits = 0; visits < 2; visits++) {
      await run(1_200)
      const again = openList()
      expect(again.keys()).toBe('bc')
      again.end()
    }
    await page.leave()
    const restored = openList(await tab(false))
    expect(restored.keys()).toBe('bc')
    await restored.more()
    expect(restored.keys()).toBe('bcde')
  })

  it.each([
    ['a', 'bc'],
    ['e', 'abcd'],
  ])('grows offline into its former result only if that takes nothing back: without %s it has %s', async (id, keys) => {
    const { page, list, openList, dispatch, run } = await scrolled()
    list.end()
    const short = openList()
    await run(1_200)
    await dispatch(work.deleted(id))
    await page.goOffline()
    await short.more()
    expect(short.keys()).toBe(keys)
  })
})
