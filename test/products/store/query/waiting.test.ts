import { beforeEach, describe, expect, it } from '@jest/globals'
import { offlineStorage } from '../../../../streams/store.js'
import { lockAsBrowsersDo } from '../../../base/browser/locks.js'
import { emptyDatabases } from '../serve/databases.js'
import { recorded, site } from './site.js'
import { work } from './work.js'

lockAsBrowsersDo()
beforeEach(emptyDatabases)

const storage = () => ({ offline: offlineStorage({ name: 'work', user: 'ann' }) })

describe('the rows of a list that was left', () => {
  it.each([
    { link: 'offline', isStoring: true },
    { link: 'offline', isStoring: false },
    { link: 'silent', isStoring: true },
    { link: 'silent', isStoring: false },
  ])('stay until the next query has its result: $link, with storage: $isStoring', async ({ link, isStoring }) => {
    const { open, run } = await site()
    const page = open('ann', isStoring ? storage() : {})
    const list = recorded(page.query$('board', { team: 'acme' }))
    await run(300)
    if (link === 'offline') await page.goOffline()
    else page.wire.isMute = true
    list.end()
    page.query$('issue', 'b').subscribe()
    const titles = recorded(page.select(({ work }) => work.issues.get('b')?.title))
    await run(3_000)
    expect(titles.all).toEqual(['t20'])
    await page.goOffline()
    page.wire.isMute = false
    await page.goOnline()
    expect([titles.all, [...page.getState().work.issues.keys()]]).toEqual([['t20'], ['b']])
  })

  it.each([{ isReloaded: false }, { isReloaded: true }])(
    'do not return from the cache, which may have deleted ones: after a reload: $isReloaded',
    async ({ isReloaded }) => {
      const { open, run, dispatch } = await site()
      const first = open('ann', storage())
      const former = recorded(first.query$('board', { team: 'acme' }))
      await run(300)
      former.end()
      await run(2_000)
      await dispatch(work.deleted('a'))
      first.query$('board', { team: 'acme', limit: 2 }).subscribe()
      await run(2_000)
      await first.goOffline()
      if (isReloaded) void first.close()
      await run(300)
      const page = isReloaded ? open('ann', storage()) : first
      page.wire.isDown = true
      page.query$('issue', 'e').subscribe()
      await run(2_000)
      expect([...page.getState().work.issues.keys()]).toEqual(['b', 'c'])
    },
  )

  it('are there after a reload without a server, while a query has no result', async () => {
    const { open, run } = await site()
    const first = open('ann', storage())
    first.query$('board', { team: 'acme' }).subscribe()
    await run(300)
    void first.close()
    await run(300)
    const page = open('ann', storage())
    page.wire.isDown = true
    page.query$('issue', 'b').subscribe()
    await run(3_000)
    expect(page.getState().work.issues.get('b')?.title).toBe('t20')
    await page.goOnline()
    expect([...page.getState().work.issues.keys()]).toEqual(['b'])
  })
})
