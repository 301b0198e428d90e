import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { firstValueFrom, switchMap } from 'rxjs'
import { offlineStorage } from '../../../../streams/store.js'
import { commandKey, database, put, tabKey, write } from '../../../../streams/products/store/page/offline/database.js'
import { lockAsBrowsersDo } from '../../../base/browser/locks.js'
import { emptyDatabases } from '../serve/databases.js'
import { recorded, site } from './site.js'
import { work } from './work.js'

lockAsBrowsersDo()
beforeEach(emptyDatabases)
afterEach(() => void jest.restoreAllMocks())

/** Two tabs of Ann, which are connected. Each edit adds a key to the state, so the keys show the order of the edits. */
const twoTabs = async (clockErrorMs = (): number => 0) => {
  const { run, open, store, cluster } = await site({}, clockErrorMs)
  const tab = async () => {
    const offline = offlineStorage({ name: 'work', user: 'ann' })
    const page = open('ann', { offline })
    await run(300)
    const edit = async (name: string): Promise<void> => {
      page.dispatch(work.hidden({ [name]: '' })).subscribe()
      await run(300)
    }
    return Object.assign(page, { offline, edit })
  }
  const left = await tab()
  const right = await tab()
  const editInTurns = async (): Promise<void> => {
    for (const [i, page] of [left, right, right, left, left, right].entries()) await page.edit('abcdef'[i]!)
  }
  const goOffline = async (): Promise<void> => {
    await left.goOffline()
    await right.goOffline()
  }
  const applied = (): string => Object.keys(store.getState().work.secrets).join('')
  return { run, cluster, tab, left, right, editInTurns, goOffline, applied }
}

describe('the offline edits of two tabs', () => {
  it.each(['left', 'right'] as const)('keep their order if the %s tab connects seconds before the other', async (first) => {
    const { run, editInTurns, goOffline, applied, ...tabs } = await twoTabs()
    await tabs.left.edit('_') // One tab has a session, and so makes its first batch while it is offline.
    await goOffline()
    await editInTurns()
    await tabs[first].goOnline()
    await run(10_000)
    await tabs[first === 'left' ? 'right' : 'left'].goOnline()
    await run(2_000)
    expect(applied()).toBe('_abcdef')
  })

  it.each(['left', 'right'] as const)('keep their order if the %s tab is closed', async (closed) => {
    const { run, editInTurns, goOffline, applied, ...tabs } = await twoTabs()
    await tabs.right.edit('_')
    await goOffline()
    await editInTurns()
    void tabs[closed].close()
    await run(1_500)
    await tabs[closed === 'left' ? 'right' : 'left'].goOnline()
    await run(1_000)
    expect(applied()).toBe('_abcdef')
  })

  it('keep their order if a tab is closed while the other one waits for it', async () => {
    const { run, left, right, editInTurns, goOffline, applied } = await twoTabs()
    await goOffline()
    await editInTurns()
    await right.goOnline()
    await run(1_000)
    void left.close()
    await run(2_500)
    expect(applied()).toBe('abcdef')
  })

  // The same tab takes the closed one's edit in both cases. So in one of them, its own edit is the newest.
  it.each(['abc', 'acb'])('keep the order %s if a tab is closed while two others wait for it', async (order) => {
    const { run, tab, left, right, goOffline, applied } = await twoTabs()
    const third = await tab()
    await goOffline()
    await third.goOffline()
    for (const name of order) await [left, right, third]['abc'.indexOf(name)]!.edit(name)
    for (const page of [right, third]) await page.goOnline()
    await run(1_000)
    void left.close()
    await run(3_500)
    expect(applied()).toBe(order)
  })

  it.each([
    ['1', '2'],
    ['2', '1'],
  ])('begin with the sent batches, oldest first, if the closed tabs have the ids %s and %s', async (leftId, rightId) => {
    jest.spyOn(crypto, 'randomUUID').mockReturnValueOnce(`${leftId}-0-0-0-0`).mockReturnValueOnce(`${rightId}-0-0-0-0`)
    const { run, tab, left, right, applied } = await twoTabs()
    await left.edit('_')
    await right.edit('-')
    for (const { wire } of [left, right]) wire.isMute = true
    await left.edit('a')
    await left.edit('b')
    await right.edit('c')
    for (const page of [left, right]) void page.close()
    await run(300)
    await tab()
    await run(1_000)
    expect(applied()).toBe('_-acb')
  })

  it('keep their order after a tab has sent an edit with a clock that was a day ahead', async () => {
    let clockErrorMs = 0
    const { run, left, right, editInTurns, goOffline, applied } = await twoTabs(() => clockErrorMs)
    clockErrorMs = 86_400_000
    const edited = left.edit('_')
    clockErrorMs = 0
    await edited
    await goOffline()
    await editInTurns()
    for (const page of [left, right]) await page.goOnline()
    await run(2_000)
    expect(applied()).toBe('_abcdef')
  })

  it('keep their order if both tabs are closed, behind the edits that 0.9.0 has stored without a time', async () => {
    const { run, cluster, tab, left, right, editInTurns, goOffline, applied } = await twoTabs()
    await goOffline()
    await editInTurns()
    for (const page of [left, right]) void page.close()
    await run(300)
    const former = ['y', 'x'].map((name, i) =>
      put(commandKey('old', i), { text: JSON.stringify(work.hidden({ [name]: '' })), batch: null }),
    )
    const records$ = database('rxraft page ["work","ann"]', cluster.scheduler)
    await firstValueFrom(records$.pipe(switchMap((records) => write(records, [...former, put(tabKey('old'), 'old')]))))
    const restored = recorded((await tab()).restored$)
    await run(1_000)
    expect([applied(), restored.all.length]).toEqual(['yxabcdef', 8])
  })

  it('keep their order if the connections were dead before the tabs knew it', async () => {
    const { run, left, right, editInTurns, goOffline, applied } = await twoTabs()
    await left.edit('_')
    await right.edit('-')
    for (const { wire } of [left, right]) wire.isMute = true
    await editInTurns()
    await goOffline()
    for (const page of [right, left]) {
      page.wire.isMute = false
      await page.goOnline()
    }
    await run(2_000)
    expect(applied()).toBe('_-abcdef')
  })

  it('wait 15 seconds for a tab that stays offline, and only once', async () => {
    const { run, left, right, editInTurns, goOffline, applied } = await twoTabs()
    await goOffline()
    await editInTurns()
    await right.goOnline()
    await run(14_000)
    expect(applied()).toBe('')
    await run(3_000)
    expect(applied()).toBe('bcf')
    await left.goOnline()
    await run(1_000)
    expect(applied()).toBe('bcfade')
  })

  it('do not hold up a tab that is online', async () => {
    const { left, right, applied } = await twoTabs()
    await right.goOffline()
    await right.goOnline()
    await left.goOffline()
    await left.edit('a')
    await right.edit('b')
    expect(applied()).toBe('b')
  })

  it('are all counted in each tab, until they have ended', async () => {
    const { run, left, right, editInTurns, goOffline } = await twoTabs()
    await goOffline()
    await editInTurns()
    right.dispatch(work.hidden({ notStoredYet: '' })).subscribe()
    expect([await right.offline.countPending(), await left.offline.countPending()]).toEqual([7, 7])
    for (const page of [left, right]) await page.goOnline()
    await run(2_000)
    expect(await left.offline.countPending()).toBe(0)
  })
})
