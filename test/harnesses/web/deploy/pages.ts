import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chromium } from 'playwright-core'
import { addShows } from '../../../../examples/tickets/admin.js'
import { fill } from '../../../../examples/tickets/fill.js'
import { settingsOf } from '../../../../examples/tickets/settings.js'
import { load } from './load.js'
import { say, type Site } from './site.js'
import { openTab } from './tab.js'

/**
 * Takes examples/tickets from version 1 to 2, under load and with pages in Chromium: first with a migration that
 * throws, then back, then with the mended one. True if no request has failed, and no page has thrown.
 */
export const runPages = async (site: Site, rows: number): Promise<boolean> => {
  const settings = settingsOf({ PEERS: site.peers })
  await site.deployByKills('first', false)
  say(`Imports ${rows} bookings.`)
  await fill(settings, rows)
  say('Opens the pages.')
  await addShows(settings, 'box/opened', [{ id: 'hamlet', title: 'Hamlet', seats: 36, holdSeconds: 86_400 }])

  const browser = await chromium.launch({ executablePath: execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim() })
  const errors: string[] = []
  const [origin] = site.origins as [string]
  const old = await openTab(browser, origin, 'ann', errors)
  const offline = await openTab(browser, origin, 'cleo', errors)
  await offline.shows('Online')
  await offline.setOffline(true)
  const endLoad = load(site, 'hamlet')

  await site.deploy('broken')
  await site.all('the migration has failed', ({ version, activation }) => version === 1 && activation?._tag === 'Failed')
  await site.rxraft('status')
  const young = await openTab(browser, origin, 'guest-1', errors, '/v2.js')
  await young.shows('This version is not active yet')
  await old.click('Seat 13, free')
  await old.shows(/^Online$/)
  await offline.click('Seat 20, free')

  await site.deploy('first')
  await site.all('no activation is left', ({ version, activation }) => version === 1 && activation === null)

  await site.deploy('migrating')
  await site.all('version 2 is active', ({ version }) => version === 2)

  say('The new page shows the migrated rows. The old pages keep their state, and lose no command.')
  await young.shows('row A, seat 1: paid')
  await old.shows('There is a new version')
  await old.shows('Hamlet, seat 13: held')
  await old.click('Reload')
  await old.shows('row B, seat 1: held')
  await offline.shows('Offline, 1 to send (saved here)')
  await offline.setOffline(false)
  await offline.click('Reload')
  await offline.shows(/^Online$/)
  await offline.shows('row B, seat 8: held')

  const [id] = /[\da-f-]{36}/.exec(await site.rxraft('state', 'box', 'bookings', '--by', 'owner', '--is', 'ann'))!
  await site.rxraft('dispatch', 'box/paid', JSON.stringify(id), '--as', 'ann')
  await old.shows('row B, seat 1: paid')
  assert.match(await site.rxraft('state', 'box', 'bookings', '--from', 'past', '--count'), new RegExp(`\\b${rows}\\b`))

  const { requests, failures, longestMs } = await endLoad()
  await browser.close()
  say(
    `${failures} of ${requests} requests failed. The longest read took ${longestMs.reads} ms, and the longest write ${longestMs.writes} ms.`,
  )
  say(`The pages threw ${errors.length} errors. ${errors.join(' ')}`)
  return failures + errors.length === 0
}
