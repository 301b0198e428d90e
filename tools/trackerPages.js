/** Uses a running copy of examples/tracker in Chromium, through the troubles that its users meet. */
/* global sessionStorage, navigator, document, location, MutationObserver */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { chromium } from 'playwright-core'
import { from, lastValueFrom, mergeMap } from 'rxjs'

const enter = async (tab, label, text) => {
  await tab.getByLabel(label, { exact: true }).fill(text)
  await tab.getByLabel(label, { exact: true }).press('Enter')
}

const file = (tab, title) => enter(tab, 'What needs to be done?', title)
const shows = (tab, status, timeout) => tab.getByRole('status').getByText(status, { exact: true }).waitFor({ timeout })
const rowsOf = (tab) => tab.locator('.list a')
const comment = (tab, text) => enter(tab, 'Write a comment', text)
const commentsOf = (tab) => tab.locator('.comments li p').allTextContents()

/** A page follows a query for a second after its last use. This waits well beyond that. */
const outlastGrace = () => pause(3_000)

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

/** Fails unless the whole part is on the screen, and nothing covers it. */
const isInView = async (part) => {
  const isSeen = (element) => {
    const { left, top, right, bottom } = element.getBoundingClientRect()
    const middle = (left + right) / 2
    return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint(middle, y)))
  }
  assert.ok(await part.evaluate(isSeen), `"${await part.textContent()}" is out of view: ${JSON.stringify(await part.boundingBox())}`)
}

/** Lets a story take the connections of a profile or a tab away, and give them back. */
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
    for (const text of texts) await comment(tab, text)
    await tab.getByRole('button', { name: 'Rename' }).click()
    await enter(tab, 'New title', 'Renamed offline')
    await enter(tab, 'New member', 'ida')
    await shows(tab, 'Offline · 8 not saved yet')
    const isAllThere = async () => {
      await tab.getByRole('heading', { name: 'Renamed offline' }).waitFor()
      await tab.getByRole('button', { name: 'Remove ida' }).waitFor()
      await tab.locator('.comments li').nth(4).waitFor()
      assert.deepEqual(await commentsOf(tab), texts.toReversed())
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

  'a declined edit names its issue after a reload': async (profile) => {
    const other = await withTeam(profile, 'kim')
    await file(other, 'Soon gone')
    await isSavedOnce(other, 'Soon gone')
    await rowsOf(other).click()
    const phone = await profile.browser().newContext()
    const link = await switchableLink(phone)
    const tab = await logIn(phone, 'kim', other.url())
    await tab.getByRole('heading', { name: 'Soon gone' }).waitFor()
    await link(false)
    await comment(tab, 'Too late')
    await outlastGrace()
    other.on('dialog', (dialog) => dialog.accept())
    await other.getByRole('button', { name: 'Delete' }).click()
    await other.getByRole('link', { name: 'To do 0', exact: true }).waitFor()
    await tab.reload()
    await shows(tab, 'Offline · 1 not saved yet')
    await link(true)
    assert.match(await tab.getByRole('alert').textContent(), /^Your comment on “Soon gone” \(“Too late”\) was not saved\./)
    await phone.close()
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
      const path = join(project, 'page/session.ts')
      const source = readFileSync(path, 'utf8')
      writeFileSync(path, `${source}notify('The file was saved.')\n`)
      // The file runs before and after the reload, and the tab keeps both notices.
      await tab.getByText('The file was saved.').first().waitFor()
      await shows(tab, 'Live')
      const countOpen = () =>
        globalThis.sockets.filter((socket) => socket.url.endsWith('/store') && socket.readyState <= socket.OPEN).length
      assert.equal(await tab.evaluate(countOpen), 1)
      writeFileSync(path, source) // The next `npm start` builds the page from it.
    }),
}

/** Two tabs of one user, which show the same issue. */
const twoTabsAtIssue = async (profile, name) => {
  const first = await withTeam(profile, name)
  await file(first, 'Shared')
  await isSavedOnce(first, 'Shared')
  await rowsOf(first).click()
  const second = await logIn(profile, name, first.url())
  await second.getByRole('heading', { name: 'Shared' }).waitFor()
  await outlastGrace()
  return [first, second]
}

