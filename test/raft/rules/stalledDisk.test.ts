import { describe, expect, it } from '@jest/globals'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  follower,
  heartbeatDue,
  leader,
  n1,
  n2,
  persisted,
  preVote,
  proposed,
  received,
  timeout,
} from '../servers.js'

/* hashicorp/raft#503: "a hung disk leaves a leader leading for ever". */

const settings = { diskStallMs: 1_000, preVote: true }
const at = (ms: number, server: Server, event: RaftEvent) => checkedStep(server, event, ms)
/** n1 leads. It asked for a write at 100 ms, which is not done. */
const waiting = (of = 3) => at(100, leader({ of, settings: { diskStallMs: 1_000 } }), proposed(1, 'x')).server
const beats = (server: Server, ms: number) => at(ms, server, heartbeatDue(server.counters.heartbeat)).server

describe('a leader whose disk does not answer', () => {
  it('steps down after diskStallMs, in its term', () => {
    const leads = beats(waiting(), 1_100)
    expect(leads.role._tag).toBe('Leader')
    expect(beats(leads, 1_101)).toMatchObject({ currentTerm: 1, votedFor: n1, role: { _tag: 'Follower', leader: null } })
  })

  it('goes on leading if the disk answers in time: the time counts from the oldest unfinished write', () => {
    const server = waiting()
    const next = at(900, server, proposed(2, 'y')).server
    const done = at(1_000, next, persisted(server.writeProgress.written)).server
    expect(beats(done, 1_900).role._tag).toBe('Leader')
    expect(beats(done, 1_901).role._tag).toBe('Follower')
  })

  it('stays if it is the only voter', () => {
    expect(beats(waiting(1), 100_000).role._tag).toBe('Leader')
  })
})

describe('a server whose disk does not answer', () => {
  /** It granted a vote at 0 ms, which is not on its disk yet. */
  const hung = () => after(follower({ settings }), timeout(1), received(preVote({ term: 1 })))
  const stuck = () => {
    const server = hung()
    const voted = at(0, server, received({ ...preVote({ term: 1 }), _tag: 'RequestVote', transfer: false })).server
    expect(voted.writeProgress.pending).toHaveLength(1)
    return voted
  }

  it('grants no pre-vote', () => {
    const asked = (ms: number) => at(ms, stuck(), received(preVote({ term: 2 }))).effects
    expect(asked(1_000)).toMatchObject([{ message: { voteGranted: true } }])
    expect(asked(1_001)).toMatchObject([{ message: { voteGranted: false } }])
  })

  it('does not stand, and arms its timer again', () => {
    const server = stuck()
    const { server: then, effects } = at(1_001, server, timeout(server.counters.electionTimer))
    expect(then.role._tag).toBe('Follower')
    expect(effects.map(({ _tag }) => _tag)).toEqual(['ArmElectionTimer'])
    const done = at(1_002, then, persisted(1)).server
    expect(at(1_003, done, timeout(done.counters.electionTimer)).server.role._tag).toBe('PreCandidate')
  })

  it('that asks for votes goes on asking, and one that follows forgets its leader', () => {
    const asking = at(0, follower({ settings: { diskStallMs: 1_000 } }), timeout(1)).server
    expect(at(1_001, asking, timeout(asking.counters.electionTimer)).server.role).toBe(asking.role)
    const following = at(0, stuck(), received(appendEntries({ term: 1 }))).server
    expect(following.role).toMatchObject({ leader: n2 })
    expect(at(1_001, following, timeout(following.counters.electionTimer)).server.role).toMatchObject({ leader: null })
  })
})
