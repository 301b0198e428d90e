import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { BehaviorSubject } from 'rxjs'
import { anonymous } from '../../../../src/products/kv/command.js'
import { revision } from '../../../../src/products/kv/ids.js'
import { sessionId } from '../../../../src/products/service/ids.js'
import { key, withPrefix } from '../../../../src/products/service/key.js'
import { nodeId, term } from '../../../../src/raft/ids.js'
import type { KvReply } from '../../../../streams/products/kv/reply.js'
import { record } from '../server/cluster.js'
import { get, requests, scripted, written } from './scripted.js'

const { 'a read': read, 'a write': write, 'a write in a session': sessionWrite } = requests
const names = Object.keys(requests) as ReadonlyArray<keyof typeof requests>

describe('a request goes to the leader', () => {
  it('and the store replies, if this server leads', () => {
    const { leader$, execute, reply, asked } = scripted()
    leader$.next('n1')
    const outcome = execute(write)
    reply(written)
    expect(asked()).toEqual(['n1'])
    expect(outcome).toMatchObject({ values: [{ _tag: 'Replied', result: written }], completed: true })
  })

  it('and its reply comes back, if another server leads', () => {
    const { leader$, execute, reply, asked, gateway } = scripted()
    leader$.next('n2')
    const outcome = execute(write)
    reply(written)
    expect(asked()).toEqual(['n2'])
    expect(outcome).toMatchObject({ values: [{ _tag: 'Replied', result: written }], completed: true })
    expect(gateway.counts()).toEqual({ requests: 0, forwarded: 1, watches: 0 })
  })

  it('as soon as one is known', () => {
    const { leader$, execute, reply, asked, run } = scripted()
    const outcome = execute(write)
    run(900)
    expect([asked(), outcome.values]).toEqual([[], []])
    leader$.next('n1')
    reply(written)
    expect(outcome.values).toEqual([{ _tag: 'Replied', result: written }])
  })

  it('as soon as it can be asked', () => {
    const { leader$, execute, asked, run, gateway } = scripted()
    leader$.next('n4')
    const outcome = execute(write)
    run(1_000)
    expect(outcome.values).toEqual([{ _tag: 'NoLeader', waitedMs: 1_000 }])
    expect([asked(), gateway.counts().forwarded]).toEqual([[], 0])
  })

  it.each(names)('if a new leader follows a silent one, and the request is %s', (name) => {
    const { leader$, execute, reply, asked, isGivenUp } = scripted()
    leader$.next('n2')
    const outcome = execute(requests[name])
    leader$.next(null)
    expect(isGivenUp(0)).toBe(false)
    leader$.next('n1')
    expect([asked(), isGivenUp(0)]).toEqual([['n2', 'n1'], true])
    reply(written)
    expect(outcome.values).toEqual([{ _tag: 'Replied', result: written }])
  })

  it('but a get is answered here, even if another server leads', () => {
    const { leader$, execute, reply, asked, gateway } = scripted()
    leader$.next('n2')
    const outcome = execute({ caller: anonymous, command: get })
    reply({ _tag: 'Got', revision: revision(1), kv: null })
    expect(outcome.values).toMatchObject([{ _tag: 'Replied', result: { _tag: 'Got' } }])
    expect([asked(), gateway.counts().forwarded]).toEqual([['n1'], 0])
  })

  it('a get that this server refuses is tried again, and goes on waiting if another server leads', () => {
    const { leader$, execute, reply, asked, run, isGivenUp } = scripted()
    leader$.next('n2')
    const outcome = execute({ caller: anonymous, command: get })
    reply({ _tag: 'NotLeader', leader: null })
    run(100)
    leader$.next('n3')
    expect([asked(), isGivenUp(-1)]).toEqual([['n1', 'n1'], false])
    reply({ _tag: 'Got', revision: revision(1), kv: null })
    expect(outcome.values).toMatchObject([{ _tag: 'Replied' }])
  })

  it('a get waits for a leader too', () => {
    const { execute, asked, run } = scripted()
    const outcome = execute({ caller: anonymous, command: get })
    run(1_000)
    expect([asked(), outcome.values]).toEqual([[], [{ _tag: 'NoLeader', waitedMs: 1_000 }]])
  })

  it('but a write that got no id waits for the old one', () => {
    const { leader$, execute, reply, asked, registering } = scripted()
    registering.refusal = { _tag: 'AuthRefused', reason: 'UserEmpty' }
    leader$.next('n2')
    const outcome = execute(write)
    leader$.next('n1')
    expect(asked()).toEqual(['n2'])
    reply(written)
    expect(outcome.values).toEqual([{ _tag: 'Replied', result: written }])
  })
})

