import { internalsOfStore } from '../../internals.js'
import { partLength } from '../../serve/framing.js'
import { grown } from '../../../../testing/simulate/faults/fault.js'
import { oneOf, type NumberRange, whole } from '../../../../testing/simulate/random.js'
import type { Cluster } from '../cluster/cluster.js'
import { type Browser, tokenOf } from '../users/browser.js'
import type { Page } from '../users/page.js'
import type { StoreFault } from './fault.js'

type Act = (browser: Browser, cluster: Cluster, random: () => number, forMs: number) => boolean | Promise<boolean>

const offline: Act = async (browser, { run, operator }, random, forMs) => {
  const { name, link } = browser
  if (link.outage !== null) return false
  const wasConnected = link.ends.size > 0
  run.story.tell('fault', `${name} is offline`)
  link.outage = random() < 0.7 ? 'reset' : 'silent'
  link.cut(link.outage)
  await operator.sleep(random() < 0.5 ? 1 : forMs)
  link.outage = null
  if (random() < 0.5) browser.page?.notify('online')
  run.story.tell('fault', `is over: ${name} is offline`)
  return wasConnected
}

/** Connections break again and again while a command is in flight. Its retry often overtakes the first try. */
const flakyPage: Act = async (browser, { run, operator }, random, forMs) => {
  const { name, link } = browser
  const endsAt = run.time.now + forMs
  const isBusy = (): boolean => browser.pending > 0 && link.ends.size > 0
  let resets = 0
  while (run.time.now < endsAt && (await operator.until(isBusy, endsAt - run.time.now, 10))) {
    await operator.sleep(whole(random, { min: 1, max: oneOf(random, [20, 20, 100]) }))
    run.story.tell('fault', `the connection of ${name} is reset`)
    const { pending } = browser
    const release = link.resetAtPage()
    resets++
    await operator.until(() => browser.pending < pending, whole(random, { min: 0, max: 3_000 }), 10)
    release()
    await operator.until(() => browser.pending === 0, 1_000, 10)
  }
  return resets > 0
}

const reload: Act = (browser, { run }) => {
  run.story.tell('fault', `${browser.name} reloads the page`)
  browser.reload()
  return true
}

/** A connection that has lasted for so many heartbeats makes progress, however much it has to carry. */
const steadyHeartbeats = 20

/** The link carries one part of a message in each heartbeat, or four, until the page has caught up in spite of it. */
const slowPage: Act = async (browser, cluster, random, forMs) => {
  const { name, link } = browser
  const { run, operator, app } = cluster
  const { heartbeatMs = 10_000 } = app.serve!
  if (link.bytesPerMs < Infinity) return false
  const hadEffect = grown(() => link.sentBytes)
  link.bytesPerMs = Math.ceil((partLength / heartbeatMs) * oneOf(random, [1, 1, 4]))
  run.story.tell('fault', `the link of ${name} carries ${link.bytesPerMs} kB a second`)
  await operator.sleep(forMs)
  const lacking = browser.catchingUp()
  await cluster.waitFor(() => (run.time.now - link.connectedAt > Math.min(steadyHeartbeats * heartbeatMs, 60_000) ? [] : lacking()))
  link.bytesPerMs = Infinity
  run.story.tell('fault', `is over: the link of ${name} is slow`)
  return hadEffect()
}

/** It lasts until the page has caught up in spite of it. */
const hungDatabase: Act = async (browser, cluster, _, forMs) => {
  const { name, data } = browser
  if (data.isHung) return false
  const hadEffect = grown(() => data.delays)
  data.isHung = data.hasFailed = true
  cluster.run.story.tell('fault', `the IndexedDB of ${name} hangs`)
  await cluster.operator.sleep(forMs)
  await cluster.waitFor(browser.catchingUp())
  data.isHung = false
  cluster.run.story.tell('fault', `is over: the IndexedDB of ${name} hangs`)
  return hadEffect()
}

const closedDatabase: Act = ({ name, data }, { run }) => {
  run.story.tell('fault', `the browser of ${name} closes IndexedDB`)
  return data.closeConnections()
}

const silentSocket: Act = ({ name, link }, { run }) => {
  run.story.tell('fault', `the socket of ${name} goes silent`)
  link.cut('silent')
  return link.ends.size > 0
}

/** A laptop's lid closes. All sessions expire meanwhile, so that seconds have the effect of hours. */
const sleep: Act = async ({ name, link, page }, cluster, random, forMs) => {
  if (page === undefined) return false
  cluster.run.story.tell('fault', `the page of ${name} sleeps, and its session expires`)
  page.sleep(forMs)
  // A request in flight is lost, or only its answer is.
  const cutMs = Math.min(oneOf(random, [0, 100, 100]), forMs)
  await cluster.operator.sleep(cutMs)
  link.cut('silent')
  await cluster.operator.sleep(forMs - cutMs)
  const replica = cluster.anyReplica(random)
  replica?.process.after(0, () => {
    const { execute, replica$ } = internalsOfStore(replica.store)
    const expired$ = execute({ _tag: 'Expire', unusedSince: replica$.value.appliedIndex + 1, limit: Number.MAX_SAFE_INTEGER })
    expired$.pipe(replica.process.whileAlive()).subscribe()
  })
  return true
}

