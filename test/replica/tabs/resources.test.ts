import 'fake-indexeddb/auto'
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals'
import { firstValueFrom, from } from 'rxjs'
import { joinTabs } from '../../../streams/replica/tabs/joinTabs.js'
import { tabResourcesOf } from '../../../streams/replica/tabs/resources.js'
import { NetworkUse } from '../../../streams/testing/conformance/networkTrial.js'
import { opened } from '../../../streams/testing/conformance/use.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { lockAsBrowsersDo } from '../../base/browser/locks.js'
import { seen } from '../../server/cluster.js'

/** What a page has, and a worker has not. */
const page = Object.assign(new EventTarget(), { visibilityState: 'visible' })
const kept = new Map<string, string>()
const sessionStorage = {
  getItem: (key: string) => kept.get(key) ?? null,
  setItem: (key: string, value: string) => void kept.set(key, value),
}

beforeEach(() => {
  lockAsBrowsersDo()
  Object.assign(globalThis, { document: page, sessionStorage })
})
afterEach(() => {
  for (const name of ['document', 'sessionStorage']) Reflect.deleteProperty(globalThis, name)
})

describe('a site in a browser', () => {
  it('keeps its locks and the name of a tab apart from those of other sites', async () => {
    const [shop, blog] = [tabResourcesOf('shop'), tabResourcesOf('blog')]
    const holding = await Promise.all(
      [shop, blog].map(
        (site) =>
          new Promise<() => void>((resolve) => {
            const lock = site.locked('name n1').subscribe((answer) => answer === 'held' && resolve(() => lock.unsubscribe()))
          }),
      ),
    )
    expect(await firstValueFrom(shop.locks$)).toEqual(['name n1'])
    for (const giveBack of holding) giveBack()
    shop.remember('n3')
    expect([shop, tabResourcesOf('shop'), blog].map(({ lastName }) => lastName())).toEqual(['n3', 'n3', null])
  })

  it('says if the user can see the tab', () => {
    const visible = seen(tabResourcesOf('shop').isVisible$)
    page.visibilityState = 'hidden'
    page.dispatchEvent(new Event('visibilitychange'))
    expect(visible).toEqual([true, false])
    expect(seen(tabResourcesOf('shop').isVisible$)).toEqual([false])
  })

  it('counts a worker as visible. It has no memory', () => {
    for (const name of ['document', 'sessionStorage']) Reflect.deleteProperty(globalThis, name)
    const site = tabResourcesOf('shop')
    site.remember('n3')
    expect([site.lastName(), seen(site.isVisible$)]).toEqual([null, [true]])
  })

  it('connects the servers of its tabs', async () => {
    const tabs = new NetworkUse({ join: (id) => tabResourcesOf('shop').network(id) })
    const [n1, n9] = await tabs.connected('n1', 'n9')
    expect([n1.hears(n9.id), n9.hears(n1.id)]).toEqual([true, true])
    await tabs.end()
  })

  it('has one founder: the disks of the others begin without members', async () => {
    const { storage } = tabResourcesOf('shop')
    const votersOf = async (id: string) => {
      const { open, abandon } = await opened(storage(id))
      abandon()
      return open.recovered.log.configuration
    }
    expect(await votersOf('n1')).toMatchObject({ voters: [{ id: 'n1' }] })
    expect(await votersOf('n2')).toMatchObject({ voters: [] })
  })
})

it('joinTabs refuses options that cannot work, and fails on a page that is not safe', async () => {
  const make = () => {
    throw new Error('No server may start.')
  }
  expect(() => joinTabs(7 as never, make)).toThrow(InvalidOption)
  expect(() => joinTabs('shop', null as never)).toThrow(InvalidOption)
  Object.defineProperty(globalThis, 'navigator', { value: {}, configurable: true })
  await expect(firstValueFrom(from(joinTabs('shop', make)))).rejects.toMatchObject({ _tag: 'NetworkFailed' })
})