describe('"not done" and "unknown"', () => {
  const notDone: ReadonlyArray<KvReply> = [
    { _tag: 'NotLeader', leader: null },
    { _tag: 'NotLeader', leader: 'n2' },
  ]

  it.each(notDone.flatMap((reply) => names.map((name) => ({ name, reply }))))('$name is tried again after $reply', ({ name, reply }) => {
    const cluster = scripted()
    cluster.leader$.next('n1')
    const outcome = cluster.execute(requests[name])
    cluster.reply(reply)
    expect([outcome.values, cluster.asked()]).toEqual([[], ['n1']])
    cluster.run(100)
    expect(cluster.asked()).toEqual(['n1', 'n1'])
    cluster.leader$.next(null)
    cluster.reply({ _tag: 'NotLeader', leader: null })
    cluster.run(900)
    expect(outcome.values).toEqual([{ _tag: 'NoLeader', waitedMs: 1_000 }])
  })

  it.each(names)('%s is tried again if another server does not lead any more', (name) => {
    const cluster = scripted()
    cluster.leader$.next('n2')
    const outcome = cluster.execute(requests[name])
    cluster.reply({ _tag: 'NotLeader', leader: null })
    expect([outcome.values, cluster.asked()]).toEqual([[], ['n2']])
    cluster.run(100)
    cluster.reply({ _tag: 'NotLeader', leader: null })
    cluster.leader$.next(null)
    cluster.run(900)
    expect(outcome.values).toEqual([{ _tag: 'NoLeader', waitedMs: 1_000 }])
  })

  it('a refusal of the store is an answer', () => {
    const { leader$, execute, reply } = scripted()
    leader$.next('n1')
    const outcome = execute(write)
    reply({ _tag: 'KeyEmpty' })
    expect(outcome.values).toEqual([{ _tag: 'Replied', result: { _tag: 'KeyEmpty' } }])
  })

  it('"overloaded" says that nothing was done', () => {
    const { leader$, execute, reply } = scripted()
    leader$.next('n1')
    const outcome = execute(write)
    reply({ _tag: 'Overloaded', limit: 'maxProposals' })
    expect(outcome.values).toEqual([{ _tag: 'Overloaded', limit: 'maxProposals' }])
  })

  it('a write without an id that another server may have done is unknown', () => {
    const { leader$, execute, reply, asked, run, registering } = scripted()
    registering.refusal = { _tag: 'AuthRefused', reason: 'UserEmpty' }
    leader$.next('n2')
    const outcome = execute(write)
    reply({ _tag: 'Indeterminate' })
    run(2_000)
    expect([outcome.values, asked()]).toEqual([[{ _tag: 'Indeterminate' }], ['n2']])
  })

  it.each(names)('but %s is tried again', (name) => {
    const cluster = scripted()
    cluster.leader$.next('n2')
    const outcome = cluster.execute(requests[name])
    cluster.reply({ _tag: 'Indeterminate' })
    cluster.leader$.next('n3')
    cluster.reply(written)
    expect([outcome.values, cluster.asked()]).toEqual([[{ _tag: 'Replied', result: written }], ['n2', 'n3']])
  })

  it.each([
    ['a write in a session', { _tag: 'Indeterminate' }],
    ['a read', { _tag: 'NoLeader', waitedMs: 1_000 }],
  ] as const)('a lost answer is not forgotten: %s that finds no leader after it', (name, last) => {
    const { leader$, execute, reply, run } = scripted()
    leader$.next('n2')
    const outcome = execute(requests[name])
    reply({ _tag: 'Indeterminate' })
    leader$.next(null)
    run(1_000)
    expect(outcome.values).toEqual([last])
  })

  it.each([
    ['a write in a session', { _tag: 'Indeterminate' }],
    ['a read', { _tag: 'Overloaded', limit: 'maxReads' }],
  ] as const)('%s that a later server is too busy for', (name, last) => {
    const { leader$, execute, reply, run } = scripted()
    leader$.next('n2')
    const outcome = execute(requests[name])
    reply({ _tag: 'Indeterminate' })
    leader$.next('n1')
    reply({ _tag: 'Overloaded', limit: 'maxReads' })
    leader$.next(null)
    run(1_000)
    expect(outcome.values).toEqual([last])
  })

  it('a write that was sent to a new leader, because the old one was silent, has an unknown outcome', () => {
    const { leader$, execute, reply, run } = scripted()
    leader$.next('n2')
    const outcome = execute(sessionWrite)
    leader$.next('n1')
    reply({ _tag: 'NotLeader', leader: null })
    leader$.next(null)
    run(1_000)
    expect(outcome.values).toEqual([{ _tag: 'Indeterminate' }])
  })
})

