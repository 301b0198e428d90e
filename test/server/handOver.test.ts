import { describe, expect, it } from '@jest/globals'
import { BehaviorSubject, interval, last, mergeMap, NEVER, take, tap } from 'rxjs'
import type { ConditionTag } from '../../src/raft/conditions.js'
import { Conditions } from '../../streams/server/life/conditions.js'
import { reporting, type ReportOptions } from '../../streams/server/members/reports.js'
import type { Wiring } from '../../streams/server/contract/wiring.js'
import { virtualCluster } from '../products/kv/server/cluster.js'
import { cluster, leading, now, type Options, seen, story } from './cluster.js'

type Hooked = Partial<Options> & Wiring

const reports = (options: ReportOptions = {}): Hooked => ({ handOver: { reporting: reporting(options) } })
const having = (_tag: ConditionTag): Hooked => {
  const conditions = new Conditions()
  conditions.follow(new BehaviorSubject({ _tag, message: '' }))
  return { ...reports(), conditions }
}
const tagOf = ({ _tag }: { readonly _tag: string }): string => _tag

describe('close()', () => {
  it.each(['leader', 'follower'])('of a %s ends the proposals and reads in flight, and refuses new ones', (role) => {
    const { elect, run } = cluster({ server: { forwardProposals: true } })
    const { leader, followers } = elect()
    const server = role === 'leader' ? leader : followers[0]!
    const taken = story(server.propose('a'))
    const read = seen(server.readIndex(), tagOf)
    server.close()
    expect(story(server.propose('b'))).toEqual(['Stopped', '|'])
    run(200) // A leader learns from the answers to its next heartbeat that the followers hold their proposals.
    expect([taken.at(-2), read[0], now(server.stopped$)?._tag]).toEqual(['Applied 2 A', 'Read', 'Closed'])
  })

  it('still hands over if a proposal never ends', () => {
    const { elect, run } = cluster({ server: { stateMachine: () => NEVER } })
    const { leader, followers } = elect()
    const taken = story(leader.propose('a'))
    leader.close()
    run(650)
    expect(taken.at(-2)).toBe('Indeterminate 2')
    expect(followers.map(({ role$ }) => now(role$))).toContain('Leader')
  })

  it.each([1, 2, 3, 4, 5])('of a leader fails no proposal that its followers forward, with seed %i', (seed) => {
    const server = { forwardProposals: true }
    const { elect, run, scheduler } = cluster({ seed, server, network: { delayMs: { min: seed, max: seed } } })
    const { leader, followers } = elect()
    const end$ = interval(1, scheduler).pipe(
      take(1_500),
      mergeMap((n) => followers[n % 2]!.propose('a').pipe(last())),
    )
    const ends = seen(end$, tagOf)
    run(50)
    leader.close()
    run(300)
    expect(now(leader.stopped$)).toEqual({ _tag: 'Closed' })
    run(1_500)
    expect(new Set(ends)).toEqual(new Set(['Applied', '|']))
  })

  it('of a busy leader on slow links fails none either, because both kinds of proposals end side by side', () => {
    const server = { forwardProposals: true }
    const { elect, run, scheduler } = cluster({ server, network: { delayMs: { min: 120, max: 120 } }, storage: { writeMs: 20 } })
    const { leader, followers } = elect()
    run(2_000)
    const end$ = interval(20, scheduler).pipe(
      take(90),
      tap(() => void leader.propose('own')),
      mergeMap((n) => followers[n % 2]!.propose('a').pipe(last())),
    )
    const ends = seen(end$, tagOf)
    run(600)
    leader.close()
    run(5_000)
    expect(new Set(ends)).toEqual(new Set(['Applied', '|']))
  })
})

