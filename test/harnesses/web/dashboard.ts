import { strict as assert } from 'node:assert'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { exhaustMap, filter, firstValueFrom, timer } from 'rxjs'
import { Servers } from '../cluster/servers.js'
import { freePortBase } from '../../e2e/processes.js'
import { startLocalCluster } from './localCluster.js'
import { fitsTheWidth, onEachScreen, phone, staysInPlace } from './looks.js'
import type { Check, Site } from './site.js'

/** Servers on a busy machine must not stand for election. */
const patient = ['--election-timeout-ms', '1000-2000']

const isServing = (url: string): Promise<boolean> =>
  fetch(`${url}/healthz`).then(
    ({ ok }) => ok,
    () => false,
  )

/** Real processes that know a leader. */
export const serving = async (
  ids: ReadonlyArray<string>,
  files: Readonly<Record<string, string>> = {},
  ...options: ReadonlyArray<string>
) => {
  const directory = await mkdtemp(join(tmpdir(), 'rxraft-web-'))
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text)
  const servers = new Servers(directory, await freePortBase(ids.length), () => [...patient, ...options])
  await servers.found(ids)
  const all$ = timer(0, 50).pipe(exhaustMap(() => Promise.all(ids.map((id) => isServing(servers.urlOf(id))))))
  await firstValueFrom(all$.pipe(filter((all) => all.every(Boolean))))
  const close = async (): Promise<void> => {
    await Promise.all(servers.ids.map((id) => servers.end(id)))
    await rm(directory, { recursive: true, force: true })
  }
  return { servers, directory, close }
}

const ids = ['n1', 'n2', 'n3']
let servers: Servers

/** The name of the server that leads. */
export const leaderOn = (page: Page) => page.getByRole('row', { name: /^n\d leader/ }).getByRole('rowheader')

export const verdictOn = (page: Page, hasText: RegExp): Promise<void> => page.getByRole('status').filter({ hasText }).waitFor()

/** Waits until three groups have their keys, and three replicas each. */
export const shardsSettled = (page: Page): Promise<void> =>
  page
    .locator('.shards tbody tr')
    .filter({
      hasText: 'healthy',
      has: page.locator('li:nth-child(3)'),
      hasNot: page.locator('li:nth-child(4), .wanted, .receives, .leaves'),
    })
    .nth(2)
    .waitFor({ timeout: 120_000 })

/** The names of the machines in a row of the shards. */
const replicasOf = (page: Page, prefix: string) => page.getByRole('row').filter({ hasText: prefix }).locator('.replicas b')

/** Presses Tab until the element with this label or text has the focus. */
const tabTo = async (page: Page, name: string): Promise<void> => {
  for (let i = 0; i < 40; i++) {
    await page.keyboard.press('Tab')
    if ((await page.evaluate('document.activeElement.labels?.[0]?.innerText ?? document.activeElement.innerText')) === name) return
  }
  throw new Error(`Tab does not lead to ${name}`)
}

const enter = async (page: Page, label: string, text: string): Promise<void> => {
  await tabTo(page, label)
  await page.keyboard.type(text)
  await page.keyboard.press('Enter')
}

