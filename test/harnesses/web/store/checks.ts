import { strict as assert } from 'node:assert'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { start } from '../../../e2e/processes.js'
import { leaderOn, verdictOn } from '../dashboard.js'
import { isInView, isUsable, laptop, phone } from '../looks.js'
import type { Check, Site } from '../site.js'
import { linkOf, openShop, secret } from './shop.js'

let shop: Awaited<ReturnType<typeof openShop>>
let shots: string | null

const link = (page: Page, name: string | RegExp) => page.getByRole('link', { name, exact: true }).first()
const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name }).click()
const sees = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor()

/** Checks the present view on a dark phone and on a light laptop. */
const looksWell = async (page: Page, name: string): Promise<void> => {
  for (const [screen, colorScheme] of [
    [phone, 'dark'],
    [laptop, 'light'],
  ] as const) {
    await page.setViewportSize(screen)
    await page.emulateMedia({ colorScheme })
    if (shots !== null) await page.screenshot({ path: join(shots, `store-${name}-${colorScheme}.png`) })
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= screen.width, `${name} is wider than the screen`)
    await isUsable(page)
  }
}

const search = async (page: Page, by: string, text: string): Promise<void> => {
  await page.getByLabel('Search by').selectOption(by)
  await page.getByLabel('Search for').fill(text)
  await page.keyboard.press('Enter')
}

/** The dashboard follows the commands for 90 seconds after its last tab has closed. */
const beyondLingerMs = 100_000

/** The page has the last error of the refunds, and a time between these two. */
const showsLastError = async (page: Page, fromMs: number, untilMs: number): Promise<void> => {
  const error = page.locator('.lastError').filter({ hasText: /reading 'payment'/ })
  await error.waitFor()
  const at = Date.parse((await error.locator('time').getAttribute('datetime')) ?? '')
  assert.ok(fromMs <= at && at <= untilMs, `${at} is not between ${fromMs} and ${untilMs}`)
  await verdictOn(page, /orders\/refunded last threw on .*\d\d:\d\d:\d\d/)
  await looksWell(page, 'last-error')
}

/** These checks stop replicas, and start them again. They come first, while no reducer has thrshop. */
const outages: Readonly<Record<string, Check['check']>> = {
  'the last error keeps its time while the page is closed, and through a restart of the leader': async (page, url) => {
    await page.goto(url)
    await verdictOn(page, /^Healthy/)
    const fromMs = Date.now()
    await shop.perform(['refundOnce', 'missing'])
    const untilMs = Date.now() + 2_000
    await sees(page, /reading 'payment'/)
    await page.goto('about:blank')
    await page.waitForTimeout(beyondLingerMs)
    await page.goto(url)
    await showsLastError(page, fromMs, untilMs)
    const leader = await leaderOn(page).innerText()
    await shop.restart(leader)
    await verdictOn(page, /^Healthy.*1 replica may fail/)
    await showsLastError(page, fromMs, untilMs)
    const later = start(['dashboard', '--port', '0'], { cwd: shop.cwd, env: shop.env })
    try {
      await page.goto(await linkOf(later))
      await showsLastError(page, fromMs, untilMs)
    } finally {
      await later.kill('SIGKILL')
    }
  },

  'without a leader the commands say so, and no view keeps its warning after the recovery': async (page, url) => {
    await Promise.all(['n2', 'n3'].map(async (id) => shop.replicas.get(id)?.kill('SIGKILL')))
    await page.goto(url)
    await verdictOn(page, /^Unavailable/)
    await link(page, 'commands').click()
    // A replica without a leader ends the commands after five failed reads.
    await page.waitForTimeout(15_000)
    assert.match(await page.getByRole('alert').innerText(), /no leader/)
    await page.setViewportSize(phone)
    await isInView(page.getByRole('alert'))
    await looksWell(page, 'no-leader')
    const tab = await page.context().newPage()
    await tab.goto(url)
    await link(tab, 'data').click()
    await sees(tab, 'This data may be old')
    await Promise.all(['n2', 'n3'].map(shop.restart))
    for (const one of [page, tab]) await one.getByRole('alert').waitFor({ state: 'detached' })
    await verdictOn(page, /1 replica may fail/)
  },
}

