import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { config } from 'rxjs'
import { Ring } from '../../../../streams/products/store/serve/ring.js'
import { Serializer } from '../../../../streams/products/store/serve/views/serializer.js'
import { DependencyIndex } from '../../../../src/products/store/query/dependencyIndex.js'
import { app, notes } from './app.js'

/** Each of these would end a process. */
let unhandled: unknown[]
beforeEach(() => {
  unhandled = []
  config.onUnhandledError = (error) => void unhandled.push(error)
})
afterEach(() => {
  config.onUnhandledError = null
  jest.restoreAllMocks()
})

const bug = (): never => {
  throw new Error('a bug')
}
const withoutUsers = { authenticate: () => true, view: undefined, mayDispatch: undefined } as never

/** Two pages follow a server, and something throws at the next change. Returns the pages that had to connect again. */
const endedBy = async (breakIt: () => unknown, options: Parameters<typeof app>[0] = {}) => {
  const { store, open, warnings } = await app(options)
  const pages = { ada: open('ada'), bob: open('bob') }
  const ended = new Set<string>()
  for (const [name, page] of Object.entries(pages)) {
    await page.is('Following')
    page.connection$.subscribe(({ _tag }) => _tag === 'Waiting' && ended.add(name))
  }
  breakIt()
  await store.dispatch(notes.added('a'), { user: 'ada' }).result()
  await store.dispatch(notes.shared({ text: 'a', readers: ['bob'] }), { user: 'ada' }).result()
  await Promise.all([pages.ada.shows('a'), pages.bob.shows('a')])
  await pages.ada.dispatch(notes.added('b')).result()
  expect(unhandled).toEqual([])
  return { ended: [...ended].sort(), warnings }
}

describe('a throw', () => {
  it('while changes are sent ends one page', async () => {
    const { ended, warnings } = await endedBy(() => jest.spyOn(Ring.prototype, 'from').mockImplementationOnce(bug), withoutUsers)
    expect([ended.length, warnings]).toEqual([1, [expect.stringContaining('a bug')]])
  })

  it('while the change of a view is written ends the pages of its user', async () => {
    const { ended, warnings } = await endedBy(() => jest.spyOn(Serializer.prototype, 'serializeDiff').mockImplementationOnce(bug))
    expect([ended, warnings]).toEqual([['ada'], [expect.stringContaining('a bug')]])
  })

  it.each([
    ['the whole state', () => jest.spyOn(Ring.prototype, 'add').mockImplementationOnce(bug), withoutUsers],
    ['views', () => jest.spyOn(DependencyIndex.prototype, 'findAffected').mockImplementationOnce(bug), {}],
  ])('in what all pages share ends them, and they miss no change of %s', async (_, breakIt, options) => {
    expect(await endedBy(breakIt, options)).toEqual({ ended: ['ada', 'bob'], warnings: [expect.stringContaining('a bug')] })
  })

  it('in `onTrouble` becomes a warning', async () => {
    const warn = jest.spyOn(console, 'warn').mockImplementation(() => undefined)
    await endedBy(() => jest.spyOn(Serializer.prototype, 'serializeDiff').mockImplementationOnce(bug), { onTrouble: bug })
    expect(warn.mock.calls).toEqual([[expect.stringContaining('`onTrouble` has failed')]])
  })
})
