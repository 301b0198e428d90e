import { afterEach, describe, expect, it } from '@jest/globals'
import { concat, firstValueFrom, NEVER, of, Subscription } from 'rxjs'
import { counter } from '../cluster.js'
import { ignoreStalls } from '../../../stalls.js'
import { servedCluster, until } from './cluster.js'

ignoreStalls()

let lifetime = Subscription.EMPTY
afterEach(() => lifetime.unsubscribe())

describe('a leader that runs work', () => {
  it('binds its own command to its term, but not that of a page', async () => {
    const cluster = servedCluster(['n1', 'n2', 'n3'])
    lifetime = cluster.lifetime
    await cluster.startAll()
    const { store, url } = await cluster.leader()
    await new Promise((begun) => store.whileLeading(concat(of('begun'), NEVER)).subscribe(begun))
    const page = cluster.connect({ url })
    await page.dispatch(counter.added(0))

    cluster.network.isolate(store.id)
    const [own, ofPage] = [store.dispatch(counter.added(1)), page.dispatch(counter.added(10))]
    const other = cluster.servers().find((served) => served.store !== store)!
    await until(other.store.raft.leader$, (leader) => leader !== null && leader !== store.id)
    cluster.network.heal()

    expect(await Promise.all([firstValueFrom(own.progress$), firstValueFrom(ofPage)])).toMatchObject([
      { _tag: 'NotLeader' },
      { _tag: 'Reduced' },
    ])
    expect(await store.read((state) => state.counter)).toBe(10)
  }, 30_000)
})
