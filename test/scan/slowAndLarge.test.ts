import { describe, expect, it } from '@jest/globals'
import { filter, NEVER } from 'rxjs'
import { type Inspection, scanMachine } from 'rxraft'
import type { Message } from '../../src/raft/messages.js'
import { plainSteps } from '../../streams/loop/throughImmer.js'
import { isNotice } from '../../src/raft/notices.js'
import { acceptsTrace } from '../../streams/testing/trace/figure2/accepts.js'
import { lineOf } from '../../streams/testing/trace/lineOf.js'
import { now, seen } from '../server/cluster.js'
import { type Create, scanCluster, thisRelease } from './cluster.js'

const counted = (length: number, first = 1) => Array.from({ length }, (_, i) => ({ _tag: 'Applied', result: first + i }))

const losing =
  (isLost: (message: Message) => boolean): Create =>
  ({ network, ...rest }) =>
    thisRelease({ ...rest, network: (message$, user) => network(message$.pipe(filter((message) => !isLost(message))), user) })

describe('a command that blocks the leader', () => {
  const slowCluster = (options: object = {}, seed = 1, create = thisRelease) => {
    const cluster = scanCluster({ seed })
    const reducerOf = (i: number) => (count: number, ms: number | 'crash') => {
      if (ms === 'crash') cluster.servers[i]!.kill()
      else cluster.block(i, ms)
      return count + 1
    }
    const steps: Inspection[] = []
    cluster.deploy(
      (i) => ({ ...options, electionPriority: 100, stateMachine: scanMachine(reducerOf(i), 0) }),
      (all) => {
        const server = create(all)
        plainSteps(server.inspect$).subscribe((step) => steps.push(step))
        return server
      },
    )
    return { ...cluster, steps }
  }

  describe.each([
    ['the leader', 0, {}],
    ['a leader without forwarding', 0, { forwardProposals: false }],
    ['a follower', 1, {}],
  ])('commits once if it comes from %s', (_, at, options) => {
    it.each([250, 450, 1_000, 20_000])('after %d ms', (ms) => {
      for (let seed = 1; seed <= 5; seed++) {
        const { send, values } = slowCluster(options, seed)
        expect(send(at, [0, ms, ms, 0, ms], 5 * ms + 3_000)).toMatchObject(counted(5))
        expect(values()).toEqual([5, 5, 5])
      }
    })
  })

  it('costs one election, and is logged once by each leader', () => {
    const { send, servers, warnings } = slowCluster()
    send(1, [1_000], 4_000)
    const { currentTerm } = now(servers[0]!.state$)!
    expect([0, 1, 2].flatMap((at) => send(at, [1_000], 2_000))).toMatchObject(counted(3, 2))
    expect(now(servers[0]!.state$)!.currentTerm).toBe(currentTerm)
    expect(warnings).toEqual(
      Array(2).fill(expect.stringMatching(/for 1000 ms, which is longer than a heartbeat.*If the reducer does long work/)),
    )
  })

  it.each([0, 1])('leaves a trace that Figure 2 allows, from server %d', (at) => {
    const { send, steps } = slowCluster()
    send(at, [0, 1_000, 0], 5_000)
    expect(acceptsTrace(steps.map(lineOf))).toMatchObject({ _tag: 'Accepted' })
  })

  it('commits although the first messages after the block are lost, as on connections that have timed out', () => {
    const cluster = scanCluster()
    const { deploy, block, send, scheduler } = cluster
    let isLostUntil = 0
    const lossy = losing(({ from }) => from === 'n1' && scheduler.now() <= isLostUntil)
    deploy(
      (i) => ({
        stateMachine: scanMachine((count: number, ms: number) => {
          block(i, ms)
          return count + 1
        }, 0),
      }),
      lossy,
    )
    isLostUntil = scheduler.now() + 2_300
    expect(send(0, [2_000], 6_000)).toMatchObject(counted(1))
  })

  it('commits although the leader has just appended an equal command of another server', () => {
    const { deploy, block, send, servers, values } = scanCluster()
    const reducerOf = (i: number) => (count: number) => {
      if (count === 1) block(i, 1_000)
      return count + 1
    }
    deploy((i) => ({ stateMachine: scanMachine(reducerOf(i), 0) }))
    servers[0]!.propose('same')
    expect(send(1, ['same'], 5_000)).toMatchObject(counted(1, 2))
    expect(values()).toEqual([2, 2, 2])
  })

  it('is not resent if only the answer of the lost leader is missing', () => {
    const { deploy, servers, network, run, values } = scanCluster()
    deploy(
      { stateMachine: scanMachine((count: number) => count + 1, 0) },
      losing(({ _tag }) => _tag === 'ProposeReply'),
    )
    const proposal = servers[1]!.propose('once')
    run(30)
    network.isolate('n1')
    run(5_000)
    expect([now(proposal)?._tag, values()[1]]).toEqual(['Indeterminate', 1])
  })

  it('is not taken for a piece of a large change if it has no bytes', () => {
    const { deploy, servers, network, run, values } = scanCluster()
    const codec = { encode: () => new Uint8Array(0), decode: () => 'grow' }
    const added = 'x'.repeat(3_000)
    const limits = { maxCommandBytes: 1_000, maxBytesPerMessage: 1_000 }
    deploy(
      { codec, ...limits, stateMachine: scanMachine((text: string) => text + added, '') },
      losing(({ _tag }) => _tag === 'ProposeReply'),
    )
    const proposal = servers[1]!.propose('grow')
    run(100)
    network.isolate('n1')
    run(5_000)
    expect(now(servers[1]!.stopped$)).toBeUndefined()
    expect([now(proposal)?._tag, values()[1]]).toEqual(['Indeterminate', added])
  })

  const endsGrace = (message: Message) =>
    isNotice(message) && message.data.length === 21 && Buffer.from(message.data).readUint32BE(9) < 1_000

  it.each([
    ['arrives', thisRelease],
    ['is lost', losing(endsGrace)],
  ])('delays no failover after it, if the notice that ends the grace %s', (_, create) => {
    const { send, network, leader, run, servers } = slowCluster({}, 1, create)
    send(1, [1_000], 4_000)
    const lost = leader()!
    network.isolate(lost.id)
    run(1_500)
    expect(servers.filter((server) => server !== lost)).toContain(leader())
  })

  it('does not reach the next leader if work of the deposed one may have decided it', () => {
    const { send, servers, values, leader, run } = slowCluster()
    for (const server of servers) server.whileLeading(NEVER).subscribe()
    expect(send(0, [1_000], 4_000)).toMatchObject([{ _tag: 'NotLeader' }])
    expect(values()).toEqual([0, 0, 0])
    run(120_000)
    expect(send(servers.indexOf(leader()!), [1_000], 4_000)).toMatchObject(counted(1))
  })

  it('is not resent if it has crashed the leader', () => {
    const { send } = slowCluster()
    expect(send(1, ['crash'], 4_000)).toMatchObject([{ _tag: 'Indeterminate' }])
    expect(send(1, [0])).toMatchObject(counted(1))
  })

  it('for a moment, 3,000 times, lets the other servers take turns', () => {
    const { send, servers, run } = slowCluster()
    const burst = Array.from({ length: 3_000 }, () => servers[1]!.propose(2))
    run(100)
    expect(send(2, [0], 300)).toMatchObject([{ _tag: 'Applied' }])
    run(10_000)
    expect(new Set(burst.map((proposal) => now(proposal)?._tag))).toEqual(new Set(['Applied']))
  })
})

