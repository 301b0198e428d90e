import { strict as assert } from 'node:assert'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { concatMap, exhaustMap, from, lastValueFrom, takeUntil, timer } from 'rxjs'
import { run } from '../../e2e/processes.js'
import { leaderOn, serving, shardsSettled, verdictOn } from './dashboard.js'
import { laptop } from './looks.js'
import { openShop } from './store/shop.js'

/*
 * `npm run harness -- web --pictures` makes the pictures of the pages in docs/, from real servers.
 * Run it on a quiet machine, because they show its latencies.
 */

const shoot = (page: Page, name: string) => page.screenshot({ path: join('docs', `${name}.png`) })

/** Writes keys with these prefixes for a minute, in waves. */
const writing = (url: string, prefixes: ReadonlyArray<string>) => {
  const put = (n: number) =>
    fetch(`${url}/v1/kv/${encodeURIComponent(`${prefixes[n % prefixes.length]}${n % 700}`)}`, {
      method: 'PUT',
      body: `{"stock":${n % 97}}`,
    })
  const wave = (tick: number) => Array.from({ length: Math.round(2.5 + 1.4 * Math.sin(tick / 30)) }, (_, i) => tick * 4 + i)
  return lastValueFrom(
    timer(0, 100).pipe(
      exhaustMap((tick) => from(wave(tick)).pipe(concatMap(put))),
      takeUntil(timer(62_000)),
    ),
  )
}

/** The dashboard of three servers, and then the incident of their leader's end. */
const ofCluster = async (page: Page, playground: string): Promise<void> => {
  const ids = ['n1', 'n2', 'n3']
  const { servers, directory, close } = await serving(ids)
  try {
    await page.goto(servers.urlOf('n1'))
    await writing(servers.urlOf('n1'), ['product/'])
    await page.getByRole('button', { name: 'Read' }).click()
    await page.getByText('keys at revision').waitFor()
    await verdictOn(page, /^Healthy/)
    await shoot(page, 'kv/dashboard')
    const leader = await leaderOn(page).innerText()
    const others = ids.filter((id) => id !== leader)
    await page.goto(servers.urlOf(others[0]!))
    await servers.end(leader)
    await leaderOn(page).filter({ hasNotText: leader }).waitFor()
    await lastValueFrom(timer(2_000))
    const { code, stderr } = await run(['incident', ...others, '--out', 'incident.ndjson'], { cwd: directory })
    assert.equal(code, 0, stderr)
    await page.goto(playground)
    await page.getByLabel('Open a file').setInputFiles(join(directory, 'incident.ndjson'))
    await page
      .getByRole('button', { name: /stands for election/ })
      .first()
      .click()
    await page.locator('main').screenshot({ path: join('docs', 'incident.png') })
  } finally {
    await close()
  }
}

const ofShards = async (page: Page): Promise<void> => {
  const { servers, close } = await serving(['n1', 'n2', 'n3', 'n4', 'n5'], {}, '--shards', '/users/,/events/')
  try {
    await page.goto(servers.urlOf('n1'))
    await shardsSettled(page)
    await writing(servers.urlOf('n1'), ['/users/', '/events/', 'config/'])
    await page.getByRole('button', { name: 'Read' }).click()
    await verdictOn(page, /^Healthy/)
    await shoot(page, 'kv/shards')
  } finally {
    await close()
  }
}

/** The dashboard of a store, in which a reducer begins to throw. */
export const pictureOfStore = async (browser: Browser): Promise<void> => {
  const page = await browser.newPage({ viewport: { ...laptop, height: 734 } })
  const { url, perform, close } = await openShop()
  try {
    await page.goto(url)
    await perform(['trade', 100])
    await lastValueFrom(timer(40_000))
    await perform(['refund'])
    await lastValueFrom(timer(25_000))
    await verdictOn(page, /^Degraded/)
    await shoot(page, 'store-dashboard')
  } finally {
    await close()
    await page.close()
  }
}

export const pictures = async (browser: Browser, playground: string): Promise<void> => {
  const page = await browser.newPage({ viewport: laptop })
  await page.goto(
    `${playground}#seed=3&until=1217&820.crash.n3&1090.propose.n1.x&1120.restart.n3&1150.cut.n2&1170.propose.n1.y&1209.propose.n1.z`,
  )
  await shoot(page, 'playground')
  await Promise.all([ofCluster(page, playground), ofShards(await browser.newPage({ viewport: laptop }))])
}