const isFollowing = (page: Page | undefined): page is Page => page?.store.connection.getState()._tag === 'Following'

const failToGetToken = (): never => {
  throw new Error('The login service does not answer.')
}

/** The page reconnects while its token is being refreshed. */
const missingToken: Act = ({ name, link, page }, { run }, random) => {
  if (!isFollowing(page) || page.wrongTokens.length > 0) return false
  run.story.tell('fault', `the page of ${name} finds no token`)
  page.wrongTokens.push(random() < 0.7 ? () => null : failToGetToken)
  link.cut('reset')
  return true
}

/** Another user has logged in on this browser. Then the former one does again. */
const otherToken: Act = async ({ name, page }, cluster, random, forMs) => {
  const others = Object.keys(cluster.app.users ?? {}).filter((user) => user !== name)
  if (!isFollowing(page)) return false
  const other = others.length === 0 ? null : oneOf(random, others)
  cluster.run.story.tell('fault', `the page of ${name} gets the token of ${other ?? 'a visitor'}`)
  page.wrongTokens.unshift(() => other && tokenOf(cluster, other))
  page.renewToken()
  await cluster.operator.sleep(forMs)
  page.renewToken()
  return true
}

const inSecondTab =
  (act: (tab: Page, ...args: Parameters<Act>) => Promise<void>): Act =>
  async (browser, cluster, random, forMs) => {
    if (browser.page === undefined) return false
    cluster.run.story.tell('fault', `${browser.name} opens a second tab`)
    const tab = await new Promise<Page>((resolve) => browser.openTab(resolve))
    await cluster.operator.sleep(whole(random, { min: 0, max: forMs }))
    await act(tab, browser, cluster, random, forMs)
    tab.close()
    return true
  }

/** Two tabs store their states, and compete for the commands that a reload leaves. */
const secondTab = inSecondTab(async (_, browser, cluster, random, forMs) => {
  await cluster.operator.until(() => browser.pending > 0, forMs, 10)
  await reload(browser, cluster, random, forMs)
  await cluster.operator.sleep(forMs)
})

/** Longer than `erase` waits for a database. */
const logoutMs = 15_000

/** The user logs out in a second tab, which must end the first one. Then the user logs in again. */
const logout = inSecondTab(async (tab, browser, { run, operator }) => {
  const { name, page } = browser
  run.story.tell('fault', `${name} logs out in the second tab`)
  tab.logOut()
  const hasEnded = (): boolean => browser.page !== page || (browser.isLoading && page?.status.user === null)
  if (!(await operator.until(hasEnded, logoutMs, 10))) run.story.fail('pages show their view', `A tab of ${name} outlives the logout.`)
  await operator.sleep(100)
  tab.close()
  browser.reload()
})

/** Most often it waits for a page with a command in flight: there a fault does most harm. Some faults hit all pages. */
const atPage = (weight: number, forMs: NumberRange, act: Act, needs: StoreFault['needs'] = 'serve'): StoreFault => ({
  weight,
  forMs,
  needs,
  act: async ({ browsers, cluster }, random, ms) => {
    if (browsers.length === 0) return false
    const busy = (): ReadonlyArray<Browser> => browsers.filter(({ pending }) => pending > 0)
    const isAimed = random() < 0.8 && (await cluster.operator.until(() => busy().length > 0, 2_000, 10))
    const browser = oneOf(random, isAimed ? busy() : browsers)
    await cluster.operator.sleep(whole(random, { min: 0, max: 80 }))
    const effects = await Promise.all((random() < 0.3 ? browsers : [browser]).map(async (one) => act(one, cluster, random, ms)))
    return effects.includes(true)
  },
})

const instant = { min: 0, max: 0 }
const someSeconds = { min: 200, max: 8_000 }

export const pageFaults = {
  offline: atPage(8, someSeconds, offline),
  flakyPage: atPage(8, someSeconds, flakyPage),
  reload: atPage(12, instant, reload),
  slowPage: atPage(6, someSeconds, slowPage),
  hungDatabase: atPage(4, someSeconds, hungDatabase, 'serve.offline'),
  closedDatabase: atPage(4, instant, closedDatabase, 'serve.offline'),
  silentSocket: atPage(2, instant, silentSocket),
  sleep: atPage(4, someSeconds, sleep),
  missingToken: atPage(4, instant, missingToken),
  otherToken: atPage(2, someSeconds, otherToken, 'serve.offline'),
  secondTab: atPage(4, someSeconds, secondTab, 'serve.offline'),
  logout: { ...atPage(2, { min: 200, max: 2_000 }, logout, 'serve.offline'), turn: 'alone' } satisfies StoreFault,
}
