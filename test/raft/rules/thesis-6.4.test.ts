import { describe, expect, it } from '@jest/globals'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { configurationEntry, noopEntry } from '../../../src/raft/state/entry.js'
import { logIndex, messageSeq, term } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  candidate,
  confirmed,
  follower,
  flush,
  heartbeatDue,
  type Given,
  leader,
  n1,
  n2,
  n3,
  n4,
  on,
  out,
  persist,
  persisted,
  progress,
  proposed,
  readIndex,
  readIndexReply,
  readRefused,
  readRequested,
  received,
  requestVote,
  requestVoteReply,
  scheduleFlush,
  send,
  timeout,
} from '../servers.js'

/** n1 leads and has committed all entries up to 3. All its requests are answered. */
const settled = (given: Given = {}): Server => {
  const elected = leader({ T: 2, log: [1, 1], settings: { leaderNoop: true }, ...given })
  const followers = elected.role._tag === 'Leader' ? elected.role.followers : []
  const acknowledged = followers.map(({ id, inflight }) =>
    received(appendEntriesReply({ from: id, re: inflight.at(-1)!.seq, term: 2, matchIndex: 3 })),
  )
  const reported = after(elected, ...acknowledged, flush)
  const notices = reported.role._tag === 'Leader' ? reported.role.followers : []
  return after(
    reported,
    ...notices.flatMap(({ id, inflight }) =>
      inflight.map(({ seq }) => received(appendEntriesReply({ from: id, re: seq, term: 2, matchIndex: 3 }))),
    ),
  )
}

/** The answer of `from` to the newest request that it received. */
const answered = (server: Server, from = n2, fields: Partial<{ readonly success: boolean }> = {}) =>
  received(appendEntriesReply({ from, re: progress(server, from).inflight.at(-1)!.seq, term: 2, matchIndex: 3, ...fields }))

/** A heartbeat of n1 to that follower, with this number. */
const beat = (to: typeof n2, seq: number) =>
  send(appendEntries({ ...out, to, seq, term: 2, leaderId: n1, prevLogIndex: 3, prevLogTerm: 2, leaderCommit: 3 }))

