/** Uses a running copy of examples/tracker in Chromium, through the troubles that its users meet. */
/* global sessionStorage, navigator, document, MutationObserver */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { from, lastValueFrom, mergeMap } from 'rxjs'

const enter = async (tab, label, text) => {
  await tab.getByLabel(label, { exact: true }).fill(text)
  await tab.getByLabel(label, { exact: true }).press('Enter')
}

const file = (tab, title) => enter(tab, 'What needs to be done?', title)
const shows = (tab, status, timeout) => tab.getByRole('status').getByText(status, { exact: true }).waitFor({ timeout })
const rowsOf = (tab) => tab.locator('.list a')

const logIn = async (profile, name, url = '/') => {
  const tab = await profile.newPage()
  await tab.goto(url)
  await enter(tab, 'Your name', name)
  await shows(tab, 'Live')
  return tab
}

/** The tab of a user who has a team of the same name. */
const withTeam = async (profile, name, url) => {
  const tab = await logIn(profile, name, url)
  await enter(tab, 'New team', name)
  await tab.getByText('There are no such issues.').waitFor()
  await shows(tab, 'Live')
  return tab
}

/** The count comes from the server, and a second try of an edit would be declined with an alert. */
const isSavedOnce = async (tab, title) => {
  await shows(tab, 'Live')
  await tab.getByRole('link', { name: 'To do 1', exact: true }).waitFor()
  assert.deepEqual([await rowsOf(tab).allTextContents(), await tab.getByRole('alert').allTextContents()], [[title], []])
}

/** Scrolls to the end of the list until it has so many rows. */
const scrollTo = (tab, count) =>
  tab.waitForFunction((wanted) => {
    const rows = document.querySelectorAll('.list a')
    if (rows.length < wanted) document.documentElement.scrollIntoView(false)
    return rows.length >= wanted
  }, count)

/** Lets a story take the connections of a profile away, and give them back. */
const switchableLink = async (profile) => {
  const open = new Set()
  let isUp = true
  await profile.routeWebSocket(/\/store$/, (socket) => {
    if (!isUp) return socket.close()
    open.add(socket)
    return socket.connectToServer()
  })
  return (up) => {
    isUp = up
    return Promise.all(up ? [] : [...open].map((socket) => socket.close()))
  }
}

