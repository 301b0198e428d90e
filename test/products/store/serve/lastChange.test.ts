import { afterEach, describe, expect, it } from '@jest/globals'
import { lastValueFrom } from 'rxjs'
import { ignoreStalls } from '../../../stalls.js'
import { counter } from '../cluster.js'
import { servedCluster, type State, until } from './cluster.js'

ignoreStalls()

let cluster: ReturnType<typeof servedCluster>
afterEach(() => cluster.lifetime.unsubscribe())

const isFollowing = ({ _tag }: { readonly _tag: string }) => _tag === 'Following'

describe.each([
  ['without a view', {}],
  ['with a view', { view: (state: unknown) => ({ counter: (state as State).counter }) }],
])('a page %s', (_, options) => {
  it('reads each command that another server has acknowledged', async () => {
    cluster = servedCluster(['n1', 'n2', 'n3'], options)
    const servers = await cluster.startAll()
    const leader = await cluster.leader()
    const page = cluster.connect({ url: servers.find((server) => server !== leader)!.url })
    for (let n = 1; n <= 20; n++) {
      const earlier = page.read()
      await leader.store.dispatch(counter.added(1)).result()
      expect(await Promise.all([1, 2, 3].map(() => page.read((state) => state.counter)))).toEqual([n, n, n])
      await earlier
    }
  })

  it('gets the last change of a server that closes, as do all its other pages', async () => {
    cluster = servedCluster(['n1'], options)
    const { store } = await cluster.start('n1')
    const pages = Array.from({ length: 40 }, () => cluster.connect())
    await Promise.all(pages.map((page) => until(page.connection$, isFollowing)))
    const left = Promise.all(pages.map((page) => until(page.connection$, ({ _tag }) => _tag === 'Waiting')))
    await store.dispatch(counter.added(1)).result()
    await lastValueFrom(store.close())
    expect(await left).toEqual(pages.map(() => ({ _tag: 'Waiting', reason: expect.stringContaining('closing') })))
    expect(pages.map((page) => page.getState().counter)).toEqual(pages.map(() => 1))
  })
})

it('a read waits for a connection, and ends with its signal or its page', async () => {
  cluster = servedCluster(['n1'])
  const { url, kill } = await cluster.start('n1')
  const page = cluster.connect()
  await page.dispatch(counter.added(1)).result()
  kill()
  const waiting = page.read((state) => state.counter)
  await expect(page.read(undefined, { signal: AbortSignal.timeout(20) })).rejects.toMatchObject({ reason: { _tag: 'Aborted' } })
  await cluster.start('n1', Number(new URL(url).port))
  expect(await waiting).toBe(1)
  const last = page.read()
  page.close()
  const closed = { reason: { _tag: 'Stopped' }, message: expect.stringMatching(/^The page was closed/) }
  await expect(last).rejects.toMatchObject(closed)
  await expect(page.read()).rejects.toMatchObject(closed)
})
