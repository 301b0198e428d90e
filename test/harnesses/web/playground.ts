import { strict as assert } from 'node:assert'
import { readFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { either } from 'fp-ts'
import type { Page } from 'playwright-core'
import { Groups } from '../../../streams/testing/playground/groups.js'
import { scriptOf } from '../../../streams/testing/playground/text.js'
import { scenariosIn } from '../../../streams/testing/scenario/file.js'
import { toNdjson } from '../../../streams/testing/trace/line.js'
import { lineOf, lineWithLengths, resumedLine } from '../../../streams/testing/trace/lineOf.js'
import { presets } from '../../../web/playground/presets.js'
import { typingChecks } from './editor.js'
import { fitsTheWidth, isUsable, laptop, phone } from './looks.js'
import type { Check, Site } from './site.js'

/** The same run in Node. */
const played = (link: string): Groups => {
  const script = scriptOf(link)
  if (either.isLeft(script)) throw script.left
  const playing = new Groups(script.right)
  playing.runUntil(script.right.untilMs)
  return playing
}
const hashInNode = (link: string): string => played(link).hash

const hashIn = async (page: Page): Promise<string> => (await page.locator('.hash').textContent())!
const share = (page: Page): Promise<void> => page.getByRole('button', { name: 'Share' }).click()
const linkIn = (page: Page): string => new URL(page.url()).hash
const leader = (page: Page) => page.locator('.server.Leader')
const goTo = (page: Page, timeMs: number): Promise<void> => page.getByRole('slider').fill(String(timeMs))
const busy = '#seed=3&servers=5&until=2000&800.crash.n1&900.propose.n3.x&1000.restart.n1&1200.wipe.n4&1500.add.n4&1700.cut.n2'

/** What a reader does in the playground, and what must come of it. */
const checks: Readonly<Record<string, Check['check']>> = {
  'a link gives the hash that Node gives': async (page, url) => {
    await page.goto(url + busy)
    assert.equal(await hashIn(page), hashInNode(busy))
  },

  'the controls, the ring, the logs and the marbles fit one screen of a laptop': async (page, url) => {
    await page.setViewportSize(laptop)
    const fits = async (): Promise<void> => {
      const picture = page.getByRole('region', { name: 'The last part of the run as a picture' })
      await picture.waitFor()
      assert.deepEqual(
        await page.evaluate('({ width: document.documentElement.scrollWidth, height: document.documentElement.scrollHeight })'),
        laptop,
      )
      for (const [part, least] of [
        [page.getByRole('slider'), 10],
        [page.locator('.ring').last(), 300 / Math.ceil(Math.sqrt(await page.locator('.ring').count()))],
        [page.getByRole('table'), 90],
        [picture, 250],
      ] as const) {
        const { y, height } = (await part.boundingBox())!
        assert.ok(y >= 0 && y + height <= laptop.height && height >= least, `${String(part)} is at ${y}, and ${height} high`)
      }
    }
    for (const link of [busy, '#servers=9&until=900', '#servers=9&groups=9&until=400']) {
      await page.goto(url + link)
      await page.reload()
      await fits()
    }
    // That with the longest explanation.
    await page.getByLabel('Watch').selectOption(presets.toSorted((a, b) => b.says.length - a.says.length)[0]!.title)
    await fits()
  },

  'a link with a typo stays in the address, where it can be corrected': async (page, url) => {
    await page.goto(`${url}#seed=7&until=900&500.crsh.n1`)
    await page.getByRole('alert').filter({ hasText: '500.crsh.n1' }).waitFor()
    await page.getByRole('region', { name: 'The last part of the run as a picture' }).waitFor()
    assert.equal(linkIn(page), '#seed=7&until=900&500.crsh.n1')
    await page.goto(page.url().replace('crsh', 'crash'))
    await page.locator('.server.Down').waitFor()
  },

  'a scenario opens with CR at the ends of its lines': async (page, url) => {
    await page.goto(url)
    const buffer = Buffer.from(readFileSync('marbles/crashes.marbles', 'utf8').replaceAll('\n', '\r'))
    await page.getByLabel('Open a file').setInputFiles({ name: 'old.marbles', mimeType: 'text/plain', buffer })
    await page.getByText('All rows are as they were written.').first().waitFor()
  },

  'a phone shows every server with its log': async (page, url) => {
    await page.setViewportSize(phone)
    await page.goto(`${url}#servers=9&until=900`)
    await page.getByRole('table').waitFor()
    await fitsTheWidth(page.locator('.server'), 9)
    await fitsTheWidth(page.locator('.log'), 9)
    await fitsTheWidth(page.getByRole('columnheader', { name: /Index$/ }), 2)
  },

  'entries show their index, and the leader its nextIndex and matchIndex of each follower': async (page, url) => {
    const link = '#seed=1&until=800&500.cut.n5&600.propose.n1.x'
    await page.goto(url + link)
    const run = played(link).runs[0]!
    const { role, log } = run.stateOf(run.leader!.id)!
    assert.ok(role._tag === 'Leader' && role.followers.some(({ matchIndex }) => matchIndex < log.lastIndex))
    for (const { id, nextIndex, matchIndex } of role.followers) {
      const row = page.getByRole('row', { name: new RegExp(`^${id} `) })
      await row.waitFor()
      assert.deepEqual((await row.getByRole('cell').allInnerTexts()).slice(4, 6), [`${nextIndex}`, `${matchIndex}`])
      const indexes = Array.from({ length: run.stateOf(id)!.log.lastIndex }, (_, i) => `${i + 1}`)
      assert.deepEqual(await row.locator('.entry small').allInnerTexts(), indexes)
    }
  },

  'the hash and the command line are behind Share': async (page, url) => {
    await page.goto(url + busy)
    const parts = [page.locator('.hash'), page.getByLabel('The same run in Node')] as const
    const areVisible = () => Promise.all(parts.map((part) => part.isVisible()))
    assert.deepEqual(await areVisible(), [false, false])
    await share(page)
    assert.deepEqual(await areVisible(), [true, true])
    assert.equal(hashInNode(/^rxraft sim --link '(.*)'$/.exec(await parts[1].inputValue())![1]!), await hashIn(page))
  },

  'a leader that is crashed by a click has a successor': async (page, url) => {
    await page.goto(`${url}#seed=1&until=400`)
    const first = await leader(page).locator('b').innerText()
    await leader(page).click()
    await page.locator('.server.Down', { hasText: first }).waitFor()
    assert.equal(await leader(page).count(), 0)
    await page.getByLabel('Speed').selectOption('1')
    await page.getByRole('button', { name: 'Run', exact: true }).click()
    await leader(page).waitFor()
    await page.getByRole('button', { name: 'Pause' }).click()
    assert.notEqual(await leader(page).locator('b').innerText(), first)
    assert.equal(await hashIn(page), hashInNode(linkIn(page)))
  },

  'a click on a line cuts one link, and the next one heals it': async (page, url) => {
    await page.goto(`${url}#seed=1&until=400`)
    await page.getByRole('button', { name: 'Cut the link between n2 and n4' }).click()
    assert.match(linkIn(page), /&401\.cut\.n2\.n4$/)
    await page.getByRole('button', { name: 'Heal the link between n2 and n4' }).press('Enter')
    assert.match(linkIn(page), /&402\.heal\.n2\.n4$/)
  },

  'a run is chosen, and links to its page only where the documentation is built': async (page, url) => {
    await page.goto(url)
    await page.getByLabel('Watch').selectOption({ index: 2 })
    assert.equal(await page.locator('a:not([download]), link[rel=help]').count(), 0)
    await page.evaluate(`document.head.insertAdjacentHTML('beforeend', '<link rel="help" href="../docs/raft-in-marbles.html">')`)
    await page.getByLabel('Watch').selectOption('The leader crashes')
    assert.match((await page.getByRole('link', { name: 'More about it' }).getAttribute('href'))!, /\/docs\/raft-in-marbles\.html$/)
    await page.getByLabel('Speed').selectOption('1')
    // n1 is down for only 400 ms, which can pass between two looks at the page.
    await page.waitForFunction(`document.querySelector('[type=range]').value > 500`)
    await page.getByRole('button', { name: 'Pause' }).click()
    await goTo(page, 500)
    await page.locator('.server.Down', { hasText: 'n1' }).waitFor()
  },

  'a machine crashes in all of its groups, and only one of them loses its leader': async (page, url) => {
    const link = '#seed=6&groups=3&until=400'
    await page.goto(url + link)
    assert.equal(await leader(page).count(), 3)
    await page.locator('.server.Leader', { hasText: 'n3' }).click()
    assert.equal(await page.locator('.server.Down', { hasText: 'n3' }).count(), 3)
    assert.equal(await leader(page).count(), 2)
    assert.equal(await hashIn(page), hashInNode(linkIn(page)))
  },

  'a chart keeps the names of its servers on a phone': async (page, url) => {
    await page.setViewportSize({ width: 390, height: 844 })
    await page.goto(url + busy)
    const chart = page.getByRole('region', { name: 'The last part of the run as a picture' })
    for (const scrollLeft of [0, 150, 10_000]) {
      await chart.evaluate((frame, to) => (frame.scrollLeft = to), scrollLeft)
      const { x, width } = (await chart.boundingBox())!
      for (const name of await chart.locator('.name').all()) {
        const box = (await name.boundingBox())!
        assert.ok(box.x >= x && box.x + box.width <= x + width, `${await name.textContent()} is at ${box.x}`)
      }
    }
  },

  'the time goes back, and forward again to the same state': async (page, url) => {
    await page.goto(url + busy)
    const hash = await hashIn(page)
    await goTo(page, 950)
    assert.equal(await hashIn(page), hashInNode(busy.replace('until=2000', 'until=950')))
    await goTo(page, 2_000)
    assert.equal(await hashIn(page), hash)
  },

  'a fork differs only after its fork, and Back leads to the old run': async (page, url) => {
    await page.goto(url + busy)
    const hashes = async (): Promise<ReadonlyArray<string>> => {
      const found: string[] = []
      for (const timeMs of [500, 1_099, 1_101]) {
        await goTo(page, timeMs)
        found.push(await hashIn(page))
      }
      return found
    }
    const old = await hashes()
    await goTo(page, 1_100)
    await page.getByRole('button', { name: /^n5/ }).click()
    assert.match(linkIn(page), /&1101\.crash\.n5$/)
    const fork = await hashes()
    assert.deepEqual(fork.slice(0, 2), old.slice(0, 2))
    assert.notEqual(fork[2], old[2])
    await page.goBack()
    await page.getByText('1,200 ms').waitFor()
    assert.deepEqual(await hashes(), old)
  },

  'a run is saved as a file, and opened again': async (page, url) => {
    await page.goto(url + busy)
    const hash = await hashIn(page)
    await share(page)
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByText('Save as a file').click()])
    const file = await download.path()
    await page.goto(`${url}#seed=9`)
    await page.getByLabel('Open a file').setInputFiles(file)
    await page.getByText(hash).waitFor({ state: 'attached' })
    await page.getByLabel('Open a file').setInputFiles({ name: 'run.txt', mimeType: 'text/plain', buffer: Buffer.from('1200 explode n1') })
    assert.match(await page.getByRole('alert').innerText(), /needs one of these after its time: crash, restart/)
  },

  'a run is saved as a scenario, which does the same': async (page, url) => {
    await page.goto(url + busy)
    const save = page.getByRole('button', { name: 'Save as a scenario' })
    await share(page)
    const [download] = await Promise.all([page.waitForEvent('download'), save.click()])
    assert.equal(download.suggestedFilename(), 'run.marbles')
    await page.getByLabel('Open a file').setInputFiles(await download.path())
    await page.getByText('All rows are as they were written.').waitFor()
    const boxesOf = (selector: string) =>
      page.locator(selector).evaluateAll((all) => all.map((one) => one.getBoundingClientRect().toJSON() as DOMRect))
    const touch = (a: DOMRect, b: DOMRect) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom
    const [labels, roles, gaps] = [await boxesOf('svg text.small'), await boxesOf('svg text.in'), await boxesOf('svg rect.paper[y]')]
    assert.ok(labels.length > 10 && roles.length > 5 && gaps.length > 5)
    assert.deepEqual([...labels.filter((a) => labels.some((b) => touch(a, b))), ...roles.filter((a) => gaps.some((b) => touch(a, b)))], [])
    await page.goto(`${url}#seed=1&until=600&500.crash.n1&500.restart.n1`)
    await page.reload()
    await share(page)
    await save.click()
    assert.match(await page.getByRole('alert').innerText(), /room for one sign in a millisecond/)
  },

  'the diagram of the README is pasted and changed, and a mistake names its line': async (page, url) => {
    const pasted = /import { marbles }[^]*?`\)/.exec(readFileSync('README.md', 'utf8'))![0]
    const editor = page.getByRole('textbox', { name: 'Marbles' })
    await page.goto(url)
    await page.getByRole('button', { name: 'Edit marbles' }).click()
    await page.getByText('All rows are as they were written.').waitFor()
    const picture = page.getByRole('region', { name: 'Your marbles: the picture' }).locator('svg')
    const first = await picture.innerHTML()
    await editor.fill(pasted.replace('n1 timeout  5ms', 'n1 timeout  7ms'))
    await page.getByText('The rows differ.').waitFor()
    assert.notEqual(await picture.innerHTML(), first)
    await editor.fill(pasted.replace('n2 timeout  9ms', 'n2 timeout  9'))
    await page.getByRole('alert').filter({ hasText: 'Line 6: ' }).waitFor()
    assert.equal(await page.locator('.editor .wrong').innerText(), '6')
    await editor.fill(pasted)
    await page.getByText('All rows are as they were written.').waitFor()
    await isUsable(page)
  },

  'a file of scenarios is played and drawn': async (page, url) => {
    await page.goto(url)
    await page.getByLabel('Open a file').setInputFiles('marbles/elections.marbles')
    const [scenario] = scenariosIn(readFileSync('marbles/elections.marbles', 'utf8'))
    await page.getByRole('img', { name: scenario!.title }).waitFor()
    assert.equal(await page.getByText('The rows differ').count(), 0)
    await page.getByRole('button', { name: 'Back to the cluster' }).click()
    await page.getByRole('slider').waitFor()
  },

  'a trace is drawn from its end, and can be moved back': async (page, url) => {
    await page.goto(url)
    const lines = played(busy).runs[0]!.happenings.flatMap((h) => (h._tag === 'Stepped' ? [lineOf(h.step)] : []))
    const file = { name: 'trace.ndjson', mimeType: 'text/plain', buffer: Buffer.from(toNdjson(lines)) }
    await page.getByLabel('Open a file').setInputFiles(file)
    await page.getByRole('img', { name: `to ${lines.at(-1)!.at + 1} ms` }).waitFor()
    await goTo(page, 800)
    await page.getByRole('img', { name: /^From 800 to/ }).waitFor()
    await page.getByRole('button', { name: 'Back to the cluster' }).click()
    await page.getByLabel('Open a file').setInputFiles({ ...file, buffer: Buffer.from('{"at":1}') })
    assert.match(await page.getByRole('alert').innerText(), /^Line 1 is not a line of a trace/)
  },

  'an incident is repeated in the page, and each election is a click away': async (page, url) => {
    await page.goto(url)
    const steps = played(busy).runs[0]!.happenings.flatMap((h) => (h._tag === 'Stepped' && h.at > 100 ? [h.step] : []))
    const begun = new Set<string>()
    const lines = steps.flatMap((step) => {
      const { id } = step.after
      const isFirst = !begun.has(id) && step.event._tag !== 'Started'
      begun.add(id)
      return isFirst
        ? [resumedLine(step.before, step.at, { build: '1.2.3', wallMs: step.at }), lineWithLengths(step)]
        : [lineWithLengths(step)]
    })
    const buffer = Buffer.from(toNdjson(lines))
    await page.getByLabel('Open a file').setInputFiles({ name: 'incident.ndjson', mimeType: 'text/plain', buffer })
    await page.getByText(/^All [\d,]+ steps were repeated here, with the same results \(hash [0-9a-f]{16}\)\.$/).waitFor()
    const election = page.getByRole('button', { name: /leads in term/ }).last()
    const at = Number((await election.innerText()).split(' ')[0]!.replace(',', ''))
    await election.click()
    await page.getByRole('img', { name: new RegExp(`^From ${at - 20} to`) }).waitFor()
    await page.getByRole('button', { name: 'Step back' }).click()
    assert.equal(await page.getByRole('img', { name: new RegExp(`^From ${at - 20} to`) }).count(), 0)
  },

  'the keyboard is enough': async (page, url) => {
    await page.goto(`${url}#seed=1&until=400`)
    await page.getByRole('radio', { name: 'Crash or restart' }).focus()
    await page.keyboard.press('ArrowRight')
    assert.equal(await page.getByRole('radio', { name: 'Cut off or heal' }).isChecked(), true)
    await page.keyboard.press('Tab')
    await page.keyboard.press('Enter')
    assert.match(linkIn(page), /&401\.cut\.n1$/)
  },

  'nothing moves by itself where a reader wants no motion': async (page, url) => {
    await page.emulateMedia({ reducedMotion: 'reduce' })
    await page.goto(url)
    await page.getByRole('button', { name: 'Run', exact: true }).waitFor()
  },
}

/** It is opened as a file, since it needs no server. */
export const playground: Site = {
  name: 'playground',
  open: (folder) => Promise.resolve({ url: `${pathToFileURL(folder).href}/index.html`, close: () => Promise.resolve() }),
  checks: Object.entries({ ...checks, ...typingChecks }).map(([name, check]) => ({ name: `playground: ${name}`, check })),
}
