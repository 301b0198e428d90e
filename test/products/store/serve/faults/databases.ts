import { createRequire } from 'node:module'
import { offlineStorage } from '../../../../../streams/products/store/page/offline/offlineStorage.js'
import { lockAsBrowsersDo } from '../../../../base/browser/locks.js'
import { equal } from './equal.js'
import type { Site, Story } from './site.js'

interface Database {
  transaction: (...args: unknown[]) => object
  close(): void
}

interface Factory {
  open(...args: unknown[]): { readonly result: Database; addEventListener(type: 'success', listener: () => void): void }
}

/** Its own types need those of a browser. */
const fake = createRequire(import.meta.url)('fake-indexeddb') as { readonly IDBFactory: new () => Factory; readonly IDBKeyRange: unknown }

const unanswered = () => ({})
const frozen = () => ({
  objectStore: () => ({ get: unanswered, getAll: unanswered, put: unanswered, delete: unanswered }),
  abort: unanswered,
})

/** The transaction commits, and the page never hears of it. */
const mute = (transaction: object) => Object.defineProperty(transaction, 'oncomplete', { get: () => null, set: () => undefined })

/** A browser whose IndexedDB has the `fault` that the story sets. It never answers a deletion. */
const browserAt = (site: Site) => {
  site.start()
  for (const name of ['navigator', 'indexedDB', 'IDBKeyRange']) {
    const before = Object.getOwnPropertyDescriptor(globalThis, name)
    site.lifetime.add(() =>
      before === undefined ? Reflect.deleteProperty(globalThis, name) : Object.defineProperty(globalThis, name, before),
    )
  }
  lockAsBrowsersDo()
  const factory = new fake.IDBFactory()
  const open = (...args: unknown[]) => {
    const request = factory.open(...args)
    request.addEventListener('success', () => {
      const begin = request.result.transaction.bind(request.result)
      request.result.transaction = (...how) =>
        browser.fault === 'frozen' ? frozen() : browser.fault === 'mute' && how[1] === 'readwrite' ? mute(begin(...how)) : begin(...how)
      browser.connections.push(request.result)
    })
    return request
  }
  for (const [name, value] of Object.entries({ indexedDB: { open, deleteDatabase: unanswered }, IDBKeyRange: fake.IDBKeyRange }))
    Object.defineProperty(globalThis, name, { value, configurable: true })
  const troubles: string[] = []
  const offline = offlineStorage({ name: 'shop', user: null, onTrouble: (warning) => troubles.push(warning.replace(/[,(].*/, '')) })
  const browser = {
    fault: null as 'frozen' | 'mute' | null,
    isOnline: true,
    connections: [] as Database[],
    troubles,
    offline,
    tab: () => site.open(['n2'], { offline, token: () => (browser.isOnline ? null : Promise.reject(new Error('offline'))) }),
  }
  return browser
}

/** One tab sends a command and hears nothing. Another one stores the state. Then both close, and a third is offline. */
const restoreSentCommand =
  (lost: 'request' | 'answer', reader: 'before' | 'after'): Story =>
  async (site) => {
    const browser = browserAt(site)
    const tabs = reader === 'before' ? [browser.tab()] : []
    const writer = browser.tab()
    writer.add('first')
    await writer.settle()
    Object.assign(writer.link, { isDeaf: true, rewrite: (text: string) => (lost === 'request' ? null : text) })
    writer.add('sent')
    await site.run(1_000)
    if (reader === 'after') tabs.push(browser.tab())
    tabs[0]!.add('other')
    await tabs[0]!.settle()
    for (const tab of [...tabs, writer]) await tab[Symbol.asyncDispose]()
    browser.isOnline = false
    const next = browser.tab()
    await site.run(1_000)
    equal([next.status.getState().pending, next.optimistic.getState().list.toSorted()], [1, ['first', 'other', 'sent']])
  }

/** The database may have a command without its serial, and cannot be written. */
const strandCommand =
  (fault: 'frozen' | 'mute'): Story =>
  async (site) => {
    const browser = browserAt(site)
    browser.isOnline = false
    const page = browser.tab()
    await site.run(500)
    if (fault === 'mute') browser.fault = fault
    page.add('stored')
    await site.run(500)
    Object.assign(browser, { fault: 'frozen', isOnline: true })
    page.add('later')
    await page.settle()
    equal([page.endings, site.texts()], [{ stored: 'Indeterminate', later: 'Reduced' }, ['later']])
    browser.fault = null
    await site.run(20_000, () => site.texts().length === 2)
    await page[Symbol.asyncDispose]()
    await browser.tab().settle()
    equal(site.texts(), ['later', 'stored'])
  }

/** A command goes into a silent socket, and another one follows. Their session ends before a page is back. */
const returnLate =
  (lost: 'request' | 'answer', tab: 'same' | 'next', recovery?: { pagesKey: string }): Story =>
  async (site) => {
    const browser = browserAt(site)
    const first = browser.tab()
    first.add('a')
    await first.settle()
    Object.assign(first.link, { isDeaf: true, rewrite: (text: string) => (lost === 'request' ? null : text) })
    first.add('b')
    await site.run(1_000)
    first.add('c')
    site.expireSessions(recovery)
    await site.run(1_000)
    if (tab === 'next') await first[Symbol.asyncDispose]()
    else Object.assign(first.link, { isDeaf: false, rewrite: (text: string) => text }).cut()
    const page = tab === 'next' ? browser.tab() : first
    await page.settle()
    const handedBack: unknown[] = []
    page.handedBack$.subscribe(({ payload }) => handedBack.push(payload))
    await page[Symbol.asyncDispose]()
    await browser.tab().settle()
    equal([site.texts().join(''), handedBack, browser.troubles.length], recovery ? ['ac', ['b'], 1] : ['abc', [], 0])
  }

export const databaseStories: Readonly<Record<string, Story>> = {
  'a command whose request was lost is applied after its session has ended': returnLate('request', 'same'),
  'so is that of a closed page': returnLate('request', 'next'),
  'a command whose answer was lost is not applied again after its session has ended': returnLate('answer', 'next'),
  'a command without a receipt is handed back, and no page sends it again': returnLate('request', 'same', { pagesKey: 'new' }),
  "a closed page's command without a receipt is handed back too": returnLate('request', 'next', { pagesKey: 'new' }),

  'a database that hangs from the beginning costs no connection, and is reported': async (site) => {
    const browser = browserAt(site)
    browser.fault = 'frozen'
    const page = browser.tab()
    page.add('a')
    await site.run(6_000)
    equal([page.endings, browser.troubles], [{ a: 'Reduced' }, ['Nothing is stored']])
  },

  'a database that begins to hang delays only the first command, and `erase` fails in time': async (site) => {
    const browser = browserAt(site)
    const page = browser.tab()
    await page.settle()
    browser.fault = 'frozen'
    page.add('a')
    await site.run(6_000)
    page.add('b')
    await site.run(200)
    equal([page.endings, page.reasons, browser.troubles], [{ a: 'Reduced', b: 'Reduced' }, [], ['Nothing is stored']])
    let failure = ''
    browser.offline.erase().catch((error: unknown) => (failure = String(error)))
    await site.run(11_000)
    equal(failure, 'Error: IndexedDB does not answer. A frozen tab of this site may block it.')
  },

  'a database that the browser closes is reported, and stores later commands': async (site) => {
    const browser = browserAt(site)
    browser.isOnline = false
    const page = browser.tab()
    await site.run(500)
    for (const connection of browser.connections) connection.close()
    page.add('a')
    await site.run(1_000)
    equal([page.status.getState().isSaved, browser.troubles], [true, ['Nothing is stored']])
    await page[Symbol.asyncDispose]()
    browser.isOnline = true
    await browser.tab().settle()
    equal(site.texts(), ['a'])
  },

  'a long command of a page that began offline is refused, and holds no other up': async (site) => {
    const browser = browserAt(site)
    const first = browser.tab()
    await first.settle()
    await first[Symbol.asyncDispose]()
    browser.isOnline = false
    const page = browser.tab()
    for (const text of ['x'.repeat(70_000), 'short']) page.add(text)
    await site.run(1_000)
    browser.isOnline = true
    await page.settle()
    equal(Object.values(page.endings), ['Overloaded', 'Reduced'])
  },

  'a logout reaches a tab that the database does not tell': async (site) => {
    const page = browserAt(site).tab()
    page.add('secret')
    await page.settle()
    const offline = offlineStorage({ name: 'shop', user: null })
    await site.open(['n1'], { offline }).settle()
    offline.erase().catch(() => undefined)
    await site.run(6_000)
    page.add('later')
    equal([page.getState().list, page.endings['later']], [[], 'Stopped'])
  },

  'a stored command waits for a database that hangs, lets later ones pass, and is applied once': strandCommand('frozen'),
  'so does a command whose write could not be aborted': strandCommand('mute'),
  'a restored command is shown once, if another tab has stored its change': restoreSentCommand('answer', 'before'),
  'a restored command is shown once, if another tab has stored a snapshot with it': restoreSentCommand('answer', 'after'),
  'a restored command is shown once, if it reached no server': restoreSentCommand('request', 'before'),
}
