import { describe, expect, it } from '@jest/globals'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  appendEntries,
  appendEntriesReply,
  follower,
  heartbeatDue,
  installSnapshot,
  installSnapshotReply,
  leader,
  n1,
  n2,
  n3,
  preVote,
  received,
  requestVote,
  timeout,
} from '../servers.js'

/*
 * Thesis §6.2: "a leader … steps down if an election timeout elapses without a successful round of heartbeats to a
 * majority of its cluster". Thesis §4.2.3: servers that hear a leader elect no other.
 */

const settings = { checkQuorum: true, electionTimeoutMs: { min: 300, max: 600 } }
const leads = (of = 3) => leader({ of, settings })
const at = (ms: number, server: Server, event: RaftEvent) => checkedStep(server, event, ms)
const heartbeat = (server: Server, ms: number) => at(ms, server, heartbeatDue(server.counters.heartbeat))
const answers = (server: Server, ms: number, from: NodeId, success = true) =>
  at(ms, server, received(appendEntriesReply({ from, re: 1, term: 1, success }))).server

describe('a leader that no majority answers', () => {
  it('steps down after the longest election timeout, in its term, and arms its election timer', () => {
    const waits = heartbeat(leads(), 600)
    expect(waits.server.role._tag).toBe('Leader')
    const { server, effects } = heartbeat(waits.server, 601)
    expect(server).toMatchObject({ currentTerm: 1, votedFor: n1, role: { _tag: 'Follower', leader: null } })
    expect(effects).toEqual([{ _tag: 'ArmElectionTimer', generation: server.counters.electionTimer }])
  })

  it('goes on leading if it does not check', () => {
    expect(heartbeat(leader(), 10_000).server.role._tag).toBe('Leader')
  })

  it('is alone in a cluster of one, and leads on', () => {
    expect(heartbeat(leads(1), 10_000).server.role._tag).toBe('Leader')
  })

  it.each([
    ['an answer', (server: Server) => answers(server, 500, n2)],
    ['a refusal', (server: Server) => answers(server, 500, n2, false)],
    [
      'an answer about a snapshot',
      (server: Server) => at(500, server, received(installSnapshotReply({ from: n2, re: 1, term: 1 }))).server,
    ],
  ])('%s of a follower counts, from the time when it came', (_, answered) => {
    const heard = answered(leads())
    expect(heartbeat(heard, 1_100).server.role._tag).toBe('Leader')
    expect(heartbeat(heard, 1_101).server.role._tag).toBe('Follower')
  })

  it('one follower of four is not a majority', () => {
    const heard = answers(leads(5), 500, n2)
    expect(heartbeat(heard, 700).server.role._tag).toBe('Follower')
    expect(heartbeat(answers(heard, 500, n3), 700).server.role._tag).toBe('Leader')
  })

  it('an answer of an older term does not count', () => {
    const heard = at(500, leads(), received(appendEntriesReply({ from: n2, re: 1, term: 0 }))).server
    expect(heartbeat(heard, 700).server.role._tag).toBe('Follower')
  })
})

describe('a server that hears its leader', () => {
  const hears = (message: Message = appendEntries({ from: n3, term: 1 })) => at(100, follower({ settings }), received(message)).server
  const asked = (server: Server, ms: number, fields: Parameters<typeof requestVote>[0]) =>
    at(ms, server, received(requestVote({ term: 2, lastLogTerm: 1, lastLogIndex: 9, ...fields })))

  it('refuses its vote within the shortest election timeout, and does not enter the term', () => {
    const server = hears()
    const stepped = asked(server, 399, {})
    expect(stepped.server).toBe(server)
    expect(stepped.effects).toMatchObject([{ message: { _tag: 'RequestVoteReply', term: 1, voteGranted: false } }])
  })

  it('votes after it', () => {
    expect(asked(hears(), 400, {}).server).toMatchObject({ currentTerm: 2, votedFor: n2 })
  })

  it('votes at once for a server that its leader asked to stand (thesis §3.10)', () => {
    expect(asked(hears(), 101, { transfer: true }).server).toMatchObject({ currentTerm: 2, votedFor: n2 })
  })

  it('a snapshot is a sign of the leader too', () => {
    expect(asked(hears(installSnapshot({ from: n3, term: 1 })), 399, {}).server.currentTerm).toBe(1)
  })

  it('votes at once if it does not check the quorum', () => {
    const server = at(100, follower(), received(appendEntries({ from: n3, term: 1 }))).server
    expect(asked(server, 101, {}).server).toMatchObject({ currentTerm: 2, votedFor: n2 })
  })

  it('a message of an old leader is no sign', () => {
    const server = at(100, follower({ T: 2, settings }), received(appendEntries({ from: n3, term: 1 }))).server
    expect(asked(server, 101, { term: 3 }).server).toMatchObject({ currentTerm: 3, votedFor: n2 })
  })

  it('a server that has just started hears no leader', () => {
    expect(asked(follower({ settings }), 0, {}).server).toMatchObject({ currentTerm: 2, votedFor: n2 })
  })
})

describe('a leader', () => {
  it('refuses its vote while a majority answers, and gives it after that', () => {
    const asks = received(requestVote({ term: 2, lastLogTerm: 1, lastLogIndex: 9 }))
    const heard = answers(leads(), 100, n2)
    expect(at(399, heard, asks).server).toBe(heard)
    expect(at(400, heard, asks).server).toMatchObject({ currentTerm: 2, votedFor: n2, role: { _tag: 'Follower' } })
  })

  it('learns from a follower of a newer term that it must step down: it could not lead that server in any other way', () => {
    const stuck = at(200, answers(leads(), 100, n2), received(appendEntriesReply({ from: n3, re: 2, term: 5, success: false }))).server
    expect(stuck).toMatchObject({ currentTerm: 5, role: { _tag: 'Follower' } })
  })
})

/**
 * The outage of 2020: n1 leads, n2 does not hear it, and n3 hears both. Without the refusal of n3, n2 and n1 would
 * depose each other forever.
 */
it('a server that is cut off only from the leader does not depose it', () => {
  const hub = at(
    100,
    follower({ id: n3, T: 1, settings: { ...settings, preVote: true } }),
    received(appendEntries({ from: n1, to: n3, term: 1 })),
  ).server
  const asks = received(preVote({ from: n2, to: n3, term: 2 }))
  expect(at(150, hub, asks)).toMatchObject({ server: { currentTerm: 1 }, effects: [{ message: { voteGranted: false } }] })
  const cutOff = at(500, follower({ id: n2, T: 1, settings: { ...settings, preVote: true } }), timeout(1)).server
  expect(cutOff).toMatchObject({ currentTerm: 1, role: { _tag: 'PreCandidate' } })
})
