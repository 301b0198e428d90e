import assert from 'node:assert/strict'
import { afterEach, beforeEach, describe, expect, it, jest } from '@jest/globals'
import { defer, interval, mergeMap, range, retry, Subject, type Subscription, take } from 'rxjs'
import { type CallError, isCallError } from '../../../streams/index.js'
import { ClientError } from '../../../streams/kv.js'
import { last, record } from '../../products/kv/server/cluster.js'
import { type AnyCall, plainCluster, scanCluster, scenes, storeCluster, sum } from './scenes.js'

let lines: string[] = []
beforeEach(() => {
  lines = []
  jest.spyOn(console, 'warn').mockImplementation((line: string) => void (line.includes('Nothing has received') && lines.push(line)))
})
afterEach(() => void jest.restoreAllMocks())

const longMs = 40_000
const loggedTags = (): string[] => lines.map((line) => /ended as (\w+)/.exec(line)![1]!)
const tagOf = (error: unknown): unknown => (isCallError(error) ? error.reason._tag : error)

/** Subscribes as a program does, with a function for errors. */
const watch = (call$: Pick<AnyCall, 'subscribe'>) => {
  const seen = { last: undefined as string | undefined, end: 'open' as unknown }
  call$.subscribe({
    next: ({ _tag }) => (seen.last = _tag),
    error: (error: unknown) => (seen.end = tagOf(error)),
    complete: () => (seen.end = 'complete'),
  })
  return seen
}

describe.each(scenes)('%s, ending as %s,', (_, ending, kind, make) => {
  const failures = kind === 'doubt' || kind === 'refusal' ? [ending] : []

  it('awaited: resolves only with a result, and logs nothing', async () => {
    const { begin, run } = make()
    const onEnd = jest.fn()
    const call = begin()
    const ends = Promise.all([call.then(() => 'result', tagOf), call.catch(tagOf), call.finally(onEnd).catch(tagOf)])
    run(longMs)
    const [awaited, caught, finished] = await ends
    expect(awaited).toBe(kind === 'result' ? 'result' : ending)
    expect([caught, finished]).toEqual(kind === 'result' ? [await call, await call] : [ending, ending])
    expect([onEnd.mock.calls.length, lines]).toEqual([1, []])
  })

  it.each([undefined, { signal: new AbortController().signal }])('subscribed, with %p: fails only at a refusal, also later', (options) => {
    const { begin, run } = make()
    const call = begin(options)
    const early = watch(call)
    run(longMs)
    for (const seen of [early, watch(call)]) {
      expect(seen.end).toBe(kind === 'refusal' ? ending : 'complete')
      expect(seen.last === ending).toBe(kind !== 'refusal')
    }
    expect(loggedTags()).toEqual(kind === 'doubt' ? [ending] : [])
  })

  it.each<[string, (call: AnyCall, onValue: (event: { readonly _tag: string }) => void) => { readonly closed: boolean }]>([
    ['a function', (call, next) => call.subscribe(next)],
    ['an observer', (call, next) => call.subscribe({ next })],
  ])('watched by %s that takes no errors: logs a failure', (_, subscribe) => {
    const { begin, run } = make()
    const tags: string[] = []
    const subscription = subscribe(begin(), ({ _tag }) => tags.push(_tag))
    run(longMs)
    expect([tags.includes(ending), subscription.closed, loggedTags()]).toEqual([kind !== 'refusal', true, failures])
  })

  it.each([undefined, { signal: new AbortController().signal }])(
    'ignored, with %p: logs a failure, and no word of a reducer',
    (options) => {
      const { begin, run } = make()
      begin(options)
      run(longMs)
      expect(loggedTags()).toEqual(failures)
      expect(lines.join()).not.toContain('secret')
    },
  )

  it('retried: is repeated only after a refusal', () => {
    const { begin, run } = make()
    const attempt = jest.fn(begin)
    watch(defer(attempt).pipe(retry(1)))
    run(2 * longMs)
    expect(attempt).toHaveBeenCalledTimes(kind === 'refusal' ? 2 : 1)
  })

  it('aborted before: fails, and is not logged as aborted', () => {
    const { begin, run } = make()
    const seen = watch(begin({ signal: AbortSignal.abort() }))
    begin({ signal: AbortSignal.abort() })
    run(longMs)
    expect(['Aborted', 'Stopped']).toContain(seen.end)
    expect(loggedTags()).not.toContain('Aborted')
  })

  it('aborted at once: ends, and emits no refusal', () => {
    const { begin } = make()
    const controller = new AbortController()
    const seen = watch(begin({ signal: controller.signal }))
    controller.abort()
    expect(['value Indeterminate', 'error Aborted', `error ${ending}`]).toContain(
      seen.end === 'complete' ? `value ${seen.last}` : `error ${String(seen.end)}`,
    )
  })
})

