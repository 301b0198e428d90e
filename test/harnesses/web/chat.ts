import { strict as assert } from 'node:assert'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { servePage } from '../../../examples/servePage.js'
import type { Check, Site } from './site.js'

const say = async (page: Page, text: string): Promise<void> => {
  await page.getByRole('textbox', { name: 'Message' }).fill(text)
  await page.keyboard.press('Enter')
}

/** Waits until each page shows these messages, in this order, and no other. */
const allShow = async (pages: ReadonlyArray<Page>, ...texts: ReadonlyArray<string>): Promise<void> => {
  for (const page of pages) {
    await page
      .locator('ol li')
      .nth(texts.length - 1)
      .waitFor()
    assert.deepEqual(await page.locator('ol p').allInnerTexts(), texts)
  }
}

/** Waits until the page names this leader and these members. */
const knows = async (page: Page, leader: string, ...people: ReadonlyArray<string>): Promise<void> => {
  await page.locator('ul .leads').filter({ hasText: leader }).waitFor()
  await page
    .locator('ul')
    .filter({ hasText: new RegExp(`^\\s*${people.join('\\s*')}\\s*$`) })
    .waitFor()
}

/** Headless Chromium shows every tab, so the page gets the events that a browser with a window would send. */
const hide = (page: Page): Promise<void> =>
  page.evaluate(`Object.defineProperty(document, 'visibilityState', { value: 'hidden', configurable: true })
    document.dispatchEvent(new Event('visibilitychange'))`)

const checks: Readonly<Record<string, Check['check']>> = {
  'three tabs show the same, while their leader is hidden, one is loaded again, and leaders are closed': async (ada, url) => {
    await ada.goto(url)
    await knows(ada, 'Ada', 'Ada')
    const [ben, cleo] = [await ada.context().newPage(), await ada.context().newPage()]
    await ben.goto(url)
    await knows(ben, 'Ada', 'Ada', 'Ben')
    await cleo.goto(url)
    await knows(cleo, 'Ada', 'Ada', 'Ben', 'Cleo')
    await say(ada, 'one')
    await allShow([ada, ben, cleo], 'one')

    await hide(cleo)
    await hide(ada)
    await knows(ada, 'Ben', 'Ada', 'Ben', 'Cleo')
    await say(cleo, 'two')
    await allShow([ada, ben, cleo], 'one', 'two')

    await cleo.reload()
    await cleo.getByText('You are Cleo. Ben leads.').waitFor()
    await say(cleo, 'three')
    await allShow([ada, ben, cleo], 'one', 'two', 'three')

    await ben.close()
    await say(ada, 'four')
    await allShow([ada, cleo], 'one', 'two', 'three', 'four')
    await knows(ada, 'Cleo', 'Ada', 'Cleo')

    // One of two is not a majority: the last tab needs the disk of the other one.
    await cleo.close()
    await say(ada, 'five')
    await knows(ada, 'Ada', 'Ada')
    await ada.reload()
    await allShow([ada], 'one', 'two', 'three', 'four', 'five')
  },
}

/** The example `examples/chat`: a cluster of tabs, without a server elsewhere. */
export const chat: Site = {
  name: 'chat',
  open: async (folder) => {
    const server = servePage('examples/chat').listen(0, 'localhost')
    await once(server, 'listening')
    const url = `http://localhost:${(server.address() as AddressInfo).port}/`
    mkdirSync(folder, { recursive: true })
    for (const name of ['index.html', 'page.js']) writeFileSync(join(folder, name), await (await fetch(url + name)).text())
    return { url, close: () => new Promise((resolve) => server.close(() => resolve())) }
  },
  checks: Object.entries(checks).map(([name, check]) => ({ name: `chat: ${name}`, check })),
}
