import { partLength } from '../../../store/serve/framing.js'
import { grown } from '../../simulate/faults/fault.js'
import { oneOf, type Range, whole } from '../../simulate/random.js'
import type { Cluster } from '../cluster/cluster.js'
import type { Browser } from '../users/browser.js'
import type { StoreFault } from './fault.js'

type Act = (browser: Browser, cluster: Cluster, random: () => number, forMs: number) => boolean | Promise<boolean>

const offline: Act = async ({ name, link }, { run, operator }, random, forMs) => {
  if (link.outage !== null) return false
  const wasConnected = link.ends.size > 0
  run.story.tell('fault', `${name} is offline`)
  link.outage = random() < 0.7 ? 'reset' : 'silent'
  link.cut(link.outage)
  await operator.sleep(random() < 0.5 ? 1 : forMs)
  link.outage = null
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
    const [{ pending }, release] = [browser, link.resetAtPage()]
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

/** Most often it waits for a page with a command in flight: there a fault does most harm. Some faults hit all pages. */
const atPage = (weight: number, forMs: Range, act: Act, needs: StoreFault['needs'] = 'serve'): StoreFault => ({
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
}