describe('a write without a session gets an id', () => {
  const led = () => {
    const cluster = scripted()
    cluster.leader$.next('n2')
    const ids = () =>
      cluster.callers.map((one) => (one._tag === 'Session' ? `${one.session}.${one.serial} from ${one.firstUnanswered}` : 'none'))
    return { ...cluster, ids }
  }
  const unknownSession: KvReply = { _tag: 'UnknownSession', session: sessionId(100) }

  it('which it keeps for each attempt, and which the store may forget when it has ended', () => {
    const { execute, reply, run, ids } = led()
    execute(write)
    reply({ _tag: 'Indeterminate' })
    run(100)
    const second = execute(write)
    reply(written)
    execute(write).stop()
    run(3_000)
    execute(write)
    expect(second.values).toEqual([{ _tag: 'Replied', result: written }])
    expect(ids()).toEqual(['100.0 from 0', '100.0 from 0', '100.1 from 0', '100.2 from 0', '100.3 from 3'])
  })

  it('and then waits for a leader until its deadline', () => {
    const { leader$, execute, reply, run } = led()
    const outcome = execute(write)
    leader$.next(null)
    reply({ _tag: 'Indeterminate' })
    run(2_900)
    expect(outcome.values).toEqual([])
    run(100)
    expect(outcome.values).toEqual([{ _tag: 'Indeterminate' }])
  })

  it('and another one if its session is lost, three times at most', () => {
    const { execute, reply, ids } = led()
    const outcome = execute(write)
    for (const one of [unknownSession, { _tag: 'DifferentCommand' } as const, unknownSession, written]) reply(one)
    expect([ids(), outcome.values]).toEqual([
      ['100.0 from 0', '101.0 from 0', '102.0 from 0', 'none'],
      [{ _tag: 'Replied', result: written }],
    ])
  })

  it.each([unknownSession, { _tag: 'AuthRefused', reason: 'PermissionDenied' } as const])(
    'but is unknown after a lost answer and $_tag',
    (last) => {
      const { execute, reply, run, ids } = led()
      const outcome = execute(write)
      reply({ _tag: 'Indeterminate' })
      run(100)
      reply(last)
      expect([ids().length, outcome.values]).toEqual([2, [{ _tag: 'Indeterminate' }]])
    },
  )

  it('of a further session while the first has `maxUnanswered`, or has expired', () => {
    const { execute, ids, store } = led()
    Object.assign(store, { limits: { ...store.limits, maxUnanswered: 1 } })
    execute(write)
    execute(write).stop()
    Object.assign(store, { appliedIndex: 101 })
    execute(write)
    expect(ids()).toEqual(['100.0 from 0', '101.0 from 0', '102.0 from 0'])
  })
})

describe('a deadline', () => {
  it.each([
    [read, { _tag: 'NoAnswer', waitedMs: 500 }],
    [write, { _tag: 'Indeterminate' }],
    [sessionWrite, { _tag: 'Indeterminate' }],
  ] as const)('ends %j at a leader that does not answer, and cancels the attempt', (request, last) => {
    const { leader$, execute, run, isGivenUp, gateway } = scripted()
    leader$.next('n2')
    const outcome = execute(request, 500)
    run(499)
    expect([outcome.values, isGivenUp(0)]).toEqual([[], false])
    run(1)
    expect([outcome.values, isGivenUp(0)]).toEqual([[last], true])
    expect(gateway.counts().requests).toBe(0)
  })

  it.each([
    [500, 500],
    [3_000, 1_000],
  ])('of %d ms: a request waits %d ms for a leader', (timeoutMs, waitedMs) => {
    const { execute, run } = scripted()
    const outcome = execute(write, timeoutMs)
    run(waitedMs - 1)
    expect(outcome.values).toEqual([])
    run(1)
    expect(outcome.values).toEqual([{ _tag: 'NoLeader', waitedMs }])
  })
})

