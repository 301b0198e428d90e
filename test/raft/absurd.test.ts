import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { logIndex, maxTerm, maxTermLead } from '../../src/raft/ids.js'
import { Message } from '../../src/raft/messages.js'
import { message as honestMessage } from '../network/arbitraries.js'
import { hostileMessage, meetHostile, serversInEveryRole } from './hostileMessages.js'
import type { Server } from '../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  applied,
  armElectionTimer,
  candidate,
  entries,
  flush,
  follower,
  heartbeatDue,
  installSnapshot,
  installSnapshotReply,
  leader,
  n2,
  n3,
  n4,
  on,
  persist,
  persisted,
  proposed,
  received,
  requestVote,
  requestVoteReply,
  termsOf,
  timeout,
  unreachable,
} from './servers.js'

/*
 * "A peer's value never crashes a server" (security 3). Every field of a decoded message is valid. If the whole cannot
 * be true, the rules ignore it.
 */

/** Leads term 9 with a log [1 1 9]. n2 is known to have two entries. */
const leads = after(leader({ T: 9, log: [1, 1] }), received(appendEntriesReply({ re: 3, term: 9, matchIndex: 2 })), proposed(1, 'x'), flush)
const T9 = { term: 9 } as const

describe('an impossible event changes nothing, and has no effects', () => {
  it.each<{ what: string; server: Server; message: Message }>([
    { what: 'a matchIndex beyond the log', server: leads, message: appendEntriesReply({ ...T9, re: 5, matchIndex: 4 }) },
    {
      what: 'the greatest of all matchIndexes',
      server: leads,
      message: appendEntriesReply({ ...T9, re: 5, matchIndex: Number.MAX_SAFE_INTEGER }),
    },
    { what: 'a reply to a request that was never made', server: leads, message: appendEntriesReply({ ...T9, re: 6, matchIndex: 3 }) },
    {
      what: 'a reply from a server that is not a follower',
      server: leads,
      message: appendEntriesReply({ ...T9, from: n4, re: 5, matchIndex: 3 }),
    },
    {
      what: 'a refusal of a request that was never made',
      server: leads,
      message: appendEntriesReply({ ...T9, re: 6, success: false, conflict: { term: null, index: 1 } }),
    },
    {
      what: "a refusal in the leader's own term without a reason",
      server: leads,
      message: appendEntriesReply({ ...T9, re: 5, success: false }),
    },
    {
      what: "an AppendEntries in the leader's own term",
      server: leads,
      message: appendEntries({ ...T9, entries: entries(9), leaderCommit: 1 }),
    },
    { what: 'an AppendEntriesReply at a candidate', server: candidate({ T: 9 }), message: appendEntriesReply({ ...T9, matchIndex: 1 }) },
    { what: 'an AppendEntriesReply at a follower', server: follower({ T: 9 }), message: appendEntriesReply({ ...T9, matchIndex: 1 }) },
    { what: 'a vote at a leader', server: leads, message: requestVoteReply({ ...T9, from: n3, voteGranted: true }) },
    { what: 'a vote at a follower', server: follower({ T: 9 }), message: requestVoteReply({ ...T9, voteGranted: true }) },
  ])('$what', ({ server, message }) => {
    const stepped = on(server, received(message))
    expect(stepped.effects).toEqual([])
    expect(stepped.server).toBe(server)
  })

  it('a leaderCommit beyond the log commits only entries that are known to match', () => {
    const server = follower({ T: 9, log: [1, 1] })
    expect(
      after(server, received(appendEntries({ ...T9, prevLogIndex: 1, prevLogTerm: 1, leaderCommit: Number.MAX_SAFE_INTEGER }))).commitIndex,
    ).toBe(1)
  })

  it.each([
    { what: 'a write that was never asked for', event: persisted(9) },
    { what: 'a write that was done long ago', event: persisted(0) },
    { what: 'the answer of a state machine that got nothing', event: applied(1) },
    { what: 'a turn in which nothing gathered', event: flush },
    { what: 'a timer that was never armed', event: timeout(99) },
    { what: 'a heartbeat that was never armed', event: heartbeatDue(99) },
    { what: 'a broken connection to a server that is not a follower', event: unreachable(n4) },
  ])('$what', ({ event }) => {
    const stepped = on(leads, event)
    expect(stepped.effects).toEqual([])
    expect(stepped.server).toBe(leads)
  })
})

