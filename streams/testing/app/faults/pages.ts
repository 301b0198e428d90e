import { grown, type Ongoing } from '../../simulate/faults/fault.js'
import { oneOf, type Range } from '../../simulate/random.js'
import type { Browser } from '../users/browser.js'
import { lasting, type StoreFault } from './fault.js'

type Begin = (browser: Browser, random: () => number) => Ongoing | null

const offline: Begin = ({ name, link }, random) => {
  if (link.outage !== null) return null
  const wasConnected = link.ends.size > 0
  link.goOffline(random() < 0.7 ? 'reset' : 'silent')
  return { what: `${name} is offline`, hadEffect: () => wasConnected, end: () => (link.outage = null) }
}

const reload: Begin = (browser) => {
  browser.reload()
  return { what: `${browser.name} reloads the page`, hadEffect: () => true, end: () => undefined }
}

const slowPage: Begin = ({ name, link }, random) => {
  if (link.bytesPerMs < Infinity) return null
  link.bytesPerMs = oneOf(random, [4, 16, 64])
  return {
    what: `the link of ${name} carries ${link.bytesPerMs} kB a second`,
    hadEffect: grown(() => link.sentBytes),
    end: () => (link.bytesPerMs = Infinity),
  }
}

const hungDatabase: Begin = ({ name, data }) => {
  if (data.isHung) return null
  data.isHung = true
  return { what: `the IndexedDB of ${name} hangs`, hadEffect: grown(() => data.requests), end: () => (data.isHung = false) }
}

const closedDatabase: Begin = ({ name, data }) =>
  data.closeConnections() ? { what: `the browser of ${name} closes IndexedDB`, hadEffect: () => true, end: () => undefined } : null

/** A page with a command in flight is chosen more often: there a fault does most harm. */
const atPage = (weight: number, forMs: Range, begin: Begin, needs: StoreFault['needs'] = 'serve'): StoreFault =>
  lasting({
    weight,
    forMs,
    needs,
    begin: ({ browsers }, random) => {
      const busy = browsers.filter(({ pending }) => pending > 0)
      return browsers.length === 0 ? null : begin(oneOf(random, random() < 0.7 && busy.length > 0 ? busy : browsers), random)
    },
  })

const instant = { min: 1, max: 1 }
const someSeconds = { min: 200, max: 8_000 }

export const pageFaults = {
  offline: atPage(8, someSeconds, offline),
  reload: atPage(12, instant, reload),
  slowPage: atPage(3, someSeconds, slowPage),
  hungDatabase: atPage(2, someSeconds, hungDatabase, 'serve.offline'),
  closedDatabase: atPage(2, instant, closedDatabase, 'serve.offline'),
}
