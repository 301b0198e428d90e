/** Tries the built site in Chromium, as a reader does. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chromium } from 'playwright-core'
import { createMarkdownRenderer } from 'vitepress'
import { source } from './folders.js'
import { markdown } from './markdown.js'

/** The address of a section of any guide, with these words in its page's name or its titles. */
const guideOn = (words) => new RegExp(`/docs/(?=[\\w-]+\\.html).*(?:${words})`, 'i')
const anyGuide = guideOn('')

/** What the first eight results of a search must include. A result is its address, and then its titles. */
const searches = {
  openStore: [anyGuide, 'api/node.html#openstore '],
  createRaft: [anyGuide, 'api/rxraft.html#createraft '],
  createClient: ['api/kv.html#createclient '],
  step: ['api/core.html#step '],
  apply$: ['api/rxraft.html#raftapply '],
  table: ['docs/tables.html', 'api/store.html#table '],
  outcomes: ['api/rxraft.html#scanserveroutcomes '],
  idempotent: [guideOn('idempotency')],
  'how do I restore a backup?': [guideOn('restor|backup')],
}

const resultsIn = (page) =>
  page.locator('.VPLocalSearchBox a.result').evaluateAll((links) => links.map((link) => `${link.href} ${link.getAttribute('aria-label')}`))

const checkSearch = async (page) => {
  await page.getByRole('button', { name: 'Search' }).click()
  const results = page.locator('.VPLocalSearchBox a.result')
  const misses = []
  for (const [query, expected] of Object.entries(searches)) {
    await page.locator('#localsearch-input').fill('')
    await results.first().waitFor({ state: 'detached' })
    await page.locator('#localsearch-input').fill(query)
    await results.first().waitFor()
    const first = (await resultsIn(page)).slice(0, 8)
    const isFound = (wanted) => first.some((found) => (wanted instanceof RegExp ? wanted.test(found) : found.includes(wanted)))
    const missing = expected.filter((wanted) => !isFound(wanted))
    if (missing.length > 0) misses.push(`A search for "${query}" misses ${missing.join(', ')}. It finds first:\n${first.join('\n')}`)
  }
  assert.ok(misses.length === 0, misses.join('\n\n'))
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
    await page.locator('.VPSidebar a[href$="production.html"]').click()
    await page.locator('.VPDocAsideOutline a').first().waitFor()
    await page.locator('.VPNavBar').getByRole('link', { name: 'Playground' }).click()
    await page.locator('a[href$="/docs/raft-in-marbles.html#the-playground"]').first().waitFor({ state: 'attached' })
    assert.deepEqual(faults, [])
  } finally {
    await browser.close()
  }
}
