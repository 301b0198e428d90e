import { describe, expect, it } from '@jest/globals'
import { defer, EMPTY, finalize, interval, last, map, mergeMap, NEVER, of, repeat, take, timer } from 'rxjs'
import { duringLead } from '../../streams/server/life/whileLeading.js'
import { counter, storeCluster } from '../products/store/cluster.js'
import { now, seen } from './cluster.js'
import { scanWithLeader, tagOf } from './plannedChanges.js'
import { commandsOf } from '../given.js'

const seeds = [1, 2, 3, 4, 5]

describe('readValue', () => {
  it.each(seeds.flatMap((seed) => (['close', 'kill', 'transferLeadership'] as const).map((end) => [end, seed] as const)))(
    'asks the next leader after %s(), with seed %i',
    (end, seed) => {
      const { leader, followers, run, keepCalling } = scanWithLeader({ seed })
      const ends = keepCalling(end === 'transferLeadership' ? [leader, ...followers] : followers, (server) => server.readValue())
      leader[end]()
      run(2_000)
      expect(ends()).toEqual(['Read', '|'])
    },
  )

  it('at a replaced leader sees what the next leader has acknowledged', () => {
    const { leader, followers, network, run } = scanWithLeader()
    network.isolate(leader.id)
    const read = seen(leader.readValue())
    run(2_000)
    followers[0]!.propose(7)
    run(100)
    network.heal()
    run(1_000)
    expect(read).toMatchObject([{ _tag: 'Read', value: 7 }, '|'])
  })

  it('gives up leaderWaitMs after its call, and other reads fail with their leader', () => {
    const { leader, network, run } = scanWithLeader({ leaderWaitMs: 3_000 })
    network.isolate(leader.id)
    const ends = [seen(leader.readValue(), tagOf), seen(leader.readIndex(), tagOf)]
    run(2_999)
    expect(ends).toEqual([[], ['NotLeader', '|']])
    run(1)
    expect(ends[0]).toEqual(['NotLeader', '|'])
  })

  it.each([
    [0, 'NotLeader'],
    [100, 'NotLeader'],
    [10_000, 'Stopped'],
  ])('that has lost its leader, with leaderWaitMs %i, is %s when its server stops', (leaderWaitMs, tag) => {
    const { leader, network, run } = scanWithLeader({ leaderWaitMs })
    network.isolate(leader.id)
    const read = seen(leader.readValue(), tagOf)
    run(2_000)
    leader.kill()
    expect(read).toEqual([tag, '|'])
  })
})