describe('bounds', () => {
  it('beyond the bound, a request is overloaded; one that ends or is cancelled makes space', () => {
    const { leader$, execute, reply, asked, isGivenUp } = scripted({ maxRequests: 2 })
    leader$.next('n1')
    const first = execute(write)
    execute(write)
    expect(execute(write).values).toEqual([{ _tag: 'Overloaded', limit: 'maxRequests' }])
    expect(asked()).toHaveLength(2)
    first.stop()
    expect(isGivenUp(0)).toBe(true)
    const third = execute(write)
    reply(written)
    expect(third.values).toEqual([{ _tag: 'Replied', result: written }])
    expect(execute(write).values).toEqual([])
    expect(first.values).toEqual([])
  })

  const anyRange = { range: withPrefix(key('')), fromRevision: null }
  const neverPaused = new BehaviorSubject(false)

  it('beyond the bound, a watch is overloaded; one that ends makes space', () => {
    const { gateway } = scripted()
    const begin = () => {
      const watch = gateway.watch(anyRange)
      if (either.isLeft(watch)) throw new Error(watch.left._tag)
      return record(watch.right(neverPaused))
    }
    const first = begin()
    begin()
    expect(gateway.watch(anyRange)).toEqual(either.left({ _tag: 'Overloaded', limit: 'maxWatches' }))
    expect(gateway.counts().watches).toBe(2)
    first.stop()
    expect(gateway.counts().watches).toBe(1)
    begin()
  })

  it('a watch of a compacted revision is refused; the oldest remaining one is not', () => {
    const { gateway } = scripted()
    expect(gateway.watch({ ...anyRange, fromRevision: revision(4) })).toEqual(either.left({ _tag: 'Compacted', compactRevision: 5 }))
    expect(either.isRight(gateway.watch({ ...anyRange, fromRevision: revision(5) }))).toBe(true)
  })

  it('the reader of a watch can pause it', () => {
    const { gateway, paused, changes$ } = scripted()
    const paused$ = new BehaviorSubject(false)
    const watch = gateway.watch(anyRange)
    const reported = either.isRight(watch) ? record(watch.right(paused$)) : null
    paused$.next(true)
    expect(paused).toEqual([false, true])
    changes$.next({ revision: revision(6), changes: [] })
    changes$.complete()
    expect(reported).toMatchObject({ values: [{ revision: 6 }], completed: true })
    expect(gateway.counts().watches).toBe(0)
  })
})

describe('a batch', () => {
  it('is executed by the leader', () => {
    const { gateway, leader$, batch$ } = scripted()
    leader$.next('n1')
    const outcome = record(gateway.batch([], 500))
    batch$.next([written])
    batch$.complete()
    expect(outcome).toMatchObject({ values: [{ _tag: 'Replied', replies: [written] }], completed: true })
  })

  it.each([null, 'n2'])('is refused by any other server, if %s leads', (leader) => {
    const { gateway, leader$ } = scripted()
    leader$.next(leader)
    expect(record(gateway.batch([], 500)).values).toEqual([{ _tag: 'NotLeader', leader }])
    expect(record(gateway.notLeader()).values).toEqual([{ _tag: 'NotLeader', leader }])
  })

  it('is unknown if it was not answered in time', () => {
    const { gateway, leader$, run } = scripted()
    leader$.next('n1')
    const outcome = record(gateway.batch([], 500))
    run(499)
    expect(outcome.values).toEqual([])
    run(1)
    expect(outcome).toMatchObject({ values: [{ _tag: 'Indeterminate' }], completed: true })
  })
})

it('a stopped gateway releases the server and its timer', () => {
  const { gateway, leader$, scheduler } = scripted()
  gateway.stop()
  expect(leader$.observed).toBe(false)
  scheduler.runUntil(10_000)
  expect(scheduler.now()).toBe(10_000)
})

describe('a transfer of leadership', () => {
  const asks = (cluster: ReturnType<typeof scripted>, to: string | null = 'n2') => record(cluster.gateway.transfer({ to, user: null }))

  it.each(['n1', 'n3'])('goes to the leader %s, once, and its end comes back', (leader) => {
    const cluster = scripted()
    cluster.leader$.next(leader)
    const outcome = asks(cluster)
    const transferred = { _tag: 'Transferred', leader: nodeId('n2'), term: term(2) } as const
    cluster.end(transferred)
    cluster.run(1_000)
    expect([cluster.asked(), outcome.values]).toEqual([[`${leader} to n2`], [transferred]])
  })

  it.each([null, 'n4'])('is not done if the leader is %s', (leader) => {
    const cluster = scripted()
    cluster.leader$.next(leader)
    expect(asks(cluster).values).toEqual([{ _tag: 'NotLeader', leader: null }])
  })

  it('is not done by a server that stops', () => {
    const cluster = scripted()
    cluster.leader$.next('n1')
    const outcome = asks(cluster, null)
    cluster.end({ _tag: 'Stopped' })
    expect([cluster.asked(), outcome.values]).toEqual([['n1 to null'], [{ _tag: 'NotLeader', leader: null }]])
  })
})
