import { describe, expect, it } from '@jest/globals'
import { map, mergeMap, of } from 'rxjs'
import { json, scanMachine, type StateMachine } from 'rxraft'
import { annotate, lacksOutcome } from '../../src/raft/annotated.js'
import { Plain } from '../../src/raft/annotatedKinds.js'
import { after } from '../../src/raft/ids.js'
import { Message } from '../../src/raft/messages.js'
import { now, seen } from '../server/cluster.js'
import { asReplica, type Create, scanCluster, thisRelease } from './cluster.js'
import { progressOf } from '../progress.js'

const sum = { stateMachine: scanMachine((total: number, n: number) => total + n, 0), snapshots: { everyEntries: 3 } }
/** Its snapshots would give a scan the sum -1. */
const tieBreaker = { codec: json(), snapshots: { everyEntries: 3, take: (index: number) => of({ index, data: json().encode(-1) }) } }

describe.each<[string, Create]>([
  ['createRaft', thisRelease],
  ['openRaft', (options) => asReplica()(options)],
])('a voter of %s without the scanMachine', (_, create) => {
  /** Two servers of a scan, and n3 as their tie-breaker. */
  const withTieBreaker = () => {
    const cluster = scanCluster()
    cluster.deploy((i) => (i < 2 ? sum : tieBreaker), create)
    const state = (i: number) => now(cluster.servers[i]!.state$)!
    /** n2 has never heard of the commands, and n1 is gone. So only n3 can win. */
    const leaveItToN3 = (commands: ReadonlyArray<number>) => {
      cluster.servers[1]!.kill()
      for (const command of commands) cluster.send(0, [command])
      cluster.servers[0]!.kill()
      cluster.start(2, tieBreaker, create)
      cluster.start(1, sum, create)
      cluster.run(3_000)
    }
    return { ...cluster, state, leaveItToN3 }
  }

  it('passes on the log that only it has, and hands over', () => {
    const { leaveItToN3, send, leader, warnings } = withTieBreaker()
    leaveItToN3([1])
    expect([leader()!.id, send(1, [2])]).toMatchObject(['n2', [{ result: 3 }]])
    expect(warnings).toEqual([expect.stringContaining('n3: This server leads a scan and lacks its scanMachine')])
  })

  it.each([3, 4, 5, 6])('takes no command and sends no snapshot after %i commands and a restart', (count) => {
    const { leaveItToN3, send, leader, servers, state, start, run } = withTieBreaker()
    leaveItToN3(Array.from({ length: count }, () => 1))
    expect([leader()!.id, state(2).log.base.index > 0]).toEqual(['n3', true])
    expect([...send(1, [5]), ...send(2, [5])]).toMatchObject([{ _tag: 'Transferring' }, { _tag: 'Transferring' }])
    expect(now(servers[1]!.value$)).toBe(0)
    start(0, sum, create)
    run(10_000)
    expect(send(1, [10])).toMatchObject([{ result: count + 10 }])
  })

  it.each([3, 4, 5, 6])('knows the scan after %i commands and the whole state of a new seed', (count) => {
    const { deploy, servers, send, start, run } = scanCluster()
    const totalOf = (seed: { total: number }) => ({
      ...sum,
      stateMachine: scanMachine((draft: { total: number }, n: number) => void (draft.total += n), seed),
    })
    const [former, next] = [totalOf({ total: 0 }), totalOf({ total: 0, extra: 1 } as { total: number })]
    const eager = {
      ...tieBreaker,
      snapshots: { everyEntries: 1, take: (index: number) => of({ index, data: json().encode({ total: -1 }) }) },
    }
    deploy((i) => (i < 2 ? former : eager), create)
    servers[1]!.kill()
    for (let n = 0; n < count; n++) send(0, [1])
    start(0, next, create)
    run(5_000)
    servers[0]!.kill()
    start(1, next, create)
    run(5_000)
    expect(send(2, [100])).toMatchObject([{ _tag: 'Transferring' }])
    start(0, next, create)
    run(10_000)
    expect(servers.slice(0, 2).map(({ value$ }) => now(value$))).toMatchObject([{ total: count }, { total: count }])
  })

  it.each([false, true])('knows the scan from the snapshot of its leader alone (restarted: %s)', (restarts) => {
    const { servers, send, start, run, state } = withTieBreaker()
    servers[2]!.kill()
    while (state(0).log.base.index < state(0).log.lastIndex || state(0).log.lastIndex < 5) send(0, [1])
    start(2, tieBreaker, create)
    run(1_000)
    if (restarts) start(2, tieBreaker, create)
    run(1_000)
    const endings = seen(servers[2]!.role$.pipe(mergeMap((role) => (role === 'Leader' ? progressOf(servers[2]!.propose(100)) : []))))
    servers[0]!.transferLeadership('n3')
    run(1_000)
    expect(endings).toMatchObject([{ _tag: 'Transferring' }])
  })

  it('hands over at the first command of a new cluster', () => {
    const { servers, send, run, state, leader } = withTieBreaker()
    servers[0]!.transferLeadership('n3')
    run(500)
    expect([leader()!.id, send(1, [1])]).toMatchObject(['n3', [{ _tag: 'Transferring' }]])
    expect(send(1, [2])).toMatchObject([{ result: 2 }])
    const { log } = state(1)
    expect(log.from(after(log.base.index)).filter((entry) => entry.kind === 'command' && lacksOutcome(entry.command))).toEqual([])
  })
})

it('a cluster of plain state machines becomes a scan, one server after another', () => {
  const { deploy, start, send, run, values } = scanCluster()
  const plain = () => {
    let total = 0
    const stateMachine: StateMachine<number, number> = (apply$, snapshot) => {
      total = snapshot === null ? 0 : json<number>().decode(snapshot.data)
      return apply$.pipe(map(({ index, command }) => ({ index, result: (total += command) })))
    }
    const take = (index: number) => of({ index, data: json().encode(total) })
    return { codec: json(), stateMachine, snapshots: { everyEntries: 3, take } }
  }
  deploy(plain)
  let applied = 0
  const add = (i: number) => (applied += send(i, [1]).filter((ending) => ending?._tag === 'Applied').length)
  for (const i of [2, 1, 0]) {
    for (let n = 0; n < 5; n++) add(0)
    start(i, sum)
    run(3_000)
    for (let n = 0; n < 5; n++) add(i)
  }
  expect([values(), applied]).toEqual([[29, 29, 29], 29])
})

it('plain servers go on if a scan has led them without a command', () => {
  const { deploy, start, send, run, leader } = scanCluster()
  deploy({ codec: json() })
  send(0, [1])
  start(2, sum)
  run(2_000)
  leader()!.transferLeadership('n3')
  run(1_000)
  expect(leader()!.id).toBe('n3')
  start(2, { codec: json() })
  run(3_000)
  expect(send(0, [1])).toMatchObject([{ _tag: 'Applied' }])
})

it('a forwarded command whose annotation is cut off is no message', () => {
  const propose = (command: Uint8Array) => ({ _tag: 'Propose', from: 'n2', to: 'n1', seq: 1, term: 1, heard: 0, commands: [command] })
  const whole = annotate(Plain, Uint8Array.of(1), Uint8Array.of(2, 3))
  const commands = [whole, whole.subarray(0, 9), whole.subarray(0, 14)]
  expect(commands.map((command) => Message.decode(propose(command))._tag)).toEqual(['Right', 'Left', 'Left'])
})
