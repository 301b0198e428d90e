import { expect, it } from '@jest/globals'
import { type Observable, tap } from 'rxjs'
import { VirtualScheduler } from '../../../../streams/base/time/heapScheduler.js'
import { connectStore } from '../../../../streams/store.js'
import { last, record } from '../../kv/server/cluster.js'
import { counter, storeCluster } from '../cluster.js'

/** Records a stream whose subscriber acts at its value number `at`. */
const actingAt = <T>(at: number, stream$: Observable<T>, act: () => unknown) => {
  let count = 0
  return record(stream$.pipe(tap(() => count++ === at && act())))
}

class Silent {
  readonly addEventListener = (): void => undefined
  readonly send = (): void => undefined
  readonly close = (): void => undefined
}

const offlinePage = () => connectStore({ url: 'ws://127.0.0.1', slices: { counter }, webSocket: Silent, scheduler: new VirtualScheduler() })

it.each([0, 1])('the subscribers of a page that dispatch at value %i get all values in order', (at) => {
  const [one, other] = [offlinePage(), offlinePage()]
  const states = actingAt(at, one.optimistic$, () => one.dispatch(counter.added(1)))
  const statuses = actingAt(at, other.status$, () => other.dispatch(counter.added(1)))
  if (at === 1) for (const page of [one, other]) page.dispatch(counter.added(1))
  const expected = [0, 1, 2].slice(0, at + 2)
  expect([states.values.map((state) => state.counter), statuses.values.map(({ pending }) => pending)]).toEqual([expected, expected])
})

it('a subscriber that closes its page gets the value before the end', () => {
  const page = offlinePage()
  expect(actingAt(0, page.state$, () => page.close())).toMatchObject({ values: [{ counter: 0 }], completed: true })
})

it('`read` rejects with a `ReadError` at a store that has stopped before its version was settled', async () => {
  const store = storeCluster({ counter }).start('n1', { version: 2, migrations: { 2: (state) => state } })
  store.kill()
  await expect(store.read()).rejects.toMatchObject({ name: 'ReadError', reason: { _tag: 'Stopped' } })
})

it('a subscriber of a server that hands over at its first value ends with the present one', () => {
  const cluster = storeCluster({ counter })
  cluster.startAll()
  cluster.run(1_000)
  const { raft } = cluster.leader()
  const states = actingAt(0, raft.state$, () => raft.transferLeadership())
  expect([states.values.length > 1, states.values.at(-1) === last(raft.state$)]).toEqual([true, true])
})
