import { expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { offlineStorage } from '../../../../streams/store.js'
import { lockAsBrowsersDo } from '../../../base/browser/locks.js'
import { app, endApps, notes, textsOf } from './app.js'
import { until } from './cluster.js'
import { emptyDatabases } from './databases.js'

lockAsBrowsersDo()

/** The users of the tabs. */
const users = ['ann', 'ann', 'ben', 'cleo']

const step = fc.record({
  tab: fc.nat(users.length - 1),
  act: fc.constantFrom('add', 'add', 'add', 'share', 'unshare', 'fail', 'cut', 'lose a request', 'lose an answer', 'reopen', 'wait'),
  other: fc.constantFrom(...users),
})

/** True once, for the first text that has this word. */
const first = (word: string) => {
  let isDue = true
  return (text: string): boolean => isDue && text.includes(word) && !(isDue = false)
}

it('through cuts and closed tabs, each page gets its view and no other byte, and each command counts once', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 40, maxLength: 60 }), async (steps) => {
      endApps()
      emptyDatabases()
      const { open, store, warnings } = await app({}, ['n1', 'n2'])
      const reported = new Set<unknown>()
      const heard: { readonly user: string; readonly tap: { readonly heard: string } }[] = []
      const openTab = (user: string) => {
        const page = open(user, { offline: offlineStorage({ name: 'notes', user, onTrouble: (warning) => warnings.push(warning) }) })
        page.restored$.subscribe(({ command, event }) => event._tag === 'Reduced' && reported.add(command.payload))
        heard.push({ user, tap: page.tap })
        return page
      }
      const tabs = users.map(openTab)
      /** Each note, with all users who were ever meant to see it. The first is its owner. */
      const allowed = new Map<string, string[]>()
      await Promise.all(tabs.map((page) => page.is('Following')))

      for (const [i, { tab, act, other }] of steps.entries()) {
        const [page, user, text] = [tabs[tab]!, users[tab]!, `<note ${i}>`]
        const last = [...allowed].findLast(([, [owner]]) => owner === user)?.[0] ?? ''
        if (act === 'add') allowed.set(text, [user])
        if (act === 'add') page.dispatch(notes.added(text)).subscribe(({ _tag }) => _tag === 'Reduced' && reported.add(text))
        if (act === 'share') allowed.get(last)?.push(other)
        if (act === 'share' || act === 'unshare') page.dispatch(notes.shared({ text: last, readers: act === 'share' ? [other] : [] }))
        if (act === 'fail') page.dispatch(notes.failed())
        if (act === 'cut') page.tap.cut()
        if (act === 'lose a request') page.tap.losesSaid = first('"Reduce"')
        if (act === 'lose an answer') page.tap.losesHeard = first('"Reduced"')
        if (act === 'reopen') tabs[tab] = await page[Symbol.asyncDispose]().then(() => openTab(user))
        await (act === 'wait' ? until(page.status$, ({ pending }) => pending === 0) : store.read(() => null))
      }

      for (const page of tabs) await page.is('Following')
      await until(store.state$, (state) => state.notes.length >= allowed.size)
      for (const page of tabs) await until(page.status$, ({ pending }) => pending === 0)
      const state = await store.read((all) => all)
      expect(textsOf(state).toSorted()).toEqual([...allowed.keys()].sort())
      const unexpected = warnings.filter((warning) => !warning.startsWith('The reducer notes/failed has thrown'))
      expect([[...allowed.keys()].filter((text) => !reported.has(text)), unexpected]).toEqual([[], []])
      for (const [tab, user] of users.entries()) {
        const view = JSON.stringify(state.notes.filter(({ owner, readers }) => owner === user || readers.includes(user)))
        await until(tabs[tab]!.optimistic$, (seen) => JSON.stringify(seen.notes) === view)
      }
      for (const { user, tap } of heard)
        expect([...allowed].filter(([text, readers]) => !readers.includes(user) && tap.heard.includes(text))).toEqual([])
    }),
    { numRuns: 6, endOnFailure: true },
  )
})