describe('thesis §6.4 "the leader saves its current commit index in a local variable readIndex"', () => {
  it('a read writes nothing: the end of the turn sends heartbeats', () => {
    const server = settled()
    const { messages } = server.counters
    expect(on(server, readRequested(7)).effects).toEqual([scheduleFlush])
    expect(on(server, readRequested(7), flush).effects.slice(1)).toEqual([beat(n2, messages + 1), beat(n3, messages + 2)])
  })

  it('one answer of two followers confirms it, and the second confirms nothing more', () => {
    const asked = after(settled(), readRequested(7), flush)
    expect(on(asked, answered(asked)).effects).toEqual([confirmed(7, 3)])
    const done = after(asked, answered(asked))
    expect(on(done, answered(done, n3)).effects).toEqual([])
  })

  it('in a cluster of five two answers are needed', () => {
    const asked = after(settled({ of: 5 }), readRequested(7), flush)
    expect(on(asked, answered(asked, n2)).effects).toEqual([])
    expect(on(asked, answered(asked, n2), answered(asked, n4)).effects).toEqual([confirmed(7, 3)])
  })

  it('in a cluster of one the leader itself is the majority', () => {
    const alone = after(follower({ of: 1, settings: { leaderNoop: true } }), timeout(1), persisted(1), persisted(2))
    expect(on(alone, readRequested(7)).effects).toEqual([confirmed(7, 1)])
  })

  it('an answer to a request from before the read proves nothing about the time since', () => {
    const beating = after(settled(), heartbeatDue(2))
    const early = after(beating, readRequested(7))
    const { effects, server } = on(early, answered(beating))
    expect(effects).toEqual([scheduleFlush])
    const asked = after(server, flush)
    expect(on(asked, answered(asked)).effects).toEqual([confirmed(7, 3)])
  })

  it('an answer without a request in flight proves nothing: it was repeated, or belongs to an earlier run', () => {
    const asked = after(settled(), readRequested(7), flush)
    const { seq } = progress(asked, n2).inflight[0]!
    expect(on(asked, received(appendEntriesReply({ re: seq - 1, term: 2, matchIndex: 3 }))).effects).toEqual([])
  })

  it('a refusal without a conflict answers a request of an older term, whatever its number', () => {
    const asked = after(settled(), readRequested(7), flush)
    const { seq } = progress(asked, n2).inflight[0]!
    const refusal = appendEntriesReply({ re: seq, term: 2, success: false })
    expect(on(asked, received(refusal)).effects).toEqual([])
  })

  it('a refusal with a conflict is an answer of this term', () => {
    const elected = leader({ T: 2, log: [1, 1], settings: { leaderNoop: true } })
    const asked = after(elected, readRequested(7), flush, heartbeatDue(elected.counters.heartbeat))
    const { seq } = progress(asked, n2).inflight.at(-1)!
    const conflict = { term: null, index: 1 }
    expect(on(asked, received(appendEntriesReply({ re: seq, term: 2, success: false, conflict }))).effects).toContainEqual(confirmed(7, 3))
  })

  it('entries serve as a heartbeat: a follower that gets some gets nothing else', () => {
    const asked = on(settled(), readRequested(7), proposed(1, 'x'), flush)
    expect(asked.effects.map(({ _tag }) => _tag)).toEqual(['ArmHeartbeat', 'Send', 'Send'])
    const acknowledged = appendEntriesReply({ re: progress(asked.server, n2).inflight[0]!.seq, term: 2, matchIndex: 4 })
    expect(on(asked.server, received(acknowledged)).effects).toContainEqual(confirmed(7, 3))
  })

  it('one round is in flight at a time: the next one confirms a follower’s read that comes meanwhile', () => {
    const asked = after(settled(), readRequested(7), flush)
    const joined = on(asked, received(readIndex({ seq: 40, term: 2 })), flush)
    expect(joined.effects).toEqual([])
    const { server, effects } = on(joined.server, answered(asked))
    expect(effects).toEqual([confirmed(7, 3), scheduleFlush])
    const next = after(server, flush)
    // n3 has not answered the first round, so it gets no second heartbeat.
    expect([progress(next, n2).inflight.length, progress(next, n3).inflight.length]).toEqual([1, 1])
    expect(on(next, answered(next)).effects).toEqual([send(readIndexReply({ from: n1, to: n2, re: 40, term: 2, index: 3 }))])
  })

  it('the second request of this server is refused while the first is in flight', () => {
    expect(on(settled(), readRequested(7), readRequested(8)).effects).toEqual([
      { _tag: 'ReadRefused', request: 8, refusal: { _tag: 'Overloaded', limit: 'maxReads' } },
    ])
  })

  it('the inflight bound holds: without space, the read waits for the next answer or heartbeat', () => {
    const full = after(settled({ settings: { leaderNoop: true, maxInflightMessages: 1 } }), proposed(1, 'x'), flush)
    expect(on(full, readRequested(7), flush).effects).toEqual([])
  })
})

describe('thesis §6.4 "if the leader has not yet marked an entry from its current term committed, it waits until it has done so"', () => {
  it('the index is that of the first entry of the term: the state machine waits for it', () => {
    const elected = leader({ T: 2, log: [1, 1], settings: { leaderNoop: true } })
    const asked = after(elected, readRequested(7), flush)
    expect(asked.commitIndex).toBe(0)
    expect(on(asked, received(appendEntriesReply({ re: progress(asked, n2).inflight.at(-1)!.seq, term: 2 }))).effects).toContainEqual(
      confirmed(7, 3),
    )
  })

  it('a term without an entry gets a no-op, once', () => {
    const empty = leader({ T: 2, log: [1, 1] })
    const { server, effects } = on(empty, readRequested(7))
    expect(effects).toEqual([persist(2, { firstIndex: 3, entries: [noopEntry(term(2))] }), scheduleFlush])
    expect(after(server, received(readIndex({ seq: 40, term: 2 }))).log).toBe(server.log)
  })

  it('also if the log begins after a snapshot of the term', () => {
    const later = after(settled(), { _tag: 'Applied', index: logIndex(3) }, proposed(1, 'x'))
    const compacted = { ...later, log: later.log.compactTo(logIndex(3)) }
    const asked = after(compacted, readRequested(7), flush)
    expect(asked.role._tag === 'Leader' && asked.role.reads.map(({ index }) => index)).toEqual([3])
  })
})

