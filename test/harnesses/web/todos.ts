import { strict as assert } from 'node:assert'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { startServers } from '../../products/store/serve/todos/servers.js'
import type { Site } from './site.js'

let servers: Awaited<ReturnType<typeof startServers>> = []

const add = async (page: Page, text: string): Promise<void> => {
  await page.getByRole('textbox', { name: 'New todo' }).fill(text)
  await page.keyboard.press('Enter')
}

const itemOf = (page: Page, text: string) => page.getByRole('listitem').filter({ hasText: text })

const says = (page: Page, text: string): Promise<void> => page.getByText(text, { exact: true }).waitFor()

/** Waits until the page shows these todos, each once, and no other. */
const shows = (page: Page, ...texts: ReadonlyArray<string>): Promise<unknown> =>
  page.waitForFunction(
    (expected) =>
      [...document.querySelectorAll('li label')]
        .map(({ textContent }) => textContent)
        .sort()
        .join() === expected,
    texts.toSorted().join(),
    { polling: 50 },
  )

const logIn = async (page: Page, url: string, user: string): Promise<void> => {
  await page.goto(url)
  await page.getByRole('button', { name: `Log in as ${user}` }).click()
  await says(page, 'Nothing to do.')
}

const work = async (ann: Page, url: string): Promise<void> => {
  const open = async (): Promise<Page> => {
    const tab = await ann.context().newPage()
    await tab.goto(url)
    return tab
  }
  // Another port is another origin, with a login of its own.
  const ben = await ann.context().newPage()
  let heardByBen = ''
  ben.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => (heardByBen += String(payload))))
  await logIn(ann, url, 'Ann')
  await logIn(ben, servers[1]!.origin, 'Ben')
  await ann.evaluate('navigator.serviceWorker.ready.then(() => null)')
  const second = await open()
  await add(ann, 'a present')
  await add(second, 'milk')
  await itemOf(ann, 'milk').getByRole('button', { name: 'Share with Ben' }).click()
  await shows(ben, 'milk')

  for (const [i, server] of servers.entries()) {
    await add(ann, `kill ${i}`)
    server.kill()
    await says(ann, 'Online')
    await server.restart()
  }
  const before = ['a present', 'milk', 'kill 0', 'kill 1', 'kill 2']
  for (const tab of [ann, second]) await shows(tab, ...before)

  for (const { kill } of servers) kill()
  await add(ann, 'first tab')
  await add(second, 'second tab')
  await itemOf(ben, 'milk').getByRole('checkbox').click()
  for (const tab of [ann, second]) await says(tab, 'Offline, 1 to send (saved here)')
  await Promise.all([ann.close(), second.close()])
  const reopened = await open()
  const all = [...before, 'first tab', 'second tab']
  await shows(reopened, ...all)
  await says(reopened, 'Offline, 2 to send (saved here)')
  const beside = await open()
  await shows(beside, ...before)

  await Promise.all(servers.map(({ restart }) => restart()))
  for (const tab of [reopened, beside]) {
    await says(tab, 'Online')
    await shows(tab, ...all)
    await itemOf(tab, 'milk').getByRole('checkbox', { checked: true }).waitFor()
    assert.equal(await tab.locator('[role=alert]').textContent(), '')
  }
  assert.deepEqual((await servers[0]!.store().read(({ todos }) => todos.map(({ text }) => text))).sort(), all.toSorted())
  await itemOf(beside, 'milk').getByRole('button', { name: 'Hide from Ben' }).click()
  await says(ben, 'Nothing to do.')
  assert.match(heardByBen, /milk/)
  assert.doesNotMatch(heardByBen, /present|kill|tab/)

  await reopened.getByRole('button', { name: 'Log out' }).click()
  await says(beside, 'Log in as Ann')
  assert.deepEqual(await beside.evaluate('indexedDB.databases()'), [])
}

/** The todo list in `test/products/store/serve/todos`: two users, and three servers. */
export const todos: Site = {
  name: 'todos',
  open: async (folder) => {
    servers = await startServers([0, 0, 0])
    const url = `${servers[0]!.origin}/`
    mkdirSync(folder, { recursive: true })
    for (const name of ['index.html', 'page.js']) writeFileSync(join(folder, name), await (await fetch(url + name)).text())
    const close = (): Promise<void> => {
      for (const { kill } of servers) kill()
      return Promise.resolve()
    }
    return { url, close }
  },
  checks: [{ name: 'todos: each user has their own, once, while servers are killed and two tabs are closed offline', check: work }],
}