describe('a failure that nothing has received', () => {
  it('is logged once for each reason in ten seconds, with a count, and enters the metrics', () => {
    const { follower, scheduler, run } = plainCluster()
    interval(100, scheduler)
      .pipe(take(150))
      .subscribe(() => void follower.propose(1))
    run(30_000)
    expect(lines.map((line) => /\((\d+) such calls\)/.exec(line)?.[1] ?? '1').map(Number)).toEqual([1, 99, 50])
    const { values } = record(follower.metrics$)
    run(1)
    expect(values[0]!.unreceivedFailures).toBe(150)
  })

  it('is logged before `stopped$` emits, because the process may end there', () => {
    const { follower, network, run } = storeCluster()
    network.isolate(follower.id)
    run(2_000)
    for (let i = 0; i < 3; i++) follower.dispatch(sum.added(1))
    let logged: string[] = []
    follower.stopped$.subscribe(() => (logged = [...lines]))
    follower.kill()
    expect(logged).toEqual([expect.stringMatching(/A dispatch has ended as Stopped, so it was not done.*3 such calls/)])
  })

  it('keeps no process alive after the stop, and is still counted in a later line', () => {
    const { follower, scheduler, run } = storeCluster()
    follower.kill()
    const schedule = jest.spyOn(scheduler, 'schedule')
    for (const pauseMs of [20, 20, 20]) {
      follower.dispatch(sum.added(1))
      scheduler.runUntil(scheduler.now() + pauseMs)
    }
    expect([lines.length, schedule.mock.calls.filter(([, delayMs = 0]) => delayMs > 9_000)]).toEqual([1, []])
    run(10_000)
    follower.dispatch(sum.added(1))
    run(1)
    expect(lines[1]).toContain('(3 such calls)')
  })

  it('is logged if its subscriber has left', () => {
    const { follower, run } = storeCluster()
    follower.dispatch(sum.added(13)).subscribe({ error: String }).unsubscribe()
    run(1_000)
    expect(loggedTags()).toEqual(['Threw'])
  })

  it('is not logged if an `await` takes it in the same turn, and leaves no timer', async () => {
    const { servers, scheduler, run } = plainCluster()
    for (const server of servers) server.kill()
    run(1_000)
    const schedule = jest.spyOn(scheduler, 'schedule')
    await assert.rejects(servers[0]!.propose(1) as never, /has stopped/)
    expect(schedule.mock.results.map(({ value }) => (value as Subscription).closed)).toEqual([true])
    expect(lines).toEqual([])
  })

  it('is logged if the function of a read throws', () => {
    const { leader, run } = plainCluster()
    leader.read$(() => assert.fail('a secret')).subscribe(String)
    run(1_000)
    expect(loggedTags()).toEqual(['Threw'])
  })
})

describe.each([
  ['a plain server', plainCluster],
  ['a scan', scanCluster],
])('the work of a leader at %s', (_, make) => {
  const start = () => {
    const cluster = make({ forwardProposals: true })
    const { leader, scheduler } = cluster
    const work = record(leader.whileLeading(interval(1, scheduler).pipe(mergeMap(() => leader.propose(1)))))
    cluster.run(100)
    return { ...cluster, work }
  }

  it.each<[string, (cluster: ReturnType<typeof start>) => unknown]>([
    ['is cut off', ({ cutOff }) => cutOff()],
    ['hands over', ({ leader }) => leader.transferLeadership()],
    ['closes', ({ leader }) => leader.close()],
    ['is killed', ({ leader, scheduler }) => scheduler.schedule(() => leader.kill(), 1)],
  ])('does not fail if that leader %s', (_, end) => {
    const cluster = start()
    end(cluster)
    cluster.run(5_000)
    cluster.network.heal()
    cluster.run(5_000)
    expect(cluster.work.error).toBeUndefined()
  })

  it('does not fail for the calls that wait when the server stops', () => {
    const { leader, run } = make()
    const command$ = new Subject<number>()
    const work = record(leader.whileLeading(command$.pipe(mergeMap((n) => leader.propose(n)))))
    command$.next(1)
    leader.kill()
    run(100)
    expect(work).toMatchObject({ error: undefined, completed: true })
  })

  it('fails at another refusal', () => {
    const { leader, run } = make({ maxProposals: 1 })
    const work = record(leader.whileLeading(range(1, 2).pipe(mergeMap((n) => leader.propose(n)))))
    run(100)
    expect(tagOf(work.error)).toBe('Overloaded')
  })
})