/** The tab of a user whose team has 120 issues. */
const withLongList = async (profile, name) => {
  const tab = await withTeam(profile, name)
  await tab.getByLabel('What needs to be done?').evaluate((field) => {
    for (let i = 1; i <= 120; i++) {
      field.value = `Issue ${i}.`
      field.form.requestSubmit()
    }
  })
  await tab.getByRole('link', { name: 'To do 120', exact: true }).waitFor()
  return tab
}

/** Writes comments offline in two tabs in turns. `meanwhile` runs before the connections return. */
const writeInTurns = (meanwhile) => async (profile, _, name) => {
  const link = await switchableLink(profile)
  const tabs = await twoTabsAtIssue(profile, name)
  await link(false)
  const texts = ['one', 'two', 'three', 'four', 'five', 'six']
  for (const [i, text] of texts.entries()) await comment(tabs[i % 2], text)
  await outlastGrace()
  await meanwhile(tabs[0])
  await link(true)
  await tabs[1].locator('.comments li').nth(5).waitFor()
  await shows(tabs[1], 'Live')
  assert.deepEqual(await commentsOf(tabs[1]), texts.toReversed())
}

/** Each of these runs on a laptop and on a phone, and gets a name that no other story uses. */
const storiesForEachScreen = {
  'a title stays in its team when its author joins another one': async (profile, _, name) => {
    await (await withTeam(profile, name)).close()
    const tab = await logIn(profile, name)
    await tab.getByLabel('What needs to be done?').fill('A secret')
    const other = await withTeam(profile, `a-${name}`)
    await enter(other, 'New member', name)
    await tab.getByRole('link', { name: `a-${name}` }).waitFor()
    await outlastGrace()
    await tab.getByLabel('What needs to be done?').press('Enter')
    await isSavedOnce(tab, 'A secret')
    assert.deepEqual([await tab.locator('main h1').textContent(), await rowsOf(other).count()], [name, 0])
  },

  'a logout asks about the edits of another tab': async (profile, _, name) => {
    const link = await switchableLink(profile)
    const [writer, tab] = await twoTabsAtIssue(profile, name)
    await link(false)
    await comment(writer, 'Not sent yet')
    await outlastGrace()
    const questions = []
    tab.on('dialog', (dialog) => {
      questions.push(dialog.message())
      return dialog.dismiss()
    })
    await tab.getByRole('button', { name: 'Log out' }).click()
    await outlastGrace()
    assert.match(questions.join(), /not sent yet/)
    await link(true)
    await tab.locator('.comments').getByText('Not sent yet').waitFor()
    await shows(writer, 'Live')
    await outlastGrace()
    await tab.getByRole('button', { name: 'Log out' }).click()
    await writer.getByLabel('Your name').waitFor()
    assert.deepEqual([questions.length, new URL(writer.url()).hash], [1, ''])
  },

  'an issue that is opened offline stays, with its unfinished comment': async (profile, _, name) => {
    const link = await switchableLink(profile)
    const tab = await withTeam(profile, name)
    await file(tab, 'Read on the train')
    await isSavedOnce(tab, 'Read on the train')
    await link(false)
    await shows(tab, 'Offline')
    await rowsOf(tab).click()
    await tab.getByLabel('Write a comment').fill('Half a thought')
    for (const isUp of [false, true]) {
      await link(isUp)
      await shows(tab, isUp ? 'Live' : 'Offline')
      await outlastGrace()
      assert.ok(await tab.getByRole('heading', { name: 'Read on the train' }).isVisible(), 'The issue has vanished.')
      assert.equal(await tab.getByLabel('Write a comment').inputValue(), 'Half a thought')
    }
  },

  'unsent text stays with its team and its issue, also after a reload or a delete': async (profile, _, name) => {
    const [tab, other] = await twoTabsAtIssue(profile, name)
    await tab.getByLabel('Write a comment').fill('Half a thought')
    await tab.goBack()
    await tab.getByLabel('What needs to be done?').fill('A secret')
    await enter(tab, 'New team', `z-${name}`)
    await tab.getByRole('heading', { name: `z-${name}` }).waitFor()
    assert.equal(await tab.getByLabel('What needs to be done?').inputValue(), '')
    await tab.goBack()
    await tab.reload()
    await rowsOf(tab).waitFor()
    assert.equal(await tab.getByLabel('What needs to be done?').inputValue(), 'A secret')
    await rowsOf(tab).click()
    assert.equal(await tab.getByLabel('Write a comment').inputValue(), 'Half a thought')
    other.on('dialog', (dialog) => dialog.accept())
    await other.getByRole('button', { name: 'Delete' }).click()
    await tab.getByText('You have not sent this comment: Half a thought').waitFor()
  },

  'a long comment that is declined shows its reason first, and outlasts a reload': async (profile, _, name) => {
    const other = await withTeam(profile, name)
    await file(other, 'Shared')
    await isSavedOnce(other, 'Shared')
    await rowsOf(other).click()
    const tab = await profile.newPage()
    const link = await switchableLink(tab)
    await tab.goto(other.url())
    await enter(tab, 'Your name', name)
    await tab.getByRole('heading', { name: 'Shared' }).waitFor()
    await link(false)
    other.on('dialog', (dialog) => dialog.accept())
    await other.getByRole('button', { name: 'Delete' }).click()
    await other.getByRole('link', { name: 'To do 0', exact: true }).waitFor()
    const text = 'A long story. '.repeat(130).trim()
    await comment(tab, text)
    await link(true)
    await tab.getByRole('alert').waitFor()
    await tab.reload()
    await isInView(tab.getByRole('button', { name: 'Dismiss' }))
    assert.match(await tab.getByRole('alert').textContent(), new RegExp(`^Your comment on “Shared” was not saved.*Dismiss “${text}”$`))
  },

  'an offline tab counts the edits of the others': async (profile, _, name) => {
    const link = await switchableLink(profile)
    const [writer, tab] = await twoTabsAtIssue(profile, name)
    await link(false)
    await comment(writer, 'Not sent yet')
    await tab.getByText('Your other tabs have 1 more to send.').waitFor()
  },

  'the status and a notice are in view, and name the issue': async (profile, _, name) => {
    const other = await withLongList(profile, name)
    const tab = await profile.newPage()
    const link = await switchableLink(tab)
    await tab.goto('/')
    await enter(tab, 'Your name', name)
    for (const one of [tab, other]) await rowsOf(one).getByText('Issue 120.').click()
    await outlastGrace()
    await link(false)
    await tab.getByLabel('Status').selectOption('done')
    await tab.goBack()
    await rowsOf(tab).nth(30).scrollIntoViewIfNeeded()
    await outlastGrace()
    await shows(tab, 'Offline · 1 not saved yet')
    await isInView(tab.getByRole('status'))
    await isInView(tab.getByRole('status').getByText('Issue 120.'))
    other.on('dialog', (dialog) => dialog.accept())
    await other.getByRole('button', { name: 'Delete' }).click()
    await other.getByRole('link', { name: 'To do 119', exact: true }).waitFor()
    await link(true)
    await tab.getByRole('alert').waitFor()
    await scrollTo(tab, 119)
    await tab.getByRole('button', { name: 'Log out' }).scrollIntoViewIfNeeded()
    await outlastGrace()
    await isInView(tab.getByRole('alert'))
    assert.match(await tab.getByRole('alert').textContent(), /“Issue 120\.” was not saved\. This issue does not exist\./)
  },

  'offline comments of two tabs keep their order': writeInTurns(() => undefined),

  'offline comments keep their order if one of their tabs is closed': writeInTurns((tab) => tab.close().then(outlastGrace)),

  'Back keeps the place in a list': async (profile, _, name) => {
    const tab = await withLongList(profile, name)
    await scrollTo(tab, 120)
    const row = rowsOf(tab).getByText('Issue 15.')
    await row.scrollIntoViewIfNeeded()
    const before = await row.boundingBox()
    for (const goBack of [() => tab.goBack(), () => tab.getByRole('link', { name: `← ${name}` }).click()]) {
      await row.click()
      await outlastGrace()
      await isInView(tab.getByRole('heading', { name: 'Issue 15.' }))
      await goBack()
      await outlastGrace()
      assert.deepEqual([await rowsOf(tab).count(), await row.boundingBox()], [120, before])
    }
  },

  'a new team opens, and Rename begins with the title': async (profile, _, name) => {
    const tab = await withTeam(profile, name)
    await enter(tab, 'New team', `z-${name}`)
    await outlastGrace()
    assert.equal(await tab.locator('main h1').textContent(), `z-${name}`)
    await file(tab, 'A tpyo')
    await rowsOf(tab).click()
    await tab.getByRole('button', { name: 'Rename' }).click()
    assert.equal(await tab.getByLabel('New title').inputValue(), 'A tpyo')
  },

  'a wrong link and too many edits get plain words': async (profile, _, name) => {
    const link = await switchableLink(profile)
    const tab = await withTeam(profile, name)
    await tab.evaluate(() => (location.hash += '&issue=cut-off'))
    await outlastGrace()
    assert.deepEqual(await tab.locator('.note:visible').allTextContents(), ['There is nothing at this address.'])
    await tab.goBack()
    await link(false)
    await tab.getByLabel('What needs to be done?').evaluate((field) => {
      for (let i = 1; i <= 1_001; i++) {
        field.value = `Issue ${i}`
        field.form.requestSubmit()
      }
    })
    assert.equal(await tab.getByRole('alert').textContent(), 'The issue “Issue 1001” was not saved. Try again later. Dismiss')
  },
}