describe('with forwardProposals', () => {
  it.each([1, 7, 40])('a transfer fails no proposal of any server, if one comes each %i ms', (everyMs) => {
    const { elect, run, scheduler } = cluster({ server: { forwardProposals: true }, network: { delayMs: { min: 9, max: 9 } } })
    const { leader, followers } = elect()
    const end$ = interval(everyMs, scheduler).pipe(
      take(Math.floor(1_500 / everyMs)),
      mergeMap((n) => [leader, ...followers][n % 3]!.propose('a').pipe(last())),
    )
    const ends = seen(end$, tagOf)
    run(50)
    const transfer = seen(leader.transferLeadership(), tagOf)
    run(300)
    expect(transfer).toContain('Transferred')
    run(1_500)
    expect(new Set(ends)).toEqual(new Set(['Applied', '|']))
  })

  it('a proposal does not wait for a leader that is lost without a plan', () => {
    const { elect, run } = cluster({ server: { forwardProposals: true } })
    const { leader, followers } = elect()
    for (const server of [leader, followers[1]!]) server.kill()
    run(2_000)
    const ends = seen(followers[0]!.propose('a'), tagOf)
    run(1)
    expect(ends).toEqual(['NotLeader', '|'])
  })
})

describe('the successor of n1', () => {
  const stuck: Hooked = { ...reports(), stateMachine: () => NEVER }
  const lacking: Hooked = reports({ countMissingSlices: () => 1 })
  const cases: ReadonlyArray<readonly [string, Hooked, Hooked, string]> = [
    ['is the first by name among equals', reports(), reports(), 'n2'],
    ['has applied the log', stuck, reports(), 'n3'],
    ['reads no snapshot', reports({ isRestoring: () => true }), reports(), 'n3'],
    ['has the higher priority', { ...reports(), electionPriority: 10 }, { ...reports(), electionPriority: 20 }, 'n3'],
    ['has applied the log, whatever its priority', stuck, { ...reports(), electionPriority: 0 }, 'n3'],
    ['has all slices, even if it is behind', lacking, stuck, 'n3'],
    ['may be one that reports nothing', stuck, {}, 'n3'],
    ['has no condition, even if it is behind', having('ThinLink'), stuck, 'n3'],
    ['can store its vote, even if it cannot lead', having('DiskFull'), having('WrongClock'), 'n3'],
    ['is behind if all are', stuck, stuck, 'n2'],
  ]

  it.each(cases)('%s', (_, ofN2, ofN3, successor) => {
    const { create, run } = cluster()
    const ofN1: Hooked = { ...reports(), random: () => 0 }
    const n1 = create('n1', ofN1, ofN1)
    const others = [create('n2', { ...ofN2, random: () => 0.9 }, ofN2), create('n3', { ...ofN3, random: () => 0.9 }, ofN3)]
    for (const server of [n1, ...others]) server.start()
    run(1_000)
    n1.propose('a')
    run(1_000)
    n1.close()
    run(100)
    expect(leading(others).id).toBe(successor)
  })
})

it.each([
  ['loses to a healthy one', reports(), 'n3'],
  ['beats one that is behind', { ...reports(), stateMachine: () => NEVER }, 'n2'],
  ['beats one with a thin link', having('ThinLink'), 'n2'],
])('a follower that has just recovered %s', (_, ofN3: Hooked, successor) => {
  const { create, run } = cluster()
  const conditions = new Conditions()
  const fullDisk = conditions.follow(new BehaviorSubject({ _tag: 'DiskFull', message: '' } as const))
  const n1 = create('n1', { random: () => 0 }, reports())
  const n2 = create('n2', { random: () => 0.9 }, { ...reports(), conditions })
  for (const server of [n1, n2, create('n3', { ...ofN3, random: () => 0.9 }, ofN3)]) server.start()
  run(1_000)
  n1.propose('a')
  fullDisk.unsubscribe()
  run(4_000)
  expect(now(n1.transferLeadership())).toEqual({ _tag: 'Started', to: successor })
})

it('a key/value server hands over to the voter with the higher priority', () => {
  const priorities: Record<string, number> = { n1: 100, n2: 0, n3: 10 }
  const { server, servers, run } = virtualCluster(1, {}, undefined, (id) => ({ electionPriority: priorities[id] ?? 0 }))
  const roles = () => servers().map(({ raft }) => now(raft.role$))
  run(2_000)
  expect(roles()).toEqual(['Leader', 'Follower', 'Follower'])
  server('n1').close()
  run(100)
  expect(roles().slice(1)).toEqual(['Follower', 'Leader'])
})