describe('a loop of 100,000 small commands', () => {
  const count = 100_000

  it('is applied at a follower of a store', () => {
    const { follower, run } = storeCluster()
    for (let i = 0; i < count; i++) follower.dispatch(sum.added(1))
    run(10_000)
    expect([follower.getState().sum, lines]).toEqual([count, []])
  })

  it.each(['leader', 'follower'] as const)('is applied at a %s of a scan', (role) => {
    const { [role]: server, run } = scanCluster({ forwardProposals: true })
    for (let i = 0; i < count; i++) server.propose(1)
    run(10_000)
    expect([last(server.value$), lines]).toEqual([count, []])
  })
})

describe('the bound on pending commands', () => {
  const accepted = (watchOf: (call: AnyCall) => unknown, options = (): object => ({})) => {
    const { follower, run } = storeCluster({ maxStateBytes: 1 << 20 })
    const count = (): number => {
      const before = follower.getState().sum
      for (let i = 0; i < 12_000; i++) watchOf(follower.dispatch(sum.added(1), options()))
      run(2_000)
      return follower.getState().sum - before
    }
    const first = count()
    expect(count()).toBe(first)
    return first
  }

  it('charges for a pipe and for a signal, until the command has ended', () => {
    const bare = accepted(() => undefined)
    expect(bare).toBeGreaterThan(10_000)
    expect(accepted(watch)).toBeLessThan(bare / 2)
    expect(accepted(Boolean, () => ({ signal: new AbortController().signal }))).toBeLessThan(bare / 4)
  })

  it('lets many aborts share one prediction of the optimistic state, which shows 1,000 commands', () => {
    const { follower, cutOff, run } = storeCluster()
    cutOff(follower)
    const { values } = record(follower.optimistic$)
    const controller = new AbortController()
    for (let i = 0; i < 5_000; i++) follower.dispatch(sum.added(1), { signal: controller.signal })
    expect(values.at(-1)).toEqual({ sum: 1_000 })
    const before = values.length
    controller.abort()
    run(1)
    expect(values.at(-1)).toEqual({ sum: 0 })
    expect(values.length - before).toBeLessThan(20)
  })
})

describe('a schedule that returns a call', () => {
  it.each([
    [1, 'Done'],
    [-1, 'Declined'],
    [13, 'Threw'],
  ])('ends as its promise would, for %d', (n, ending) => {
    const { leader, run } = storeCluster()
    const { values } = record(leader.schedule('bill', { everyMs: 1_000 }, () => leader.dispatch(sum.added(n))))
    run(1_500)
    expect([values.map((event) => (event._tag === 'Failed' ? tagOf(event.error) : event._tag)), lines]).toEqual([[ending], []])
  })
})

describe('isCallError', () => {
  it('takes the error of another copy of the package', () => {
    const Copy = Object.assign(class extends Error {}, { brand: 'rxraft.DispatchError' })
    const error: unknown = Object.assign(new Copy(), { mayRepeat: true })
    expect(isCallError(error) && (error satisfies CallError).mayRepeat).toBe(true)
  })

  it('takes the error of a key/value client', () => {
    expect(isCallError(new ClientError({ _tag: 'Closed', message: '' }) satisfies CallError)).toBe(true)
  })

  it.each([null, undefined, 'Stopped', new Error(), Object.create(null), { mayRepeat: true }])('refuses %p', (error) => {
    expect(isCallError(error)).toBe(false)
  })
})
