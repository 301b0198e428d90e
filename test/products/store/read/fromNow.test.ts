import { describe, expect, it } from '@jest/globals'
import { interval, take } from 'rxjs'
import type { Store } from 'rxraft/store'
import { seen } from '../../../server/cluster.js'
import { counter, running, storeCluster } from '../cluster.js'

type Counting = Store<{ readonly counter: number }>

const feedOf = (store: Counting, options: Parameters<Counting['changes']>[0] = {}) =>
  seen(store.changes({ fromNow: true, ...options }), ({ _tag, state }) => `${_tag} ${state.counter}`)

describe('changes({ fromNow: true }) of a store', () => {
  it('gives one state and then each command, whenever it is subscribed to', () => {
    const { leader, followers, scheduler, run } = running({ counter }, { snapshots: { everyEntries: 7 } })
    const stores = [leader(), ...followers()]
    const feeds: Array<ReadonlyArray<string>> = []
    interval(2, scheduler)
      .pipe(take(60))
      .subscribe((n) => {
        stores[n % 2]!.dispatch(counter.added(1))
        feeds.push(feedOf(stores[n % 3]!))
      })
    run(1_000)
    for (const [first, ...later] of feeds) {
      const count = Number(first!.replace('State ', ''))
      expect(later).toEqual(Array.from({ length: 60 - count }, (_, n) => `Command ${count + n + 1}`))
    }
  })

  it('at a server that has just started begins with every acknowledged command', () => {
    const { leader, followers, crash, start, run } = running({ counter })
    const { id } = followers()[0]!
    crash(id)
    for (const n of [1, 2, 3]) leader().dispatch(counter.added(n))
    run(500)
    const feed = feedOf(start(id))
    run(2_000)
    expect(feed).toEqual(['State 6'])
  })

  it('gives a position that resumes at another server, where it takes precedence', () => {
    const { leader, followers, run } = running({ counter })
    leader().dispatch(counter.added(1))
    run(100)
    const positions = seen(leader().changes({ fromNow: true }), ({ position }) => position)
    run(100)
    leader().dispatch(counter.added(1))
    run(100)
    const feed = feedOf(followers()[0]!, { after: positions[0] })
    run(100)
    expect(feed).toEqual(['Command 2'])
  })

  it('waits for a leader until its signal or its server ends it', () => {
    const { start, run } = storeCluster({ counter })
    const store = start('n1')
    const controller = new AbortController()
    const feeds = [feedOf(store, { signal: controller.signal }), feedOf(store)]
    run(2_000)
    controller.abort()
    run(1)
    expect(feeds).toEqual([['#'], []])
    store.close()
    run(5_000)
    expect(feeds[1]).toEqual(['|'])
    expect(() => store.changes({ fromNow: 'yes' as never })).toThrow('fromNow: must be true or false')
  })
})
