import { describe, expect, it } from '@jest/globals'
import { mergeMap } from 'rxjs'
import { TestScheduler } from 'rxjs/testing'
import { endTimeSlice, realClock } from '../../streams/base/time/clock.js'
import { createRaft, json, memoryNetwork, memoryStorage } from '../../streams/index.js'
import { defaultClock } from '../../streams/server/options/options.js'
import { inVirtualTime } from '../../streams/testing/marbles.js'
import { createClient, createKvServer, memoryTransport } from '../../streams/kv.js'
import { createStore } from '../../streams/store.js'
import { marbles, transcript } from '../../streams/testing.js'
import { counter } from '../products/store/cluster.js'

const ids = ['n1', 'n2', 'n3']
const roles = { f: 'Follower', c: 'Candidate', L: 'Leader' }
const testScheduler = () => new TestScheduler((actual, expected) => expect(actual).toEqual(expected))

const started = <S extends { start(): void }>(make: (parts: ReturnType<typeof partsOf>[0]) => S, own = {}): [S, S, S] =>
  partsOf(own).map((parts) => {
    const server = make(parts)
    server.start()
    return server
  }) as [S, S, S]

const partsOf = (own: object) => {
  const network = memoryNetwork({ delayMs: { min: 5, max: 5 }, ...own })
  return ids.map((id, i) => ({ id, network: network.join(id), storage: memoryStorage(ids), preVote: false, random: () => i / 3, ...own }))
}

describe('within TestScheduler.run', () => {
  it.each([
    [false, undefined],
    [false, '^ 400ms !'],
    [true, undefined],
    [true, '^ 400ms !'],
  ])('an election has its time, and the test ends (scheduler given: %s, subscription: %s)', (isGiven, subscription) => {
    const scheduler = testScheduler()
    scheduler.run(({ expectObservable }) => {
      const [n1] = started((parts) => createRaft(parts), isGiven ? { scheduler } : {})
      expectObservable(n1.role$, subscription).toBe('f 299ms c 9ms L', roles)
    })
    expect(scheduler.frame).toBeLessThan(11_000)
  })

  it('an event that the marbles lack fails the test', () => {
    const run = () =>
      testScheduler().run(({ expectObservable }) => expectObservable(started((parts) => createRaft(parts))[0].role$).toBe('f', roles))
    expect(run).toThrow('Candidate')
  })

  it('servers run until the last expected marble, however late', () => {
    testScheduler().run(({ expectObservable }) => {
      const [n1] = started((parts) => createRaft({ ...parts, electionTimeoutMs: { min: 30_000, max: 60_000 } }))
      expectObservable(n1.role$).toBe('f 29999ms c 9ms L', roles)
    })
  })

  it('a store takes the commands of a hot row, however late', () => {
    testScheduler().run(({ expectObservable, hot }) => {
      const [n1] = started((parts) => createStore({ ...parts, slices: { counter } }))
      hot('1s a 30s b', { a: 1, b: 2 }).subscribe((n) => void n1.dispatch(counter.added(n)))
      expectObservable(n1.select((state) => String(state.counter))).toBe('0 1019ms 1 29990ms 3')
    })
  })

  it('servers go on after flush()', () => {
    testScheduler().run(({ cold, flush }) => {
      const [n1] = started((parts) => createRaft({ ...parts, codec: json<number>() }))
      flush()
      const tags: string[] = []
      cold('1s a', { a: 1 })
        .pipe(mergeMap((n) => n1.propose(n)))
        .subscribe(({ _tag }) => tags.push(_tag))
      flush()
      expect(tags).toEqual(['Appended', 'Committed', 'Applied'])
    })
  })

  it('a key/value client holds a lock, and the test ends', () => {
    const held: unknown[] = []
    testScheduler().run(() => {
      const client = createClient({ transport: memoryTransport(started((parts) => createKvServer(parts))), endpoints: ids })
      client.lock('a').subscribe((lock) => held.push(lock))
    })
    expect(held).toHaveLength(1)
  })

  it('the default clock ends a time slice as the real one does', async () => {
    const order: string[] = []
    await new Promise<void>((resolve) => {
      defaultClock.schedule(() => {
        endTimeSlice(defaultClock)
        queueMicrotask(() => order.push('promise'))
      })
      defaultClock.schedule(() => {
        order.push('action')
        resolve()
      })
    })
    expect(order).toEqual(['promise', 'action'])
  })

  it('the default clock is virtual, and real again afterwards', () => {
    expect(testScheduler().run(() => defaultClock.now())).toBe(0)
    const before = realClock.now()
    expect(defaultClock.now()).toBeGreaterThanOrEqual(before)
  })
})

describe('on any keyboard', () => {
  it('a scenario has ->, .. and a letter of its own', () => {
    marbles('cluster  3 electionTimeoutMs=4..20\nn1 timeout  5ms\nn1 -> n2  -----V-A-H\nn1->n3  -----V-A-H')
    marbles('cluster  1\nn1 timeout  5ms\nn1 role  f----*--\nwhere  * = cL')
    expect(() => marbles('cluster  3\nn1 -> n1  ---')).toThrow('nothing to itself')
  })

  it('a transcript keeps the answers that are right', () => {
    const printed = transcript('cluster 3 electionTimeoutMs=300..600\n\ntimeout n1\npersist n1\nflush n1\n\ndeliver n1->n2\n')
    const typed = printed.replaceAll('→', '->')
    expect([typed === printed, transcript(typed)]).toEqual([false, typed])
    expect(transcript('cluster 1\n\nelect n1\npropose n1 a->b\n')).toBe(
      transcript('cluster 1\n\nelect n1\npropose n1 a=>b\n').replaceAll('=>', '->'),
    )
    expect(transcript(typed.replace('n1->n3', 'n1->n4'))).toContain('n1→n3')
  })
})

describe('a scenario fails', () => {
  const ruled = (ruler: string) => () => marbles(`cluster  1\ntime  ${ruler}\nn1 term  0`)
  it.each(['0....10...20', '1....5....10', '0.........100'])('with the ruler %s', (ruler) => expect(ruled(ruler)).toThrow('time\n'))
  it.each(['0....5....10..', '012345678901', '0....5....1', '0.. 7ms 10..'])('but not with %s', (ruler) =>
    expect(ruled(ruler)).not.toThrow(),
  )

  it.each([
    [[undefined], [null]],
    [NaN, 'NaN'],
    [1n, '1'],
  ])('for %p in the place of %p', (a, b) => {
    expect(() => marbles('given  -a-\nsame  -b-', { values: { b, a }, run: ({ hot }) => ({ same: hot('given') }) })).toThrow('differ')
    expect(() => inVirtualTime(({ cold, expectObservable }) => expectObservable(cold<unknown>('a', { a })).toBe('a', { a: b }))).toThrow(
      'differ',
    )
  })
})
