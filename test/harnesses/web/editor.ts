import { strict as assert } from 'node:assert'
import { readFileSync } from 'node:fs'
import type { Locator, Page } from 'playwright-core'
import { firstDiagram } from '../../../web/playground/diagram.js'
import { isInView, isUsable, onEachScreen } from './looks.js'
import type { Check } from './site.js'

/** Longer than each delay with which the playground plays a text, or writes its address. */
const settledMs = 1_500

const editorIn = (page: Page): Locator => page.getByRole('textbox', { name: 'Marbles' })
const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()

const openEditor = async (page: Page, url: string): Promise<void> => {
  await page.goto(url)
  await press(page, 'Edit marbles')
}

const keeps = async (page: Page, text: string): Promise<void> => {
  await page.waitForTimeout(settledMs)
  assert.equal(await editorIn(page).inputValue(), text)
}

const [plainTest = '', testWithCode = ''] = readFileSync('README.md', 'utf8').match(/import { marbles }[^]*?(?=\n```)/g) ?? []
const longFile = readFileSync('marbles/elections.marbles', 'utf8')

const mistakes: ReadonlyArray<readonly [text: string, line: number, sentence: RegExp]> = [
  [firstDiagram.replace('c-L', 'c-X'), 7, /n1 role/],
  [`${firstDiagram}\nn3 runs     ^---x`, 12, /begins with \^/],
  [`// Three servers\n${firstDiagram.replace('cluster     3', 'clustr 3')}`, 2, /cluster {1,2}3/],
  [`An election\n${firstDiagram}`, 1, /no row An election/],
  [plainTest.replace('`)', ')'), 15, /backtick/],
  [plainTest.replace('(`', '('), 3, /backtick/],
  [testWithCode, 11, /code that this page cannot run/],
  [`${longFile}    n1 rol  f`, longFile.split('\n').length, /no row n1 rol/],
]

/** What a reader types and selects in the playground, and what the page says to that. */
export const typingChecks: Readonly<Record<string, Check['check']>> = onEachScreen({
  'a diagram outlasts a reload and a visit to the cluster, and a link shares it': async (page, url) => {
    const text = `# <b>50% & more</b> + ü\n${firstDiagram.replace('5ms', '6ms')}`
    await openEditor(page, url)
    await editorIn(page).fill(text)
    await page.reload()
    await keeps(page, text)
    await press(page, 'Back to the cluster')
    await page.getByRole('slider').waitFor()
    await page.goBack()
    await keeps(page, text)
    await press(page, 'Back to the cluster')
    await page.reload()
    await press(page, 'Edit marbles')
    await keeps(page, text)
    await press(page, 'Share')
    assert.equal(await page.getByLabel('This link holds the marbles').inputValue(), page.url())
    const tab = await page.context().newPage()
    await tab.goto(page.url())
    await keeps(tab, text)
  },

  'Back and Forward keep the newest text of a diagram': async (page, url) => {
    const text = `# newer\n${firstDiagram}`
    await openEditor(page, url)
    await editorIn(page).fill(`# older\n${firstDiagram}`)
    await press(page, 'Back to the cluster')
    await press(page, 'Edit marbles')
    await editorIn(page).fill(text)
    await page.goBack()
    await page.goForward()
    await keeps(page, text)
    await page.goBack()
    await page.goBack()
    await keeps(page, text)
  },

  'a diagram that is too long for a link outlasts a reload': async (page, url) => {
    const text = `${'// A long comment.\n'.repeat(500)}${firstDiagram}`
    await openEditor(page, url)
    await editorIn(page).fill(text)
    await keeps(page, text)
    await page.reload()
    await keeps(page, text)
    await press(page, 'Share')
    await page.getByText('too long for a link').waitFor()
  },

  'the line of a mistake is marked, and its message is in view': async (page, url) => {
    await openEditor(page, url)
    for (const [text, line, sentence] of mistakes) {
      await editorIn(page).fill(text)
      const message = page.getByRole('alert').filter({ hasText: `Line ${line}: ` })
      await message.filter({ hasText: sentence }).waitFor()
      await isInView(message)
      assert.deepEqual(await page.locator('.editor .wrong').allInnerTexts(), [String(line)])
    }
  },

  'a diagram with comments is drawn, beside the key to its letters': async (page, url) => {
    await openEditor(page, url)
    await editorIn(page).fill(`# n1 is first\n${firstDiagram.replace('\n\n', '\n# marbles(rows) checks these\n')}`)
    await page.waitForTimeout(settledMs)
    await page.getByText('All rows are as they were written.').waitFor()
    assert.equal(await page.getByRole('alert').count(), 0)
    assert.match(await page.getByLabel('Key to the letters').innerText(), /L\s+leader[^]*H\s+heartbeat[^]*N\s+refused/)
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), page.viewportSize()?.width)
    await isUsable(page)
  },

  'the frames of a run overwrite no field': async (page, url) => {
    await page.goto(url)
    await press(page, 'New run')
    const seed = page.getByLabel('Seed')
    await seed.selectText()
    await seed.pressSequentially('427', { delay: 200 })
    await page.waitForTimeout(settledMs)
    assert.equal(await seed.inputValue(), '427')
    await seed.press('Enter')
    await page.waitForURL(/#seed=427&/)
    await page.keyboard.press('Escape')

    // A list that is open goes back to its old choice whenever its value is set.
    await page.evaluate(`for (const list of document.querySelectorAll('select')) {
      const { get } = Object.getOwnPropertyDescriptor(HTMLSelectElement.prototype, 'value')
      Object.defineProperty(list, 'value', { get, set: () => (list.dataset.overwritten = '') })
    }`)
    await press(page, 'Share')
    for (const field of await page.locator('.copyable input').all()) {
      await field.click()
      const text = await field.inputValue()
      await page.waitForTimeout(settledMs)
      assert.equal(await page.evaluate('getSelection().toString()'), text)
    }
    assert.equal(await page.locator('[data-overwritten]').count(), 0)
    await page.getByRole('button', { name: 'Pause' }).waitFor()
  },

  'the list says what was refused, and a legend has its letter': async (page, url) => {
    const listed = (hasText: RegExp): Promise<void> => page.locator('.actions li').filter({ hasText }).waitFor()
    await page.goto(`${url}#seed=1&until=400&390.crash.n5`)
    const leader = await page.locator('.server.Leader b').innerText()
    await page.getByText('Propose a command').click()
    await page.locator('.server.Follower').first().click()
    await listed(/propose a.*refused.*does not lead/)
    await page.locator('.server.Leader').click()
    await page.getByText('Make it lead', { exact: true }).click()
    await page.locator('.server.Down').click()
    await page.getByLabel('Speed').selectOption('1')
    await press(page, 'Run')
    await listed(/n5: make it lead.*refused/)
    await page.waitForTimeout(settledMs)
    await listed(new RegExp(`${leader}: propose b$`))
    assert.match(await page.getByLabel('Signs in the marbles').innerText(), /N\s+refused/)
  },
})