describe('a leader that gives up its vote', () => {
  it.each(seeds.flatMap((seed) => ['remove', 'demote'].map((how) => [how, seed] as const)))(
    'by %s hides no outcome, with seed %i',
    (how, seed) => {
      const { leader, followers, run, keepCalling } = scanWithLeader({ seed, size: seed % 2 === 0 ? 5 : 3 })
      const [forwarded, own] = [keepCalling(followers), keepCalling([leader])]
      const change = seen(leader.changeMembership({ [how]: [leader.id] }), tagOf)
      run(400)
      expect(change).toEqual(['Committed', '|'])
      run(11_000)
      expect(forwarded()).toEqual(['Applied', '|'])
      expect(own()).toEqual(['Applied', 'NotLeader', '|'])
    },
  )

  it.each([true, false])('refuses its own new proposals when it steps down, with forwardProposals %s', (forwardProposals) => {
    const { leader, run } = scanWithLeader({ forwardProposals })
    const before = seen(leader.propose(1), tagOf)
    leader.changeMembership({ demote: [leader.id] })
    run(1)
    const after = seen(leader.propose(1), tagOf)
    run(400)
    expect([before.at(-2), after[0]]).toEqual(['Applied', 'NotLeader'])
  })

  it('disturbs nothing if the change is refused at once', () => {
    const { leader, servers, run, keepCalling } = scanWithLeader()
    const ends = keepCalling(servers)
    const change = seen(leader.changeMembership({ remove: [leader.id, 'n9'] }), tagOf)
    run(1_000)
    expect([change[0], now(leader.role$), ends()]).toEqual(['InvalidChange', 'Leader', ['Applied', '|']])
  })

  it('hands over if the change is refused after its followers have begun to wait', () => {
    const { leader, followers, network, run, keepCalling } = scanWithLeader()
    network.isolate(followers[1]!.id)
    const forwarded = keepCalling([followers[0]!])
    const change = seen(leader.changeMembership({ remove: [leader.id] }), tagOf)
    run(2_000)
    const own = keepCalling([leader])
    run(1_000)
    expect([change[0], forwarded(), own()]).toEqual(['NoMajorityAnswers', ['Applied', '|'], ['Applied', '|']])
  })

  it('serves again after it was cut off meanwhile, and settles again in a later term', () => {
    const { leader, followers, network, run, keepCalling } = scanWithLeader()
    const change = seen(leader.changeMembership({ remove: [leader.id] }), tagOf)
    run(5)
    network.isolate(leader.id)
    run(2_000)
    network.heal()
    run(1_000)
    for (const server of followers) server.transferLeadership(leader.id)
    run(1_000)
    expect(change).not.toContain('Committed')
    expect(now(leader.role$)).toBe('Leader')
    const own = seen(leader.propose(1), tagOf)
    const forwarded = keepCalling(followers)
    leader.changeMembership({ remove: [leader.id] })
    run(300)
    expect(now(leader.role$)).toBe('Follower')
    run(1_000)
    expect([own.at(-2), forwarded()]).toEqual(['Applied', ['Applied', '|']])
  })

  it.each(['aborts the wait', 'closes the server'])('is removed although its caller %s', (act) => {
    const { leader, followers, run, keepCalling } = scanWithLeader()
    const forwarded = keepCalling(followers)
    const controller = new AbortController()
    leader.changeMembership({ remove: [leader.id] }, { signal: controller.signal })
    if (act === 'aborts the wait') controller.abort()
    else leader.close()
    run(2_000)
    expect(forwarded()).toEqual(['Applied', '|'])
    expect(now(followers[0]!.configuration$)).toMatchObject({ voters: followers.map(({ id }) => ({ id })) })
  })

  it('lets no later change overtake', () => {
    const { leader, followers, run } = scanWithLeader()
    const changes = [leader, followers[0]!].map(({ id }) => seen(leader.changeMembership({ remove: [id] }), tagOf))
    run(1_000)
    expect(changes.map((stages) => stages.at(-2))).toEqual(['Committed', 'ChangeInFlight'])
  })
})

describe('a transfer', () => {
  it.each(seeds)('fails no write of a follower or of the leader, with seed %i', (seed) => {
    const { leader, followers, run, keepCalling } = scanWithLeader({ seed, size: seed % 2 === 0 ? 5 : 3 })
    const forwarded = keepCalling(followers)
    const own = keepCalling([leader])
    const transfer = seen(leader.transferLeadership(followers[0]!.id), tagOf)
    run(200)
    expect(transfer).toEqual(['Started', 'Transferred', '|'])
    run(1_000)
    expect(forwarded()).toEqual(['Applied', '|'])
    expect(own()).toEqual(['Applied', '|'])
  })

  it.each([true, false])('that fails lets the writes go on in their order, and the notice of that arrives: %s', (arrives) => {
    const { leader, followers, network, scheduler, run } = scanWithLeader({ size: 5 })
    const [stays, target] = [followers[0]!, followers[1]!]
    const applied = seen(commandsOf(leader), ({ command }) => command)
    interval(5, scheduler)
      .pipe(take(500))
      .subscribe((n) => void stays.propose(n))
    run(50)
    leader.inspect$.subscribe(({ effects }) => {
      if (effects.some(({ _tag }) => _tag === 'TransferStarted')) network.isolate(target.id)
      if (arrives || !effects.some(({ _tag }) => _tag === 'TransferTimedOut')) return
      network.cutOneWay(leader.id, stays.id)
      scheduler.schedule(() => network.mend(leader.id, stays.id), 10)
    })
    const transfer = seen(leader.transferLeadership(target.id), tagOf)
    run(1_400)
    expect([transfer, applied.length > 200]).toEqual([['Started', 'TimedOut', '|'], arrives])
    run(2_000)
    expect([now(leader.role$), applied]).toEqual(['Leader', Array.from({ length: 500 }, (_, n) => n)])
  })

  it('that Raft would refuse is refused at once, and so is a second one', () => {
    const { leader, followers } = scanWithLeader()
    const transfer = (server: typeof leader, to: string) => seen(server.transferLeadership(to), tagOf)[0]
    expect([transfer(leader, leader.id), transfer(leader, 'n9'), transfer(followers[0]!, leader.id)]).toEqual([
      'LeadsAlready',
      'NotVoter',
      'NotLeader',
    ])
    expect(followers.map(({ id }) => transfer(leader, id))).toEqual([undefined, 'Transferring'])
  })

  it('is not overtaken by close()', () => {
    const { leader, followers, run, keepCalling } = scanWithLeader()
    const forwarded = keepCalling(followers)
    const transfer = seen(leader.transferLeadership(followers[1]!.id), tagOf)
    leader.close()
    run(1_000)
    expect([now(followers[1]!.role$), transfer[0], forwarded()]).toEqual(['Leader', 'Started', ['Applied', '|']])
  })
})