/** No other story can run beside this one. */
const reloadWhileHung = async (profile, { whileHung }, name) => {
  const tab = await withTeam(profile, name)
  await file(tab, 'Seen before')
  await isSavedOnce(tab, 'Seen before')
  await tab.evaluate(() => navigator.serviceWorker.ready)
  await outlastGrace()
  await whileHung(async () => {
    await tab.reload({ timeout: 10_000 })
    await rowsOf(tab).getByText('Seen before').waitFor({ timeout: 10_000 })
    await shows(tab, 'Live')
  })
}

/** A laptop and a phone. */
export const screens = [
  { width: 1_280, height: 720 },
  { width: 390, height: 844 },
]

/** `browserName` is a program. Each story has a profile of its own. The groups of stories run one after another. */
const playStories = async (browserName, site, viewport, ...groups) => {
  const browser = await chromium.launch({ executablePath: execFileSync('which', [browserName], { encoding: 'utf8' }).trim() })
  const failures = []
  let users = 0
  const play = async ([name, story]) => {
    const fail = (error) => failures.push(`${name}, at ${viewport.width} px: ${error.message}`)
    const profile = await browser.newContext({ baseURL: `http://127.0.0.1:${site.port}`, viewport })
    profile.setDefaultTimeout(90_000)
    profile.on('weberror', (event) => fail(event.error()))
    await story(profile, site, `user${viewport.width}-${++users}`).catch(fail)
    await profile.close()
  }
  try {
    // Two at a time, because many stories mostly wait.
    for (const group of groups) await lastValueFrom(from(Object.entries(group)).pipe(mergeMap(play, 2)))
    assert.deepEqual(failures, [])
  } finally {
    await browser.close()
  }
}

/** Plays the stories that are the same on each screen. */
export const checkTrackerPages = (browserName, site) => playStories(browserName, site, screens[0], stories)

/** Plays the other stories on one of the `screens`. */
export const checkTrackerScreen = (browserName, site, screen) =>
  playStories(browserName, site, screen, storiesForEachScreen, { 'a reload while the replica of the page hangs': reloadWhileHung })
