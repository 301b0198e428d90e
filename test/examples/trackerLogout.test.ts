import { expect, it, jest } from '@jest/globals'
import { NEVER, Subject } from 'rxjs'
import * as store from '../../streams/store.js'

it('shows the login of the tracker on its own site, also at a path that names another host', async () => {
  const erased$ = new Subject<void>()
  const page = {
    optimistic: { getState: () => ({}) },
    optimistic$: NEVER,
    restored$: NEVER,
    handedBack$: NEVER,
    status$: NEVER,
    connection$: NEVER,
  }
  jest.unstable_mockModule('rxraft/store', () => ({ ...store, connectStore: () => page, offlineStorage: () => ({ erased$ }) }))
  const origin = 'https://tracker.example'
  const visited: string[] = []
  Object.assign(globalThis, {
    document: { documentElement: { dataset: {} } },
    location: { origin, pathname: '//other.example/', replace: (url: string) => visited.push(new URL(url, origin).href) },
    sessionStorage: { getItem: () => null, setItem: () => undefined, clear: () => undefined },
  })
  // The compiler must not follow this path, because the page needs the types of a browser.
  const session = '../../examples/tracker/page/session.ts'
  await import(session)
  erased$.next()
  expect(visited).toEqual([`${origin}/`])
})