/** What a reader does on the dashboard, and what must come of it. The last one kills the servers. */
const checks: Readonly<Record<string, Check['check']>> = {
  'the keyboard is enough to find keys, and to see them as hex': async (page, url) => {
    const put = (name: string, id: string) => fetch(`${url}/v1/kv/${name}%2F${id}`, { method: 'PUT', body: `${name} of ${id}` })
    const writes = await Promise.all(ids.flatMap((id) => [put('text', id), put('more', id)]))
    assert.ok(writes.every(({ ok }) => ok))
    await page.goto(url)
    await page.getByRole('cell', { name: 'more of n1' }).waitFor()
    await enter(page, 'Begin with', 'text/')
    await page.getByText('3 keys at revision').waitFor()
    assert.equal(await page.getByRole('cell', { name: 'text of n1' }).count(), 1)
    await tabTo(page, 'Hex')
    await page.keyboard.press('Space')
    await page.getByRole('cell', { name: '74 65 78 74 20 6f 66 20 6e 31' }).waitFor()
  },

  'the numbers of a recovered cluster stay in their cells': async (page, url) => {
    await page.setViewportSize({ width: 1_100, height: 800 })
    await page.goto(url)
    await leaderOn(page).waitFor()
    const overflowing = await page.locator('.servers tbody tr').evaluateAll((rows) => {
      const numbers = ['0', '1,000,002,932', '1,000,002,932', '2,044,047,365,697', '1,000,002,906']
      const cells = [...rows[0]!.querySelectorAll('.number')].slice(0, numbers.length)
      cells.forEach((cell, i) => (cell.textContent = numbers[i]!))
      return cells.filter((cell) => cell.scrollWidth > cell.clientWidth).length
    })
    assert.equal(overflowing, 0)
    assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= 1_100)
  },

  'a cluster with users asks for a token, and sends it only in a header': async (page) => {
    const token = 'token-of-the-reader'
    const users = JSON.stringify({ reader: { token, may: ['read'] } })
    const one = await serving(['n1'], { 'users.json': users }, '--users', 'users.json')
    const asked: string[] = []
    page.on('request', (request) => asked.push(request.url()))
    await page.goto(one.servers.urlOf('n1'))
    await enter(page, 'Token', 'not-the-token-at-all')
    await page.getByRole('alert').filter({ hasText: 'No user has this token' }).waitFor()
    await enter(page, 'Token', token)
    await verdictOn(page, /^Healthy/)
    await page.reload()
    await verdictOn(page, /^Healthy/)
    assert.deepEqual(
      asked.filter((url) => url.includes('token') || !/^(data:|http:\/\/127\.0\.0\.1:)/.test(url)),
      [],
    )
    await one.close()
  },

  'a user of the store logs in with name and password': async (page) => {
    const one = await serving(['n1'])
    try {
      const url = one.servers.urlOf('n1')
      for (const change of [
        { type: 'addUser', name: 'root', password: 'pass wört' },
        { type: 'grantRole', user: 'root', role: 'root' },
        { type: 'enable' },
      ]) {
        const response = await fetch(`${url}/v1/auth`, { method: 'POST', body: JSON.stringify(change) })
        assert.ok(response.ok, await response.text())
      }
      await page.goto(url)
      await page.getByLabel('Token').fill('пароль')
      await page.keyboard.press('Enter')
      await page.getByRole('alert').filter({ hasText: 'No token has such characters' }).waitFor()
      await page.getByLabel('Name').fill('root')
      await enter(page, 'Password', 'wrong')
      await page.getByRole('alert').filter({ hasText: 'no user with this name and password' }).waitFor()
      await page.getByLabel('Password').fill('pass wört')
      await page.keyboard.press('Enter')
      await verdictOn(page, /^Healthy/)
    } finally {
      await one.close()
    }
  },

  'each machine of a sharded store judges all groups, and a phone shows every machine': async (page) => {
    const [token, prefix, all] = ['token-of-the-reader', '/<b>größe/', ['n1', 'n2', 'n3', 'n4', 'n5']]
    const users = JSON.stringify({ reader: { token, may: ['read'] } })
    const { servers, close } = await serving(all, { 'users.json': users }, '--users', 'users.json', '--shards', `${prefix},/events/`)
    try {
      await page.addInitScript(`sessionStorage.setItem('rxraft-token', '${token}')`)
      await page.setViewportSize(phone)
      await page.goto(servers.urlOf('n1'))
      await shardsSettled(page)
      for (const id of all) {
        await page.goto(servers.urlOf(id))
        await verdictOn(page, /^Healthy.*1 machine may fail/)
        await page.locator('.leads').nth(2).waitFor()
        assert.equal(await page.locator('.machines a').count(), 4)
        await page
          .getByText(/^group [23]: /)
          .first()
          .waitFor()
      }
      await fitsTheWidth(page.locator('.machines tbody tr'), 5)
      await fitsTheWidth(page.locator('.replicas li'), 9)

      await page.getByRole('link', { name: prefix }).click()
      await page.getByRole('heading', { name: /^shop \/ group \d$/ }).waitFor()
      await page
        .getByRole('row', { name: /^n\d (leader|follower)/ })
        .nth(2)
        .waitFor()

      // Two machines of that shard end, of which at most one has group 0. A machine without the shard must see it.
      const [ofShard, ofRoot] = [await replicasOf(page, prefix).allInnerTexts(), await replicasOf(page, 'all other keys').allInnerTexts()]
      const ended = ofShard.sort((a, b) => Number(ofRoot.includes(a)) - Number(ofRoot.includes(b))).slice(0, 2)
      await page.goto(servers.urlOf(all.find((id) => !ofShard.includes(id))!))
      await Promise.all(ended.map((id) => servers.end(id)))
      await verdictOn(page, /^UnavailableKeys under “\/<b>größe\/”.*Group \d has no majority: 1 of 3 voters answers/)
    } finally {
      await close()
    }
  },

  'the first key shows in its panel, and a server that goes silent is Unknown, without its totals': async (page) => {
    const one = await serving(['n1'])
    try {
      const url = one.servers.urlOf('n1')
      await page.goto(url)
      await page.getByText('No key at revision').waitFor()
      assert.ok((await fetch(`${url}/v1/kv/first`, { method: 'PUT', body: 'value' })).ok)
      await page.getByText('1 key at revision').waitFor()
      one.servers.signal('n1', 'SIGSTOP')
      await page
        .getByRole('status')
        .filter({ hasText: /^Unknown/ })
        .waitFor({ timeout: 10_000 })
      assert.deepEqual(await page.locator('.totals dd').allInnerTexts(), ['–', '–', '–', '–'])
      one.servers.signal('n1', 'SIGCONT')
      await verdictOn(page, /^Healthy/)
    } finally {
      await one.close()
    }
  },

  'it names the cluster, and judges it while one server after the other is killed': async (page, url) => {
    await page.goto(url)
    await page.getByRole('heading', { level: 1, name: 'shop' }).waitFor()
    const leader = await leaderOn(page).innerText()
    const [other, third] = ids.filter((id) => id !== leader) as [string, string]
    await page.goto(servers.urlOf(other))
    await verdictOn(page, /^Healthy.*1 server may fail/)
    assert.match((await page.getByRole('img', { name: /^Commit time/ }).textContent())!, /0 %.*1 ms10 ms100 ms1 s10 s$/)
    await servers.end(leader)
    await verdictOn(page, new RegExp(`^Degraded.*No more server may fail.${leader} does not answer ${other}`))
    await leaderOn(page).filter({ hasNotText: leader }).waitFor()
    await page.getByRole('row', { name: new RegExp(`^${leader} down`) }).waitFor()
    await staysInPlace(page)
    await servers.end(third)
    await verdictOn(page, /^UnavailableAll keys are unavailable.*no majority/)
    await servers.end(other)
    await verdictOn(page, /^Unknown/)
    assert.deepEqual(servers.failures, [])
  },
}