/** What a reader on call does. The checks share one shop, and the last one kills it. */
const checks: Readonly<Record<string, Check['check']>> = {
  'it asks for its token, sends it only in a header, and passes it to a new tab': async (page, url) => {
    const [address = '', token = ''] = url.split('#token=')
    const asked: string[] = []
    page.context().on('request', (request) => asked.push(`${request.method()} ${request.url()}`))
    await page.goto(address)
    await page.getByLabel('Token').fill('пароль')
    await page.keyboard.press('Enter')
    await sees(page, 'This is not the token')
    await page.goto(url)
    await verdictOn(page, /takes commands/)
    assert.equal(page.url(), address)
    const tab = await page.context().newPage()
    await tab.goto(`${address}#data/stock/p000041`)
    await tab.getByRole('row', { name: 'shelf 1' }).waitFor()
    assert.deepEqual(
      asked.filter((line) => line.includes(token) || !line.startsWith(`GET ${address}`)),
      [],
    )
  },

  'a dashboard that starts after a reducer has thrown shows the last message of that reducer': async (page) => {
    await shop.perform(['dispatch', 'orders/placed', { id: 'unpaid', total: 1, card: 'card-4242' }, 'cy'])
    // The first error is about `payment`, because that order does not exist.
    for (const id of ['missing', 'unpaid']) await shop.perform(['refundOnce', id])
    const dashboard = start(['dashboard', '--port', '0'], { cwd: shop.cwd, env: shop.env })
    try {
      await page.goto(await linkOf(dashboard))
      await sees(page, /reading 'amount'/)
      await press(page, 'orders/refunded')
      await link(page, 'Errors of orders/refunded').click()
      await page.locator('summary').first().waitFor()
      assert.match((await page.locator('details').allTextContents()).join('\n'), /^[^\n]*orders\/refunded.*reading 'amount'[^\n]*$/)
    } finally {
      await dashboard.kill('SIGKILL')
    }
  },

  'a reader finds the broken reducer, its error, and the changes of a command': async (page, url) => {
    const answers: Promise<string>[] = []
    page.on('requestfinished', (request) =>
      answers.push(
        request
          .response()
          .then((response) => response!.text())
          .catch(String),
      ),
    )
    await page.goto(url)
    await shop.perform(['trade', 1_000])
    await shop.perform(['refund'])
    await verdictOn(page, /^Degraded.*The reducer orders\/refunded has failed in (\d+) of \1 /)
    const first = page.locator('.activities tbody tr').first()
    assert.match(await first.innerText(), /^orders\/refunded/)
    await sees(page, /reading 'amount'/)
    await page.getByRole('row', { name: /^ordersOf query.*\/s.*s$/ }).waitFor()
    await page.getByRole('region', { name: 'Due work' }).getByText('release').waitFor()
    await sees(page, 'of 500 MB')
    await looksWell(page, 'overview')
    await press(page, 'Name')
    await press(page, 'Name')
    await first.filter({ hasText: 'stock/imported' }).waitFor()
    await press(page, 'orders/refunded')
    await link(page, 'Errors of orders/refunded').click()
    await page.locator('summary').first().waitFor()
    assert.equal(await page.locator('summary').filter({ hasNotText: 'threw' }).count(), 0)
    await page.getByLabel('Filter').fill('bob')
    const placed = page.locator('summary').filter({ hasText: 'orders/placed' }).first()
    await placed.waitFor()
    await press(page, 'Pause')
    await placed.click()
    await page
      .locator('[open]')
      .filter({ hasText: /add orders \/ rows \/ o\d+ {"customer":"bob".*payload is hidden/ })
      .waitFor()
    await looksWell(page, 'commands')
    assert.doesNotMatch((await Promise.all(answers)).join(), new RegExp(`card-4242|${secret}`))
  },

  'a reader finds who has changed a row, and markup stays text': async (page, url) => {
    const [id, user] = ['<img src=x>/ü?#%"', '<img src=y>']
    for (let total = 70; total < 96; total++) await shop.perform(['dispatch', 'orders/placed', { id, total, card: 'card-4242' }, user])
    await shop.operate('dispatch', 'orders/paid', JSON.stringify(id), '--as', 'ann')
    await shop.perform(['archive'])
    await page.goto(url)
    await link(page, 'data').click()
    await link(page, /^rows/).click()
    await link(page, id).waitFor()
    await looksWell(page, 'table')
    await search(page, 'customer', user)
    await sees(page, '1 of 1 row')
    await link(page, id).click()
    await page.reload()
    await press(page, 'Search the archive')
    await press(page, 'Search further back')
    await sees(page, /Found 27 changes from .* where the archive begins/)
    const { 0: paid, 26: placed } = await page.locator('.history li').allTextContents()
    assert.match(paid!, /^orders\/paid by operator as ann.*status"placed""paid"/)
    assert.match(placed!, /^orders\/placed by <img src=y>.*total–70$/)
    assert.doesNotMatch(placed!, /card-4242/)
    assert.equal(await page.locator('img').count(), 0)
    await link(page, 'status').click()
    await sees(page, 'The search finds who')
    await press(page, 'Search the archive')
    await sees(page, 'Found 2 changes')
    await looksWell(page, 'history')
    await shop.dashboard.says(/127.0.0.1 reads the history of \["orders","rows","<img/)
  },

  "one search runs at a time, Cancel ends it, and a bucket's keys stay away": async (page) => {
    const bucket = createServer()
    await once(bucket.listen(0, '127.0.0.1'), 'listening')
    const env = { ...shop.env, AWS_ACCESS_KEY_ID: 'the-id', AWS_SECRET_ACCESS_KEY: 'the-key' }
    const place = `http://127.0.0.1:${(bucket.address() as AddressInfo).port}/bucket`
    const dashboard = start(['dashboard', '--port', '0', '--archive', place], { cwd: shop.cwd, env })
    try {
      const other = await page.context().newPage()
      for (const tab of [page, other]) {
        await tab.goto(await linkOf(dashboard))
        await link(tab, 'data').click()
        await link(tab, 'orders').click()
      }
      const [held] = await Promise.all([once(bucket, 'request'), press(page, 'Search the archive')])
      await page.getByRole('progressbar').waitFor()
      await press(other, 'Search the archive')
      await sees(other, 'Another search is running')
      await Promise.all([once(held[1] as ServerResponse, 'close'), press(page, 'Cancel')])
      await sees(page, 'The search was cancelled')
      bucket.on('request', (_, res) =>
        res.writeHead(403).end('<Error><Code>AccessDenied</Code><Message>the-id is denied</Message></Error>'),
      )
      await press(other, 'Search the archive')
      await sees(other, '(hidden) is denied')
    } finally {
      await dashboard.kill('SIGKILL')
      bucket.close()
    }
  },

  'a table of a million rows is paged, and searched by key and by index': async (page, url) => {
    await shop.perform(['stock', 1_000_000])
    await page.goto(url)
    await link(page, 'data').click()
    await link(page, /^stock/).click()
    await sees(page, '25 of 1,000,000 rows')
    for (const [button, key] of [
      ['More', 'p000025'],
      ['More', 'p000050'],
      ['Back', 'p000025'],
    ] as const) {
      await press(page, button)
      await link(page, key).waitFor()
    }
    await search(page, '', 'p98765')
    await sees(page, '10 of 10 rows')
    await page.getByLabel('last first').check()
    await search(page, 'shelf', '24999')
    await sees(page, '25 of 40 rows')
    await isUsable(page)
    await link(page, 'p999999').click()
    await page.getByRole('row', { name: 'shelf 24999' }).waitFor()
  },

  'it goes on through a killed leader, and says when its data is old': async (page, url) => {
    const kill = (id: string) => shop.replicas.get(id)!.kill('SIGKILL')
    await page.goto(url)
    await verdictOn(page, /1 replica may fail/)
    const leader = await leaderOn(page).innerText()
    const [second, third] = [...shop.replicas.keys()].filter((id) => id !== leader) as [string, string]
    await kill(leader)
    await verdictOn(page, new RegExp(`^Degraded.*No replica may fail.*${leader} does not answer`))
    await leaderOn(page).filter({ hasNotText: leader }).waitFor()
    await page.getByRole('row', { name: new RegExp(`^${leader} down`) }).waitFor()
    await link(page, 'commands').click()
    await page.getByLabel('Filter').fill('survivor')
    // A command falls into a gap while the dashboard changes its replica.
    const shown = sees(page, 'survivor').then(() => true)
    while (!(await Promise.race([shown, page.waitForTimeout(500)])))
      await shop.perform(['dispatch', 'orders/deleted', 'o1', 'survivor'], second)
    await link(page, 'data').click()
    await link(page, /^stock/).click()
    await link(page, 'p000024').waitFor()
    await kill(second)
    await verdictOn(page, /^Unavailable/)
    await press(page, 'More')
    await link(page, 'p000025').waitFor()
    await sees(page, 'This data may be old')
    await isUsable(page)
    await kill(third)
    await verdictOn(page, /^UnknownNo replica answers.*This data is old/)
    assert.equal((await shop.dashboard.kill('SIGTERM')).code, 0)
    await verdictOn(page, /^UnknownThe command .* does not answer.*This data is old/)
  },
}

export const store: Site = {
  name: 'store',
  open: async (_, folderOfShots) => {
    shots = folderOfShots
    shop = await openShop()
    return shop
  },
  checks: Object.entries({ ...outages, ...checks }).map(([name, check]) => ({
    name: `store: ${name}`,
    check: (page, url) => {
      page.context().setDefaultTimeout(90_000)
      return check(page, url)
    },
  })),
}