describe('any messages with valid fields', () => {
  it('are of every kind, and pass the border', async () => {
    const kindsAmong = async (messages: fc.Arbitrary<Message>): Promise<ReadonlySet<string>> =>
      new Set((await fc.sample(messages, { numRuns: 2_000, seed: 1 })).filter((message) => Message.is(message)).map(({ _tag }) => _tag))
    expect(await kindsAmong(hostileMessage)).toEqual(await kindsAmong(honestMessage))
  })

  it('keep every invariant at any server, and everything to be stored can be read back', async () => {
    const servers = fc.constantFrom(...serversInEveryRole, leads)
    await fc.assert(
      fc.property(servers, fc.array(hostileMessage, { maxLength: 12 }), (server, messages) => void meetHostile(server, messages)),
      { numRuns: 1_000 },
    )
  })
})

describe('a term that no server can have reached', () => {
  const ignored = { _tag: 'Ignored', from: n2, why: 'AbsurdTerm' }

  it.each([
    requestVote({ term: 9 + maxTermLead + 1 }),
    requestVoteReply({ term: maxTerm, voteGranted: true }),
    appendEntries({ term: maxTerm }),
    appendEntriesReply({ term: maxTerm, success: false }),
    installSnapshot({ term: maxTerm }),
    installSnapshotReply({ term: maxTerm }),
  ])('is not adopted from a $_tag if there is a leader: it is reported, and nothing else changes', (message) => {
    const led = after(follower({ T: 9 }), received(appendEntries({ from: n3, term: 9 })))
    for (const server of [led, leads]) {
      const stepped = on(server, received(message))
      expect(stepped.effects).toEqual([ignored])
      expect(stepped.server).toBe(server)
    }
  })

  it('may be real: a server without a leader follows it, but only a limited step', () => {
    const beyond = received(requestVote({ term: maxTerm }))
    for (const server of [follower({ T: 9 }), candidate({ T: 9 })]) {
      const { server: now, effects } = on(server, beyond)
      expect(effects).toEqual([
        persist(now.writeProgress.written, { hardState: { currentTerm: 9 + maxTermLead, votedFor: null }, firstIndex: 1 }),
        ignored,
      ])
      expect(now.role).toEqual({ _tag: 'Follower', leader: null })
    }
  })

  it('deposes a leader only if no quorum answers it any more', () => {
    const beats = [1, 2, 3].map((n) => heartbeatDue(leads.counters.heartbeat + n - 1))
    const unheard = after(leads, ...beats)
    expect(
      on(
        after(unheard, received(appendEntriesReply({ from: n3, re: 4, term: 9, matchIndex: 2 }))),
        received(requestVote({ term: maxTerm })),
      ).effects,
    ).toEqual([ignored])
    expect(after(unheard, received(requestVote({ term: maxTerm }))).role._tag).toBe('Follower')
  })

  it("in an answer to the leader's own request is real: the leader follows a limited step, and can serve that server again", () => {
    const seq = leads.role._tag === 'Leader' ? leads.role.follower(n2)!.inflight[0]!.seq : 0
    const answer = { re: seq, term: maxTerm, success: false }
    const { server: now, effects } = on(leads, received(appendEntriesReply(answer)))
    expect(effects.at(-1)).toEqual(ignored)
    expect(now).toMatchObject({ currentTerm: 9 + maxTermLead, role: { _tag: 'Follower', leader: null } })
    for (const other of [
      { ...answer, re: seq + 1 },
      { ...answer, from: n4 },
    ])
      expect(after(leads, received(appendEntriesReply(other))).currentTerm).toBe(9)
  })

  it('is beyond any term that a server could have missed while it was away', () => {
    expect(after(follower({ T: 9 }), received(requestVote({ term: 9 + maxTermLead }))).currentTerm).toBe(9 + maxTermLead)
  })

  it('at the last term a server answers, follows and waits; it stands for no election', () => {
    const server = follower({ T: maxTerm, log: [1] })
    const late = on(server, timeout(1))
    expect(late.effects).toEqual([armElectionTimer(2)])
    expect(late.server.role).toEqual(server.role)
    expect(on(server, timeout(1), timeout(2)).effects).toEqual([armElectionTimer(3)])
    const led = after(server, received(appendEntries({ term: maxTerm, prevLogIndex: 1, prevLogTerm: 1, entries: entries(maxTerm) })))
    expect(led.log.lastTerm).toBe(maxTerm)
  })
})