describe('a leader with work', () => {
  const changes = ['transfer', 'removal', 'election'] as const

  it.each(changes)('passes no call to its successor at a %s, although the work answers each refusal with a call', (change) => {
    const { leader, followers, network, run, scheduler } = scanWithLeader()
    // A transfer refuses without a delay, so the time would stand still.
    const pause = ({ _tag }: Readonly<Record<'_tag', string>>) => (_tag === 'Transferring' ? timer(1, scheduler) : EMPTY)
    const claim$ = defer(() => leader.propose(1)).pipe(last(), mergeMap(pause), repeat())
    leader.whileLeading(claim$.pipe(finalize(() => void leader.propose(1)))).subscribe()
    const terms = seen(commandsOf(followers[0]!), ({ term }) => term)
    run(100)
    if (change === 'transfer') leader.transferLeadership()
    else if (change === 'removal') leader.changeMembership({ demote: [leader.id] })
    else network.isolate(leader.id)
    scheduler.schedule(() => network.heal(), 2_000)
    run(4_000)
    expect([now(leader.role$), new Set(terms).size]).toEqual(['Follower', 1])
    const later = seen(leader.propose(1), tagOf)
    run(100)
    expect(later.at(-2)).toBe('Applied')
  })
})

describe('the work in whileLeading', () => {
  it('ends before close() refuses a proposal', () => {
    const { leader, run, scheduler } = scanWithLeader()
    const work$ = interval(1, scheduler).pipe(mergeMap(() => leader.propose(1).pipe(last())))
    const ends = seen(leader.whileLeading(work$), tagOf)
    run(100)
    leader.close()
    expect([now(leader.role$), ends.at(-1)]).toEqual(['Leader', 'Applied'])
    run(1_000)
    expect([...new Set(ends)]).toEqual(['Applied', '|'])
  })

  it('may propose in its teardown', () => {
    const { leader, followers, run } = scanWithLeader()
    leader.whileLeading(NEVER.pipe(finalize(() => void leader.propose(7)))).subscribe()
    leader.close()
    run(1_000)
    expect(now(followers[0]!.value$)).toBe(7)
  })

  it('does not begin after close(), unlike that of the library', () => {
    const { leader } = scanWithLeader()
    leader.close()
    expect([seen(leader.whileLeading(of('begun'))), seen(duringLead(leader.role$, of('begun')))]).toEqual([[], ['begun']])
  })

  it('ends before a store refuses a command', () => {
    const { leader, run, scheduler, startAll } = storeCluster({ counter })
    startAll()
    run(3_000)
    const store = leader()
    const work$ = interval(1, scheduler).pipe(mergeMap(() => store.dispatch(counter.added(1)).pipe(last(), map(tagOf))))
    const ends = seen(store.whileLeading(work$))
    run(100)
    store.close()
    run(2_000)
    expect([...new Set(ends)]).toEqual(['Reduced', '|'])
  })
})
