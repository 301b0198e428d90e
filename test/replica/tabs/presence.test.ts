import { expect, it } from '@jest/globals'
import { BehaviorSubject } from 'rxjs'
import { announced, tabs$ } from '../../../streams/replica/tabs/presence.js'
import type { TabResources } from '../../../streams/replica/tabs/resources.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { tabLocks } from './browser.js'

/** A site in virtual time, with locks that are taken already. */
const site = (...taken: ReadonlyArray<string>) => {
  const scheduler = new VirtualScheduler()
  const { locks, ...ofSite } = tabLocks(...taken)
  const isVisible$ = new BehaviorSubject(true)
  const here = { ...ofSite, isVisible$, scheduler } as unknown as TabResources
  return { here, locks, isVisible$, run: (ms: number) => scheduler.runUntil(scheduler.now() + ms) }
}

it('a tab says that it is open, and if the user can see it', () => {
  const { here, locks, isVisible$ } = site()
  const telling = announced(here, 'n1').subscribe()
  expect([...locks]).toEqual(['open n1', 'visible n1'])
  isVisible$.next(false)
  expect([...locks]).toEqual(['open n1'])
  isVisible$.next(true)
  expect([...locks]).toEqual(['open n1', 'visible n1'])
  telling.unsubscribe()
  expect([...locks]).toEqual([])
})

it('a page that was loaded again says it as soon as the page before it is gone', () => {
  const { here, locks, run } = site('open n1')
  const telling = announced(here, 'n1').subscribe()
  locks.delete('open n1')
  run(499)
  expect(locks).not.toContain('open n1')
  run(1)
  expect(locks).toContain('open n1')
  telling.unsubscribe()
})

it('a tab counts as closed when it was missing in four looks, and as hidden at once', () => {
  const { here, locks, run } = site('open n1', 'visible n1', 'open n2', 'visible n2', 'open n10', 'other')
  const seen: string[] = []
  const looking = tabs$(here).subscribe(({ open, visible }) => seen.push(`${[...open].join(' ')}, visible ${[...visible].join(' ')}`))
  run(0)
  for (const lock of ['open n2', 'visible n2']) locks.delete(lock)
  run(2_000)
  expect(seen).toEqual(['n1 n2, visible n1 n2', ...new Array<string>(3).fill('n1 n2, visible n1'), 'n1, visible n1'])
  looking.unsubscribe()
})
