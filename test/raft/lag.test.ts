import { describe, expect, it } from '@jest/globals'
import { NEVER, startWith } from 'rxjs'
import type { RaftEvent } from '../../src/raft/event.js'
import { immerStep } from '../../src/raft/immerStep.js'
import { stretchedDraw, timeoutsOf } from '../../src/raft/lag.js'
import { hearsLeader } from '../../src/raft/rules/checkQuorum.js'
import type { Server } from '../../src/raft/state/server.js'
import { step } from '../../src/raft/step.js'
import { VirtualScheduler } from '../../streams/base/time/heapScheduler.js'
import { timeLimit } from '../../streams/network/timeLimit.js'
import { electionTimer } from '../../streams/sinks/electionTimer.js'
import { checkpointOf, stateIn } from '../../streams/replica/recorder/checkpoint.js'
import { after, appendEntries, armElectionTimer, follower, heartbeatDue, leader, n2, on, received, transferRequested } from './servers.js'

const lag = (lagMs: number): RaftEvent => ({ _tag: 'LagChanged', lagMs })

describe('a lag', () => {
  it('stretches the timeouts, and changes nothing else', () => {
    const calm = leader({ settings: { leases: { maxClockDrift: 0.1 } } })
    const { server, effects } = immerStep(calm, lag(100), 0)
    expect([timeoutsOf(server), effects]).toEqual([{ min: 600, max: 1_200 }, []])
    expect({ ...server, lagMs: undefined }).toEqual(calm)
    expect(after(server, lag(0))).toEqual(calm)
  })

  it('lets a leader keep the lead for six lags more', () => {
    const lagging = after(leader({ settings: { checkQuorum: true } }), lag(100))
    const roleAt = (at: number) => step(lagging, heartbeatDue(lagging.counters.heartbeat), at).server.role._tag
    expect([roleAt(1_200), roleAt(1_201)]).toEqual(['Leader', 'Follower'])
  })

  it('lets a follower miss more heartbeats before a transfer to it is refused', () => {
    const beat = (server: Server): Server => after(server, heartbeatDue(server.counters.heartbeat))
    const startsTransfer = (beats: number, lagMs: number): boolean => {
      const waited = Array.from({ length: beats }).reduce(beat, after(leader(), lag(lagMs)))
      return on(waited, transferRequested(n2)).effects[0]!._tag === 'TransferStarted'
    }
    expect([startsTransfer(4, 0), startsTransfer(4, 100), startsTransfer(6, 100)]).toEqual([false, true, false])
  })

  it('takes the place of a new election timer after a pause, which could come again and again', () => {
    const effectsWith = (lagMs: number) => on(follower(), lag(lagMs), { _tag: 'Paused', forMs: 300 }).effects
    expect([effectsWith(0), effectsWith(300)]).toEqual([[armElectionTimer(2)], []])
  })

  it('does not lengthen the lease of a leader whose process has ended', () => {
    const lagging = after(
      follower({ settings: { preVote: true, leases: { maxClockDrift: 0.1 } } }),
      received(appendEntries({ term: 1 })),
      lag(1_000),
    )
    const ended = after(lagging, { _tag: 'Ended', peer: n2 })
    expect([hearsLeader(lagging, 300), hearsLeader(ended, 299), hearsLeader(ended, 300)]).toEqual([true, true, false])
  })

  it('is part of the checkpoint of a recording', () => {
    expect(stateIn(checkpointOf(after(follower(), lag(100)))).lagMs).toBe(100)
  })

  it('keeps each drawn timeout at its place among the others', () => {
    expect([300, 450, 600].map((ms) => stretchedDraw(ms, { min: 300, max: 600 }, 100))).toEqual([600, 900, 1_200])
    expect([1_000, 1_100, 2_200].map((ms) => stretchedDraw(ms, { min: 1_000, max: 1_100 }, 100))).toEqual([1_300, 1_700, 3_400])
  })
})

describe.each([
  ['none', () => 0, 300],
  ['one that lasts', () => 1_000, 3_300],
  ['one that ends after a second', (now: number) => (now < 1_200 ? 1_000 : 0), 1_200],
])('with a lag, of which there is %s,', (_, lagAt, dueAt) => {
  const endOf = (begin: (scheduler: VirtualScheduler, end: () => void) => unknown): number => {
    const scheduler = new VirtualScheduler()
    let endedAt = NaN
    begin(scheduler, () => (endedAt = scheduler.now()))
    while (scheduler.step());
    return endedAt
  }

  it('the election timer ends in time', () => {
    const timerOn = (scheduler: VirtualScheduler) =>
      electionTimer({ timeoutMs: { min: 300, max: 600 }, random: () => 0, scheduler, lagMs: () => lagAt(scheduler.now()) })
    expect(endOf((scheduler, end) => timerOn(scheduler)(NEVER.pipe(startWith(armElectionTimer(1))), NEVER).subscribe(end))).toBe(dueAt)
  })

  it('the limit of a connection ends in time', () => {
    expect(endOf((scheduler, end) => timeLimit({ scheduler, slackMs: () => 3 * lagAt(scheduler.now()) }, 300, end))).toBe(dueAt)
  })
})