/** Longer than the page waits for a silent server, and for its next try. */
const beyondSilenceMs = 8_000

/** The page shows what is true now, while the keys of `rxraft start` stop and start its servers. */
const localChecks = onEachScreen({
  'n1 stops while it leads, and the page and the terminal move to a server that answers': async (page) => {
    const { running, urlOf, press, close } = await startLocalCluster()
    try {
      await running.says(new RegExp(`dashboard  ${urlOf(1)} `))
      const response = await page.goto(urlOf(1))
      assert.match(response?.headers()['content-security-policy'] ?? '', /connect-src 'self';/)
      await verdictOn(page, /^Healthy/)
      await leaderOn(page).filter({ hasText: 'n1' }).waitFor()
      await page.getByLabel('Begin with').fill('half a <key>')
      press('1')
      await verdictOn(page, /^Degraded.*n1 does not answer n2/)
      await running.says(new RegExp(`dashboard  ${urlOf(2)} `))
      await page.waitForTimeout(beyondSilenceMs)
      assert.equal(new URL(page.url()).origin, urlOf(2))
      const leader = await leaderOn(page).innerText()
      assert.match(leader, /^n[23]$/)
      assert.match(await page.getByRole('region', { name: 'Events' }).innerText(), leader === 'n2' ? /won term/ : /n3/)
      assert.equal(await page.getByLabel('Begin with').inputValue(), 'half a <key>')

      // All servers end together, so the page has nowhere to go.
      assert.equal((await running.kill('SIGINT')).code, 0)
      await page.waitForTimeout(beyondSilenceMs)
      await verdictOn(page, /^Unknown/)
      assert.equal(await leaderOn(page).count(), 0)
    } finally {
      await close()
    }
  },

  'the keys follow an overwritten value on each page, and a cluster that recovers': async (page) => {
    const { urlOf, operate, press, close } = await startLocalCluster()
    const shows = (name: string): Promise<void> => page.getByRole('cell', { name, exact: true }).waitFor()
    try {
      const keys = Array.from({ length: 25 }, (_, i) => `${JSON.stringify({ key: `${10 + i}`, value: `old ${10 + i}` })}\n`)
      await operate(['import', '-'], keys.join(''))
      await page.goto(urlOf(1))
      await shows('old 10')
      await operate(['put', '10', '<b>new</b>'])
      await shows('<b>new</b>')
      await page.getByRole('button', { name: 'More' }).click()
      await shows('old 34')
      await operate(['put', '34', 'newer'])
      await shows('newer')
      press('2')
      press('3')
      await verdictOn(page, /^Unavailable/)
      await page.getByRole('button', { name: 'Read' }).click()
      await page.getByRole('alert').waitFor()
      press('2')
      await shows('<b>new</b>')
      await page.waitForTimeout(beyondSilenceMs)
      assert.equal(await page.getByRole('alert').count(), 0)
    } finally {
      await close()
    }
  },

  'the page leaves a server that is killed': async (page) => {
    const { servers, close } = await serving(ids)
    try {
      await page.goto(servers.urlOf('n1'))
      await verdictOn(page, /^Healthy/)
      await servers.end('n1')
      await verdictOn(page, /^Degraded.*n1 does not answer n2/)
    } finally {
      await close()
    }
  },
})

/** Three real servers of this build serve it. */
export const dashboard: Site = {
  name: 'dashboard',
  open: async () => {
    const cluster = await serving(ids)
    servers = cluster.servers
    return { url: servers.urlOf('n1'), close: cluster.close }
  },
  checks: Object.entries({ ...localChecks, ...checks }).map(([name, check]) => ({ name: `dashboard: ${name}`, check })),
}