const stories = {
  'work offline: an issue with comments, a new title, a member, and a delete': async (profile) => {
    const link = await switchableLink(profile)
    const tab = await withTeam(profile, 'hal')
    await link(false)
    await file(tab, 'Written offline')
    await rowsOf(tab).click()
    const texts = ['one', 'two', 'three', 'four', 'five']
    for (const text of texts) await enter(tab, 'Write a comment', text)
    await enter(tab, 'New title', 'Renamed offline')
    await enter(tab, 'New member', 'ida')
    await shows(tab, 'Offline · 8 not saved yet')
    const isAllThere = async () => {
      await tab.getByRole('heading', { name: 'Renamed offline' }).waitFor()
      await tab.getByRole('button', { name: 'Remove ida' }).waitFor()
      await tab.locator('.comments li').nth(4).waitFor()
      assert.deepEqual(await tab.locator('.comments li p').allTextContents(), texts.toReversed())
      assert.deepEqual(await tab.locator('aside a').allTextContents(), ['hal'])
    }
    await isAllThere()
    await link(true)
    await shows(tab, 'Live')
    await tab.reload()
    await shows(tab, 'Live')
    await isAllThere()
    tab.on('dialog', (dialog) => dialog.accept())
    await tab.getByRole('button', { name: 'Delete' }).click()
    await tab.getByRole('link', { name: 'To do 0', exact: true }).waitFor()
    assert.equal(await rowsOf(tab).count(), 0)
  },

  'offline, in a list and an issue that no server has sent': async (profile) => {
    const link = await switchableLink(profile)
    const tab = await logIn(profile, 'ivy')
    await link(false)
    await enter(tab, 'New team', 'ivy')
    await file(tab, 'In a new team')
    await rowsOf(tab).click()
    await tab.getByText('may have more comments').waitFor()
    await tab.goBack()
    await link(true)
    await isSavedOnce(tab, 'In a new team')
  },

  'a declined edit shows its text': async (profile) => {
    const tab = await withTeam(profile, 'joe')
    await enter(tab, 'New team', 'acme')
    await tab.getByRole('alert').getByText('“acme” was not saved. The team acme exists.').waitFor()
  },

  'a name with marks, at localhost, and a link with a query while offline': async (profile, { port }) => {
    const tab = await withTeam(profile, 'राहुल', `http://localhost:${port}/`)
    await tab.evaluate(() => navigator.serviceWorker.ready)
    await profile.route('**', (route) => route.abort())
    await profile.setOffline(true)
    await tab.goto(`http://localhost:${port}/?from=mail`)
    await tab.getByRole('button', { name: 'Log out' }).waitFor()
  },

  'a silent cut': async (profile) => {
    const open = new Set()
    await profile.routeWebSocket(/\/store$/, (socket) => {
      open.add(socket)
      socket.connectToServer().onMessage((message) => open.has(socket) && socket.send(message))
    })
    const tab = await withTeam(profile, 'cleo')
    open.clear()
    await file(tab, 'In a tunnel')
    await shows(tab, 'No answer · 1 not saved yet', 10_000)
    await isSavedOnce(tab, 'In a tunnel')
  },

  'an expired session': async (profile) => {
    const tab = await withTeam(profile, 'dan')
    await tab.evaluate(() => sessionStorage.setItem('token', `dan:${Date.now() + 25_000}`))
    await tab.reload()
    // The session must expire while the tab is connected, and has no earlier command left to confirm.
    await shows(tab, 'Live')
    await tab.getByText('Your session has expired').waitFor()
    await file(tab, 'After hours')
    await shows(tab, 'Offline · 1 not saved yet')
    await tab.getByRole('button', { name: 'Log in again' }).click()
    await isSavedOnce(tab, 'After hours')
  },

  'a logout in one of two tabs': async (profile) => {
    const tabs = [await withTeam(profile, 'eve'), await logIn(profile, 'eve')]
    const otherUser = await withTeam(profile, 'fay')
    await tabs[0].getByRole('button', { name: 'Log out' }).click()
    for (const tab of tabs) await tab.getByLabel('Your name').waitFor()
    assert.doesNotMatch(JSON.stringify(await otherUser.evaluate(() => globalThis.indexedDB.databases())), /eve/)
    await file(otherUser, 'Still here')
    await isSavedOnce(otherUser, 'Still here')
  },

  '500 scrolled rows under writes': async (profile, { fill }) => {
    const linksOf = (tab) => rowsOf(tab).evaluateAll((links) => links.map(({ hash }) => hash))
    await fill(800)
    const tab = await logIn(profile, 'ben')
    await Promise.all([scrollTo(tab, 500), fill(30)])
    const lengths = await tab.evaluateHandle(() => {
      const seen = []
      new MutationObserver(() => seen.push(document.querySelectorAll('.list a').length)).observe(document, {
        childList: true,
        subtree: true,
      })
      return seen
    })
    const before = await linksOf(tab)
    await fill(60)
    const writer = await logIn(profile, 'ann')
    await file(writer, 'The newest')
    await rowsOf(tab).getByText('The newest').waitFor()
    const after = await linksOf(tab)
    await scrollTo(writer, after.length)
    assert.deepEqual(after, (await linksOf(writer)).slice(0, after.length))
    assert.equal(new Set(after).size, after.length)
    assert.ok(Math.min(...(await lengths.jsonValue())) >= before.length - 30, 'The list has collapsed.')
  },

  'a save under Vite': (profile, { project, withVite }) =>
    withVite(async (url) => {
      await profile.addInitScript(() => {
        globalThis.sockets = []
        globalThis.WebSocket = class extends globalThis.WebSocket {
          position = globalThis.sockets.push(this)
        }
      })
      const tab = await withTeam(profile, 'gus', url)
      appendFileSync(join(project, 'page/session.ts'), "notify('The file was saved.')\n")
      await tab.getByText('The file was saved.').waitFor()
      await shows(tab, 'Live')
      const countOpen = () =>
        globalThis.sockets.filter((socket) => socket.url.endsWith('/store') && socket.readyState <= socket.OPEN).length
      assert.equal(await tab.evaluate(countOpen), 1)
    }),
}

/** `browserName` is a program. Each story has a profile of its own. */
export const checkTrackerPages = async (browserName, site) => {
  const browser = await chromium.launch({ executablePath: execFileSync('which', [browserName], { encoding: 'utf8' }).trim() })
  const failures = []
  const play = async ([name, story]) => {
    const fail = (error) => failures.push(`${name}: ${error.message}`)
    const profile = await browser.newContext({ baseURL: `http://127.0.0.1:${site.port}` })
    profile.setDefaultTimeout(90_000)
    profile.on('weberror', (event) => fail(event.error()))
    await story(profile, site).catch(fail)
    await profile.close()
  }
  try {
    // Two at a time, because the silent cut only waits.
    await lastValueFrom(from(Object.entries(stories)).pipe(mergeMap(play, 2)))
    assert.deepEqual(failures, [])
  } finally {
    await browser.close()
  }
}