describe('changes beyond the limits on bytes', () => {
  const limits = { maxCommandBytes: 2_000, maxUncommittedBytes: 4_000, maxLogBytes: 20_000 }
  const lists = (length: number) =>
    scanMachine((list: number[]) => list.map((n) => n + 1), Array<number>(length).fill(0), { result: ([n]) => n })

  it.each([
    [300, 0],
    [300, 1],
    [20_000, 0],
    [20_000, 1],
  ])('are paced by commits: a list of %d, from server %d', (length, at) => {
    const { deploy, send, servers, values } = scanCluster()
    deploy({ ...limits, stateMachine: lists(length) })
    const sizes = seen(servers[0]!.state$, ({ log }) => log.bytes)
    expect(send(at, Array(12).fill(1), 20_000)).toMatchObject(counted(12))
    expect(values()[2]).toEqual(Array(length).fill(12))
    expect(Math.max(...sizes.map(Number))).toBeLessThanOrEqual(limits.maxLogBytes)
  })

  it('do not fill the log for good without leaderNoop', () => {
    const { deploy, send, network, start, run, servers } = scanCluster()
    const options = { ...limits, leaderNoop: false, stateMachine: scanMachine((_: string, letter: string) => letter.repeat(1_500), '') }
    deploy(options)
    servers[2]!.kill()
    for (const letter of 'ab') {
      network.isolate('n1')
      send(0, [letter], 20)
      start(0, options)
      network.heal()
      run(3_000)
      if (now(servers[0]!.role$) !== 'Leader') servers[1]!.transferLeadership('n1')
      run(200)
    }
    expect(send(0, ['c'])).toMatchObject([{ _tag: 'Applied' }])
  })

  it('include the whole state at an upgrade', () => {
    const { deploy, send, writeWithoutOutcomes } = scanCluster({ version: 5 })
    writeWithoutOutcomes([1])
    deploy({ ...limits, stateMachine: lists(20_000) })
    expect(send(1, [1], 5_000)).toMatchObject(counted(1, 2))
  })

  it('refuse only the commands whose own bytes are too many', () => {
    const { deploy, send } = scanCluster()
    deploy({ ...limits, stateMachine: lists(1) })
    expect(
      send(
        0,
        [1_998, 1_999, 1_998, 1].map((length) => 'x'.repeat(length)),
        1_000,
      ),
    ).toMatchObject([{ result: 1 }, { limit: 'maxCommandBytes' }, { result: 2 }, { limit: 'maxUncommittedBytes' }])
  })
})