describe('committed entries stay, even if a leader says otherwise (§5.4)', () => {
  const server = follower({ T: 3, log: [1, 2, 3], commit: 2 })

  it.each([
    { what: 'a committed entry', message: appendEntries({ term: 3, entries: entries(3, 3) }) },
    { what: 'the last committed one', message: appendEntries({ term: 4, prevLogIndex: 1, prevLogTerm: 1, entries: entries(4, 4) }) },
    { what: 'one that the leader only says it has', message: appendEntries({ term: 4, prevLogIndex: 2, prevLogTerm: 4 }) },
    { what: 'the end of a snapshot', message: installSnapshot({ term: 4, lastIncludedIndex: 2, lastIncludedTerm: 4 }) },
  ])('$what is not replaced: the message is reported, and not answered', ({ message }) => {
    const { server: now, effects } = on(server, received(message))
    const reported = [{ _tag: 'Ignored', from: n2, why: 'ReplacesCommitted' }]
    expect(effects.filter(({ _tag }) => _tag !== 'Persist')).toEqual([armElectionTimer(2), ...reported])
    expect(now.log).toBe(server.log)
    expect(now.commitIndex).toBe(2)
    // Its heartbeats would keep a server with the committed entries from standing.
    const { term } = message
    const next = on(now, received(appendEntries({ term, prevLogIndex: 1, prevLogTerm: 1 })))
    expect(next.effects).toEqual(reported)
    expect(next.server).toBe(now)
    expect(on(now, received(installSnapshot({ term, lastIncludedIndex: 9, lastIncludedTerm: term }))).effects).toEqual(reported)
    expect(on(next.server, timeout(2)).server.role._tag).toBe('Candidate')
  })

  it('its sender is heard again in another term, and another leader at once', () => {
    const disbelieves = after(server, received(appendEntries({ term: 4, entries: entries(4) })))
    const beat = { prevLogIndex: 3, prevLogTerm: 3 }
    expect(after(disbelieves, received(appendEntries({ ...beat, term: 5 }))).role).toEqual({ _tag: 'Follower', leader: n2 })
    expect(after(disbelieves, received(requestVote({ from: n3, term: 5 }))).role).toEqual({ _tag: 'Follower', leader: null })
    expect(after(disbelieves, received(appendEntries({ ...beat, from: n3, term: 4 }))).role).toEqual({ _tag: 'Follower', leader: n3 })
  })

  it('nor is the last entry of a snapshot, although the log no longer holds it', () => {
    const compacted: Server = { ...server, log: server.log.compactTo(logIndex(2)), lastApplied: logIndex(2), applyingIndex: logIndex(2) }
    const { server: now, effects } = on(compacted, received(appendEntries({ term: 3, entries: entries(1, 1, 1) })))
    expect(effects).toContainEqual({ _tag: 'Ignored', from: n2, why: 'ReplacesCommitted' })
    expect(now.log).toBe(compacted.log)
  })

  it('an entry after them is replaced as ever', () => {
    expect(termsOf(after(server, received(appendEntries({ term: 4, prevLogIndex: 2, prevLogTerm: 2, entries: entries(4) }))))).toEqual([
      1, 2, 4,
    ])
  })
})
