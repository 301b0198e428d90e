import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { map, take } from 'rxjs'
import { json, scanMachine } from 'rxraft'
import { answer, decline } from 'rxraft/store'
import { codecFitOf } from '../../src/scan/codecFit.js'
import { atOnce } from '../../src/timeSlices.js'
import { decide } from '../../src/scan/decide.js'
import { follow } from '../../src/scan/follow.js'
import { firstReplica } from '../../src/scan/replica.js'
import { restoreReplica, snapshotOf } from '../../src/scan/snapshot.js'
import { userCodeOf } from '../../streams/scan/userCode.js'
import { now, seen } from '../server/cluster.js'
import { scanCluster } from './cluster.js'

describe('the outcomes of a reducer', () => {
  const stateMachine = scanMachine(
    (state: { account: { cents: number } }, cents: number) => {
      state.account.cents += cents
      if (cents === 0) throw new RangeError('nothing')
      return state.account.cents < 0 ? decline({ lacks: -state.account.cents }) : answer(state.account)
    },
    { account: { cents: 0 } },
  )
  const started = () => {
    const cluster = scanCluster()
    const restart = () => cluster.deploy({ stateMachine })
    restart()
    return { ...cluster, restart }
  }

  it.each([0, 1])('reach a proposer at server %d, and its metrics', async (at) => {
    const { servers, run, values } = started()
    const [paid, declined, threw] = [5, -7, 0].map((cents) => servers[at]!.propose(cents))
    run(100)
    const metrics = seen(servers[at]!.metrics$, ({ proposals }) => proposals)
    run(1)
    expect(await paid!.outcome()).toEqual({ _tag: 'Applied', index: 2, result: { cents: 5 } })
    expect(await declined!.outcome()).toEqual({ _tag: 'Declined', index: 3, reason: { lacks: 2 } })
    await expect(declined!.result()).rejects.toMatchObject({ name: 'ReducerError', reason: { _tag: 'Declined' }, cause: { lacks: 2 } })
    await expect(threw!.outcome()).rejects.toMatchObject({ cause: expect.any(RangeError) })
    expect(metrics).toMatchObject([{ applied: 1, declined: 1, threw: 1, refused: 0 }])
    expect(values()[2]).toEqual({ account: { cents: 5 } })
  })

  it('keep failed commands out of changes(), also for a reader that resumes after a restart', () => {
    const { servers, send, run, restart } = started()
    const first = seen(servers[1]!.changes().pipe(take(1)), ({ position }) => position)
    send(0, [5, -7, 0, 1])
    restart()
    const rest = seen(servers[2]!.changes({ after: first[0] }))
    run(10)
    expect(rest).toMatchObject([{ command: 1 }])
  })
})

it('a result sees the command as the reducer has left it, and the leader keeps objects that move', () => {
  const { deploy, send, servers } = scanCluster()
  type Job = { id?: number }
  const add = (jobs: Job[], job: Job) => [...jobs, Object.assign(job, { id: jobs.length })].reverse()
  deploy({ stateMachine: scanMachine(add, [], { result: (jobs, job) => [job.id, jobs.indexOf(job)] }) })
  const states = seen(servers[0]!.value$)
  expect([0, 1, 2, 1].flatMap((at) => send(at, [{}]))).toMatchObject([0, 1, 2, 3].map((id) => ({ result: [id, 0] })))
  expect(new Set(states.flat()).size).toBe(4)
})

it('an answer that JSON would lose fails its command', () => {
  expect(() => scanMachine((n: number) => answer({ at: new Date(n) }), 0).reduce(0, null)).toThrow(/plain JSON.*value\.at/)
})

describe('whileLeading with a scanMachine', () => {
  const stateMachine = scanMachine((sum: number, n: number) => sum + n, 0)

  it.each([
    [true, 10],
    [false, 6],
  ])('begins with the term and the committed past (leaderNoop: %p)', (leaderNoop, sum) => {
    const { deploy, send, start, run, network, servers } = scanCluster()
    deploy({ stateMachine, leaderNoop })
    send(0, [1, 2, 3])
    network.isolate('n1')
    send(0, [4], 20)
    servers[2]!.kill()
    const works = [0, 1].map((i) => {
      const server = start(i, { stateMachine, leaderNoop })
      return seen(server.whileLeading((term) => server.value$.pipe(map((value) => [term, value]))))
    })
    network.heal()
    run(3_000)
    expect(works.flat()).toEqual([[now(servers[0]!.state$)!.currentTerm, sum]])
  })
})

it.each([{}, { codec: json() }])('a follower and a snapshot get exactly the state of the leader (%#)', async (options) => {
  const code = userCodeOf(
    scanMachine<unknown, unknown>((_, next) => next, null, options),
    json(),
    () => undefined,
  )
  const key = fc.constantFrom('a', 'b', '0', '7', '$bytes', '$', '__proto__', 'constructor', 'toJSON', 'length')
  const values = [fc.constantFrom(null, 0, -0, 1, true, '', '\ud83d', '😀'.repeat(200), `${'😀'.repeat(199)}😁`)]
  await fc.assert(
    fc.property(fc.array(fc.anything({ key, values, maxDepth: 3 })), (states) => {
      let leader = firstReplica(code)
      let follower = leader
      for (const state of states) {
        const decided = decide(code, leader, atOnce(codecFitOf(code, leader)), { command: json().encode(state), re: undefined })
        leader = decided.replica
        const { replica } = follow(code, follower, decided.entry)
        follower = restoreReplica(code, snapshotOf(code, replica))
        for (const { value } of [replica, follower]) expect(json().encode(value)).toEqual(json().encode(leader.value))
      }
    }),
  )
})