describe('a joint configuration needs both majorities (§6)', () => {
  it('the old servers and the new', () => {
    const joint = configurationEntry(term(2), { _tag: 'Joint', old: votersOnly([n1, n2, n3]), new: votersOnly([n3]) })
    const server = settled()
    const asked = after({ ...server, log: server.log.append([joint]) }, readRequested(7), flush)
    const acknowledged = (from: typeof n2) =>
      received(appendEntriesReply({ from, re: progress(asked, from).inflight.at(-1)!.seq, term: 2, matchIndex: 3 }))
    expect(on(asked, acknowledged(n2)).effects).not.toContainEqual(confirmed(7, 3))
    expect(on(asked, acknowledged(n2), acknowledged(n3)).effects).toContainEqual(confirmed(7, 3))
  })

  it('a learner confirms nothing and is not asked', () => {
    const server = settled()
    const withLearner = { ...votersOnly([n1, n2]), learners: [{ id: n3, incarnation: null }] }
    const asked = after({ ...server, log: server.log.append([configurationEntry(term(2), withLearner)]) }, flush, readRequested(7), flush)
    const inflight = progress(asked, n3).inflight.at(-1)!
    expect(inflight.seq).toBeLessThanOrEqual(asked.role._tag === 'Leader' ? asked.role.reads[0]!.after : 0)
    expect(on(asked, received(appendEntriesReply({ from: n3, re: inflight.seq, term: 2, matchIndex: 4 }))).effects).toEqual([])
  })
})

describe('reads are lost with their leader', () => {
  const newer = received(appendEntries({ from: n2, term: 3, prevLogIndex: 3, prevLogTerm: 2 }))

  it('a leader that learns of a newer one refuses its readers, and the follower that asked', () => {
    const asked = after(settled(), readRequested(7), received(readIndex({ from: n3, seq: 40, term: 2 })))
    const { effects } = on(asked, newer)
    expect(effects.slice(-2)).toEqual([readRefused(7, n2), send(readIndexReply({ from: n1, to: n3, re: 40, term: 3 }))])
  })

  it('a vote in a newer term loses them too', () => {
    const asked = after(settled(), readRequested(7))
    expect(on(asked, received(requestVote({ term: 3, lastLogIndex: 3, lastLogTerm: 2 }))).effects).toContainEqual(readRefused(7, null))
  })

  it.each([
    { what: 'a follower', server: follower({ T: 2 }) },
    { what: 'a candidate', server: candidate({ T: 2 }) },
  ])('$what has no leader to ask', ({ server }) => {
    expect(on(server, readRequested(7)).effects).toEqual([readRefused(7, null)])
    expect(on(server, received(readIndex({ seq: 40, term: 2 }))).effects).toEqual([send(readIndexReply({ ...out, re: 40, term: 2 }))])
  })
})

