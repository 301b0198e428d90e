import { describe, expect, it } from '@jest/globals'
import { checkedStep } from '../../../src/raft/invariants.js'
import { leaseIndex, unnoticedPauseMs } from '../../../src/raft/rules/leases.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  armElectionTimer,
  armHeartbeat,
  candidate,
  follower,
  heartbeatDue,
  leader,
  n2,
  n3,
  on,
  out,
  progress,
  readIndex,
  readRequested,
  received,
  requestVote,
  requestVoteReply,
  send,
  transferRequested,
} from '../servers.js'

const settings = { leaderNoop: true, checkQuorum: true, leases: { maxClockDrift: 0.1 } }
const at = (server: Server, ms: number, ...events: ReadonlyArray<Parameters<typeof checkedStep>[1]>): Server =>
  events.reduce((now, event) => checkedStep(now, event, ms).server, server)
/** n2's answer to the newest request that it received. */
const answered = (server: Server) => received(appendEntriesReply({ re: progress(server, n2).inflight.at(-1)!.seq, term: 2, matchIndex: 3 }))

/** n1 leads term 2 and has committed its no-op. At 100 it sent heartbeats. */
const beating = (): Server => {
  const elected = leader({ T: 2, log: [1, 1], settings })
  return at(after(elected, answered(elected)), 100, heartbeatDue(1))
}
/** The length of a lease: 300 ms, less a tenth for the clocks, and less the longest unnoticed pause. */
const lastsMs = 300 * 0.9 - 30

describe('thesis §6.4.1: a leader whose heartbeats a majority has answered may answer readers at once', () => {
  it('from the time when the requests were sent, for the minimum election timeout less the drift of the clocks', () => {
    const beats = beating()
    const leased = at(beats, 190, answered(beats))
    expect([190, 100 + lastsMs - 1, 100 + lastsMs].map((ms) => leaseIndex(leased, ms))).toEqual([3, 3, null])
    expect(unnoticedPauseMs(leased.settings)).toBe(30)
  })

  it('unanswered requests do not extend the lease', () => {
    expect([lastsMs - 1, lastsMs].map((ms) => leaseIndex(beating(), ms))).toEqual([3, null])
  })

  it('not before an entry of its term is committed', () => {
    const elected = leader({ T: 2, log: [1, 1], settings })
    const beats = at(elected, 100, heartbeatDue(1))
    const reply = appendEntriesReply({ re: progress(beats, n2).inflight.at(-1)!.seq, term: 2, matchIndex: 2 })
    expect(leaseIndex(at(beats, 110, received(reply)), 110)).toBeNull()
  })

  it('in a cluster of one, always', () => {
    const alone = leader({ of: 1, settings })
    expect(leaseIndex(alone, 1 << 20)).toBe(1)
  })

  it.each([
    { what: 'a follower', server: follower({ T: 2, settings }) },
    { what: 'a leader without the option', server: leader({ of: 1, settings: { leaderNoop: true } }) },
  ])('$what has none', ({ server }) => {
    expect(leaseIndex(server, 0)).toBeNull()
  })
})

describe('a process that was paused', () => {
  it('drops the lease: answers to earlier messages no longer count, not even later ones', () => {
    const beats = beating()
    const leased = at(beats, 110, answered(beats))
    const paused = at(leased, 120, { _tag: 'Paused', forMs: 5_000 })
    expect(leaseIndex(paused, 120)).toBeNull()
    const late = at(at(beats, 120, { _tag: 'Paused', forMs: 5_000 }), 130, answered(beats))
    expect(leaseIndex(late, 130)).toBeNull()
    const again = at(late, 140, heartbeatDue(late.counters.heartbeat))
    expect(leaseIndex(at(again, 150, answered(again)), 150)).toBe(3)
  })

  it('begins the timers again, and refuses no reader', () => {
    const pause = { _tag: 'Paused', forMs: 900 } as const
    const asked = after(beating(), readRequested(7), received(readIndex({ from: n3, seq: 40, term: 2 })))
    expect(on(asked, pause).effects).toEqual([armHeartbeat(asked.counters.heartbeat + 1)])
    const asking = after(follower({ T: 2 }), received(appendEntries({ term: 2 })), readRequested(7))
    expect(on(asking, pause).effects).toEqual([armElectionTimer(3)])
    expect(on(candidate({ T: 2 }), pause).effects).toEqual([armElectionTimer(3)])
  })

  it('confirms a read in flight when a majority answers, without a lease', () => {
    const asked = after(beating(), readRequested(7))
    const paused = at(at(asked, 110, heartbeatDue(asked.counters.heartbeat)), 120, { _tag: 'Paused', forMs: 900 })
    const { server, effects } = checkedStep(paused, answered(paused), 130)
    expect([effects[0], leaseIndex(server, 130)]).toEqual([{ _tag: 'ReadConfirmed', request: 7, index: 3 }, null])
  })

  it('drops the lease despite a lag, but does not put off the heartbeat again and again', () => {
    const beats = beating()
    const lagging = at(at(beats, 110, answered(beats)), 115, { _tag: 'LagChanged', lagMs: 400 })
    const { server, effects } = checkedStep(lagging, { _tag: 'Paused', forMs: 400 }, 120)
    expect([leaseIndex(lagging, 120), leaseIndex(server, 120), effects]).toEqual([3, null, []])
  })
})

describe('the basis of a lease', () => {
  it('with leases a start counts as hearing the leader: a server that forgot its promise keeps it', () => {
    const started = follower({ T: 2, settings })
    expect(started.counters.heardLeaderAt).toBe(0)
    const asks = received(requestVote({ term: 3, lastLogIndex: 9, lastLogTerm: 2 }))
    const denied = requestVoteReply({ ...out, term: 2 })
    expect(checkedStep(started, asks, 299).effects).toEqual([send(denied)])
    expect(checkedStep(started, asks, 300).server.currentTerm).toBe(3)
    expect(follower({ T: 2, settings: { ...settings, leases: null } }).counters.heardLeaderAt).toBeNull()
  })

  it('a leader that has asked another server to stand has no lease for the rest of its term (§3.10)', () => {
    const beats = beating()
    const leased = at(beats, 110, answered(beats))
    expect(leaseIndex(leased, 110)).toBe(3)
    const reported = at(leased, 110, transferRequested(n2))
    expect(reported.role).toMatchObject({ hasToldToStand: true })
    expect(leaseIndex(reported, 110)).toBeNull()
    const again = at(reported, 120, heartbeatDue(reported.counters.heartbeat))
    expect(leaseIndex(at(again, 130, answered(again)), 130)).toBeNull()
  })
})
