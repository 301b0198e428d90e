import { afterEach, describe, expect, it, jest } from '@jest/globals'
import { map } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { connectStore, decline, offlineStorage, type PageSocket, slice } from '../../../../streams/store.js'
import { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import { app, notes } from './app.js'

afterEach(() => void jest.restoreAllMocks())

/** A rejection that nothing handles ends a process. This promise counts its handlers. */
const watchedRejection = () => {
  const promise = Promise.reject(new Error('late'))
  promise.catch(() => undefined)
  return { promise, then: jest.spyOn(promise, 'then') }
}

describe('a reducer', () => {
  const problemOf = (recipe: () => unknown) => {
    const rootReducer = new RootReducer({
      a: slice({ name: 'a', initial: {}, reducers: (reducer) => ({ set: reducer(recipe as () => void) }) }),
    })
    return rootReducer.reduce(rootReducer.initial, { type: 'a/set' }, 1).problem
  }

  it('whose promise rejects fails its command, and ends no process', () => {
    const { promise, then } = watchedRejection()
    expect(problemOf(() => promise)).toContain('a is an object of the class Promise')
    expect(then).toHaveBeenCalledWith(undefined, expect.any(Function))
  })

  it('that is async causes a warning where it is given', () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    problemOf(async () => await Promise.resolve())
    expect(warn.mock.calls).toEqual([[expect.stringContaining('The reducer a/set is async')]])
  })

  it('that throws its refusal is told to return it', () => {
    const refusal: unknown = decline('taken')
    const throwing = () => {
      throw refusal
    }
    expect(problemOf(throwing)).toBe('Return `answer(…)` or `decline(…)`: do not throw it.')
  })
})

describe('`onTrouble` hears of', () => {
  it('an `authenticate` that throws, without the token', async () => {
    const { open, warnings } = await app({ authenticate: (token) => Promise.reject(new Error(`no database for ${token}`)) })
    await expect(open('f1a7c1e0b9d24d6e').is('Waiting')).resolves.toMatchObject({ reason: 'The server refused the token.' })
    expect(warnings[0]).toContain('`authenticate` has failed, and the page is refused: Error: no database for (the token)')
    expect(warnings.join()).not.toContain('f1a7')
  })

  it('an `authenticate` that hangs', async () => {
    const scheduler = new VirtualScheduler()
    const authenticate = () => new Promise<string>(() => queueMicrotask(() => scheduler.runUntil(scheduler.now() + 10_000)))
    const { open, warnings } = await app({ authenticate, scheduler, heartbeatMs: 60_000 })
    await open('ann').is('Waiting')
    expect(warnings).toEqual(['`authenticate` has failed, and the page is refused: It gave no answer within ten seconds.'])
  })

  it('a view with a misspelt slice, once', async () => {
    const { open, warnings } = await app({ view: (state) => ({ ['notse' as 'notes']: state.notes }) })
    await open('ann').dispatch(notes.added('one')).result()
    expect(warnings).toEqual(['`view` returns notse, and the store has no such slice. It has: notes, internal'])
  })

  it('a view that returns nothing', async () => {
    const { open, warnings } = await app({ view: () => undefined as never })
    await open('ann').is('Waiting')
    expect(warnings[0]).toContain('A view must return an object with slices')
  })

  it('a view that clones the state', async () => {
    const { open, warnings } = await app({ view: (state) => structuredClone(state) })
    await open('ann').is('Waiting')
    expect(warnings[0]).toContain('copy what you change with a spread')
  })

  it('a view whose promise rejects, which ends no process', async () => {
    const { promise, then } = watchedRejection()
    const { open, warnings } = await app({ view: () => promise as never })
    await open('ann').is('Waiting')
    expect(warnings[0]).toContain('an object of the class Promise')
    expect(then).toHaveBeenCalledWith(undefined, expect.any(Function))
  })

  it('a platform without IndexedDB', async () => {
    const { open } = await app()
    const troubles: string[] = []
    await open('ann', { offline: offlineStorage({ name: 'a', user: 'ann', onTrouble: (one) => troubles.push(one) }) }).is('Following')
    expect(troubles).toEqual([expect.stringContaining('This platform has no IndexedDB')])
    expect(() => offlineStorage({ name: 'a' } as never)).toThrow('user: must be given: the id of the user, or null')
  })
})

describe('a page', () => {
  it.each([
    [undefined, 'The server refused the token.'],
    [{ token: 'ann' }, 'The function `token` must return a string, or null.'],
  ])('whose function `token` returns %j says why it waits', async (token, reason) => {
    const { open } = await app()
    await expect(open(() => token as undefined).is('Waiting')).resolves.toMatchObject({ reason })
  })

  it('refuses the option `user`, and says when it was closed', async () => {
    const page = (await app()).open('ben')
    expect(() => page.dispatch(notes.added('one'), { user: 'ann' } as never)).toThrow("user: is not an option: a page's server")
    page.close()
    await expect(page.dispatch(notes.added('one')).result()).rejects.toThrow('The page was closed.')
  })

  it('has the time of `TestScheduler.run`, and lets the test end', () => {
    class Silent implements PageSocket {
      send = jest.fn()
      close = jest.fn()
      addEventListener = jest.fn()
    }
    new TestScheduler((actual, expected) => expect(actual).toEqual(expected)).run(({ expectObservable }) => {
      const page = connectStore({ url: 'ws://127.0.0.1:1', slices: { notes }, webSocket: Silent, reconnectMs: { min: 1, max: 1 } })
      expectObservable(page.connection$.pipe(map(({ _tag }) => _tag[0])), '^ 10s !').toBe('C 9999ms W')
    })
  })
})