describe('a follower asks its leader, and its own state machine answers', () => {
  const heard = (at = 0) => checkedStep(follower({ T: 2 }), received(appendEntries({ term: 2 })), at).server
  const question = (seq: number) => send(readIndex({ ...out, seq, term: 2 }))

  it('the question leaves at once, and the answer confirms the read', () => {
    const { server, effects } = on(heard(), readRequested(7))
    expect(effects).toEqual([question(1)])
    expect(on(server, received(readIndexReply({ re: 1, term: 2, index: 9 }))).effects).toEqual([confirmed(7, 9)])
  })

  it('the answer to another question is not the answer', () => {
    const asking = after(heard(), readRequested(7))
    expect(on(asking, received(readIndexReply({ re: 2, term: 2, index: 9 }))).effects).toEqual([])
    const once = after(asking, received(readIndexReply({ re: 1, term: 2, index: 9 })))
    expect(on(once, received(readIndexReply({ re: 1, term: 2, index: 9 }))).effects).toEqual([])
  })

  it('a server that does not lead says so, and then no leader is known', () => {
    const asking = after(heard(), readRequested(7))
    expect(on(asking, received(readIndexReply({ re: 1, term: 2 }))).effects).toEqual([readRefused(7, null)])
  })

  it('a question of an older term is refused: the answer carries the new one', () => {
    const { effects } = on(settled(), received(readIndex({ from: n3, seq: 40, term: 1 })))
    expect(effects).toEqual([send(readIndexReply({ from: n1, to: n3, re: 40, term: 2 }))])
  })

  it('a stranger gets no index', () => {
    const { effects } = on(settled(), received(readIndex({ from: n4, seq: 40, term: 2 })))
    expect(effects).toEqual([send(readIndexReply({ from: n1, to: n4, re: 40, term: 2 }))])
  })

  it('a newer question replaces the older one: its sender no longer waits for that', () => {
    const asked = after(settled(), received(readIndex({ seq: 40, term: 2 })), received(readIndex({ seq: 41, term: 2 })))
    const late = after(asked, received(readIndex({ seq: 40, term: 2 })), received(readIndex({ seq: 41, term: 2 })))
    expect(asked.role._tag === 'Leader' && asked.role.reads.map(({ request }) => request)).toEqual([41])
    expect(late).toBe(asked)
  })

  it('is lost with the leader: by the election timeout, and by a newer term', () => {
    const asking = after(heard(), readRequested(7))
    expect(on(asking, timeout(asking.counters.electionTimer)).effects).toContainEqual(readRefused(7, null))
    expect(on(asking, received(appendEntries({ from: n3, term: 3 }))).effects).toContainEqual(readRefused(7, n3))
    // The same server leads the new term, but it had the question before its restart.
    expect(on(asking, received(appendEntries({ from: n2, term: 3 }))).effects).toContainEqual(readRefused(7, n2))
  })

  it('is sent again if the leader is heard but has not answered within an election timeout', () => {
    const asking = checkedStep(heard(), readRequested(7), 100).server
    const beats = (at: number) => checkedStep(asking, received(appendEntries({ term: 2, seq: 2 })), at)
    const { min } = asking.settings.electionTimeoutMs
    expect(beats(100 + min).effects).not.toContainEqual(question(2))
    expect(beats(100 + min + 1).effects).toContainEqual(question(2))
    const again = beats(100 + min + 1).server
    expect(on(again, received(readIndexReply({ re: 1, term: 2, index: 8 }))).effects).toEqual([])
    expect(on(again, received(readIndexReply({ re: 2, term: 2, index: 9 }))).effects).toEqual([confirmed(7, 9)])
  })
})

describe('numbers of messages go on from a number that is drawn for each run', () => {
  it('a late answer to an earlier run does not match a question of this one', () => {
    const fresh = follower({ T: 2, firstMessage: 1_000 })
    const asking = after(fresh, received(appendEntries({ term: 2 })), readRequested(7))
    expect(asking.counters.messages).toBe(messageSeq(1_001))
    expect(on(asking, received(readIndexReply({ re: 1, term: 2, index: 0 }))).effects).toEqual([])
    expect(on(asking, received(readIndexReply({ re: 1_001, term: 2, index: 9 }))).effects).toEqual([confirmed(7, 9)])
  })

  it('a leader does not take one for an answer: it knows its requests in flight', () => {
    const elected = after(candidate({ T: 2, firstMessage: 1_000 }), received(requestVoteReply({ re: 1_001, term: 2, voteGranted: true })))
    expect(progress(elected, n2).answered.seq).toBe(0)
  })
})
