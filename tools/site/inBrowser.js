/** Tries the built site in Chromium, as a reader does. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chromium } from 'playwright-core'
import { createMarkdownRenderer } from 'vitepress'
import { source } from './folders.js'
import { markdown } from './markdown.js'

/** What the first eight results of a search must include. */
const searches = {
  openStore: ['docs/replicas.html', 'api/rxraft/node.html#openstore'],
  createRaft: ['docs/streams.html', 'api/rxraft.html#createraft'],
  createClient: ['api/rxraft/kv/#createclient'],
  step: ['api/rxraft/core.html#step'],
  apply$: ['api/rxraft.html#apply'],
  table: ['docs/tables.html', 'api/rxraft/store.html#table'],
}

const checkSearch = async (page) => {
  await page.getByRole('button', { name: 'Search' }).click()
  for (const [query, expected] of Object.entries(searches)) {
    await page.locator('#localsearch-input').fill(query)
    const results = page.locator('.VPLocalSearchBox a.result')
    await results.first().locator('mark', { hasText: query }).first().waitFor()
    const first = (await results.evaluateAll((links) => links.map(({ href }) => href))).slice(0, 8)
    const missing = expected.filter((address) => !first.some((found) => found.includes(address)))
    assert.deepEqual(missing, [], `A search for ${query} finds first:\n${first.join('\n')}`)
  }
  await page.keyboard.press('Escape')
}

/** Vue would read the first as an expression, and the second as a component. */
const checkText = async () => {
  const html = await (await createMarkdownRenderer(source, markdown)).renderAsync('{{ a }} and Array<T>', {})
  assert.match(html, /^<div v-html="[^"]*\{\{ a \}\} and Array&amp;lt;T&gt;[^"]*"><\/div>$/)
}

/** Throws if the search misses a name, a script fails, or a page asks for a missing file or for another host. */
export const checkInBrowser = async (origin) => {
  await checkText()
  const browser = await chromium.launch({ executablePath: execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim() })
  try {
    const page = await browser.newPage()
    const faults = []
    page.on('pageerror', (error) => faults.push(error.message))
    page.on('console', (message) => message.type() === 'error' && faults.push(`${message.text()} ${message.location().url}`))
    page.on('request', (request) => !request.url().startsWith(origin) && faults.push(`asks for ${request.url()}`))
    await page.goto(origin, { waitUntil: 'networkidle' })
    await checkSearch(page)
    await page.locator('.VPSidebar a[href$="replicas.html"]').click()
    await page.locator('.VPDocAsideOutline a').first().waitFor()
    await page.locator('.VPNavBar').getByRole('link', { name: 'Playground' }).click()
    await page.locator('a[href$="/docs/raft-in-marbles.html#the-playground"]').first().waitFor({ state: 'attached' })
    assert.deepEqual(faults, [])
  } finally {
    await browser.close()
  }
}
