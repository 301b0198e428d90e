import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  armHeartbeat,
  candidate,
  entries,
  entry,
  flush,
  follower,
  type Given,
  heartbeatDue,
  leader,
  n1,
  n2,
  n3,
  n4,
  on,
  out,
  persisted,
  progress,
  proposed,
  received,
  requestVoteReply,
  scheduleFlush,
  send,
  termsOf,
  timeout,
  unreachable,
} from '../servers.js'

/** The leader of term 9, and its messages to n2. Its first AppendEntries has number 3. */
const leads = (given: Given = {}) => leader({ T: 9, ...given })
const T9 = { ...out, term: 9, leaderId: n1 } as const
const ack = (re: number, matchIndex: number) => received(appendEntriesReply({ re, term: 9, matchIndex }))
const refusal = (re: number, conflict: { readonly term: number | null; readonly index: number }) =>
  received(appendEntriesReply({ re, term: 9, success: false, conflict }))
/** The messages to n2, by number. */
const toN2 = (effects: ReadonlyArray<{ readonly _tag: string; readonly message?: Message }>): ReadonlyArray<Message> =>
  effects.flatMap(({ message }) => (message?.to === n2 ? [message] : []))
const shown = (message: Message | undefined) =>
  message?._tag === 'AppendEntries' ? { seq: message.seq, prev: message.prevLogIndex, sent: message.entries.length } : message
const known = (server: Server) => {
  const { nextIndex, matchIndex, flow, inflight } = progress(server, n2)
  return { nextIndex, matchIndex, flow, inflight: inflight.map(({ seq }) => Number(seq)) }
}

describe('"If last log index ≥ nextIndex for a follower: send AppendEntries RPC with log entries starting at nextIndex" (Figure 2)', () => {
  it('one request at a time until the logs are known to match (a probe), and then without waiting', () => {
    const probing = after(leads({ log: [1] }), proposed(1, 'x'))
    expect(known(probing)).toEqual({ nextIndex: 2, matchIndex: 0, flow: 'Probe', inflight: [3] })
    expect(on(probing, flush).effects).toEqual([])

    const matched = on(probing, ack(3, 1))
    expect(matched.effects).toEqual([scheduleFlush])
    expect(known(matched.server)).toEqual({ nextIndex: 2, matchIndex: 1, flow: 'Replicate', inflight: [] })
    expect(on(matched.server, flush).effects).toEqual([
      send(appendEntries({ ...T9, seq: 5, prevLogIndex: 1, prevLogTerm: 1, entries: [entry(9, 'x')] })),
    ])
  })

  it('"If successful: update nextIndex and matchIndex for follower"', () => {
    const sent = after(leads(), ack(3, 0), proposed(1, 'x', 'y'), flush)
    expect(known(sent)).toEqual({ nextIndex: 3, matchIndex: 0, flow: 'Replicate', inflight: [5] })
    expect(known(after(sent, ack(5, 2)))).toEqual({ nextIndex: 3, matchIndex: 2, flow: 'Replicate', inflight: [] })
  })

  it('a request knows when it was sent: at the time of its step', () => {
    const sent = checkedStep(after(leads(), ack(3, 0), proposed(1, 'x')), flush, 700).server
    const beaten = checkedStep(sent, heartbeatDue(sent.counters.heartbeat), 900).server
    expect(progress(beaten, n2).inflight.map(({ seq, sentAt }) => [seq, sentAt])).toEqual([
      [5, 700],
      [6, 900],
    ])
  })

  it('the first requests of a leader were sent when it was elected', () => {
    const elected = checkedStep(candidate(), received(requestVoteReply({ re: 1, term: 1, voteGranted: true })), 500).server
    expect(progress(elected, n2).inflight).toMatchObject([{ sentAt: 500 }])
    const alone = checkedStep(after(follower({ of: 1 }), timeout(1)), persisted(1), 600).server
    expect(alone.role).toMatchObject({ _tag: 'Leader', followers: [] })
  })

  it('a second flush is empty', () => {
    const sent = after(leads(), ack(3, 0), proposed(1, 'x'), flush)
    const again = on(sent, flush)
    expect(again.effects).toEqual([])
    expect(again.server).toBe(sent)
  })

  it.each([
    { limit: { maxEntriesPerMessage: 2 }, messages: [2, 2, 1] },
    { limit: { maxBytesPerMessage: 6 }, messages: [2, 2, 1] },
    { limit: { maxBytesPerMessage: 1 }, messages: [1, 1, 1, 1, 1] }, // A larger command goes alone.
    { limit: { maxInflightMessages: 2, maxEntriesPerMessage: 1 }, messages: [1, 1] },
    { limit: { maxInflightBytes: 6, maxEntriesPerMessage: 1 }, messages: [1, 1] },
    { limit: { maxInflightBytes: 7, maxEntriesPerMessage: 1 }, messages: [1, 1, 1] },
  ])('five commands of three bytes, $limit: messages of $messages', ({ limit, messages }) => {
    const { effects } = on(leads({ settings: limit }), ack(3, 0), proposed(1, 'abc', 'abc', 'abc', 'abc', 'abc'), flush)
    expect(toN2(effects).map((message) => shown(message))).toEqual(
      messages.map((sent, i) => ({ seq: 5 + i, prev: messages.slice(0, i).reduce((a, b) => a + b, 0), sent })),
    )
  })

  it('an answer moves the window, and an answer to a later request frees the places of earlier ones: their answers were lost or are late', () => {
    const full = after(
      leads({ settings: { maxInflightMessages: 3, maxEntriesPerMessage: 1 } }),
      ack(3, 0),
      proposed(1, 'a', 'b', 'c', 'd', 'e'),
      flush,
    )
    expect(known(full).inflight).toEqual([5, 6, 7])
    const first = on(full, ack(5, 1))
    expect(first.effects).toEqual([scheduleFlush])
    expect(toN2(on(first.server, flush).effects).map(shown)).toEqual([{ seq: 8, prev: 3, sent: 1 }])
    const second = on(full, ack(6, 2))
    expect(toN2(on(second.server, flush).effects).map(shown)).toEqual([
      { seq: 8, prev: 3, sent: 1 },
      { seq: 9, prev: 4, sent: 1 },
    ])
  })

  it('an answer still counts after its place was freed: a slow disk answers heartbeats first', () => {
    const freed = after(leads(), ack(3, 0), proposed(1, 'x'), flush, heartbeatDue(1), ack(6, 0))
    expect(known(freed)).toEqual({ nextIndex: 2, matchIndex: 0, flow: 'Replicate', inflight: [] })
    expect(known(after(freed, ack(5, 1)))).toEqual({ nextIndex: 2, matchIndex: 1, flow: 'Replicate', inflight: [] })
  })

  it('answers in any order: an older one undoes nothing', () => {
    const sent = after(leads({ settings: { maxEntriesPerMessage: 1 } }), ack(3, 0), proposed(1, 'a', 'b'), flush)
    expect(known(after(sent, ack(6, 2), ack(5, 1)))).toEqual({ nextIndex: 3, matchIndex: 2, flow: 'Replicate', inflight: [] })
  })

  it('a repeated answer changes nothing', () => {
    const sent = after(leads(), ack(3, 0), proposed(1, 'x', 'y'), flush)
    for (const answer of [ack(5, 2), ack(5, 0)]) {
      const once = after(sent, answer)
      const twice = on(once, answer)
      expect(twice.effects).toEqual([])
      expect(twice.server).toBe(once)
    }
  })

  it('entries that are known to be there are not sent again, even if the leader was probing for them', () => {
    const sent = after(leads(), ack(3, 0), proposed(1, 'x', 'y'), flush, proposed(2, 'z'), flush)
    const doubted = after(sent, unreachable(n2), heartbeatDue(1))
    expect(known(doubted)).toEqual({ nextIndex: 1, matchIndex: 0, flow: 'Probe', inflight: [6, 7] })
    expect(known(after(doubted, ack(5, 2)))).toEqual({ nextIndex: 3, matchIndex: 2, flow: 'Probe', inflight: [6, 7] })
  })
})

describe('"If AppendEntries fails because of log inconsistency: decrement nextIndex and retry" (Figure 2), a term at a time', () => {
  it.each([
    // The follower’s log is too short: continue at its end.
    { log: [1, 1, 1], conflict: { term: null, index: 1 }, nextIndex: 1 },
    { log: [1, 1, 1], conflict: { term: null, index: 3 }, nextIndex: 3 },
    // The conflicting term is newer than the leader’s there, or older and unknown to the leader. No entry of that term
    // agrees.
    { log: [1, 1, 2], conflict: { term: 5, index: 2 }, nextIndex: 2 },
    { log: [1, 4, 4], conflict: { term: 2, index: 2 }, nextIndex: 2 },
    { log: [1, 4, 4, 4], conflict: { term: 3, index: 3 }, nextIndex: 3 },
    // The leader has entries of that term too. The logs may agree up to the last of them.
    { log: [1, 2, 2, 4, 4], conflict: { term: 2, index: 2 }, nextIndex: 4 },
    { log: [1, 2, 4, 4, 4], conflict: { term: 2, index: 2 }, nextIndex: 3 },
    { log: [2, 2, 4, 4, 4], conflict: { term: 2, index: 4 }, nextIndex: 4 }, // ours all lie before its first: no use
    // The next probe is before this one, in each case.
    { log: [1, 1, 1], conflict: { term: null, index: 9 }, nextIndex: 3 },
    { log: [1, 1, 1], conflict: { term: 1, index: 3 }, nextIndex: 3 },
    { log: [1, 1, 1], conflict: { term: null, index: 0 }, nextIndex: 1 },
  ])('log $log, conflict $conflict: nextIndex $nextIndex', ({ log, conflict, nextIndex }) => {
    const stepped = on(leads({ log }), refusal(3, conflict))
    expect(stepped.effects).toEqual([scheduleFlush])
    expect(known(stepped.server)).toEqual({ nextIndex, matchIndex: 0, flow: 'Probe', inflight: [] })
    expect(on(stepped.server, flush).effects).toEqual([
      send(
        appendEntries({
          ...T9,
          seq: 5,
          prevLogIndex: nextIndex - 1,
          prevLogTerm: log[nextIndex - 2] ?? 0,
          entries: entries(...log.slice(nextIndex - 1)),
        }),
      ),
    ])
  })

  it('also if the answer takes longer than a heartbeat', () => {
    const beaten = after(leads({ log: [1, 1, 1] }), heartbeatDue(1), heartbeatDue(2))
    expect(known(beaten)).toEqual({ nextIndex: 4, matchIndex: 0, flow: 'Probe', inflight: [3, 5, 7] })
    const refused = after(beaten, refusal(3, { term: null, index: 1 }))
    expect(known(refused)).toEqual({ nextIndex: 1, matchIndex: 0, flow: 'Probe', inflight: [] })
    expect(known(after(refused, refusal(5, { term: null, index: 1 })))).toEqual(known(refused))
    expect(known(after(beaten, ack(3, 3)))).toEqual({ nextIndex: 4, matchIndex: 3, flow: 'Replicate', inflight: [5, 7] })
  })

  it('unanswered probes take at most the places of the window', () => {
    const beaten = after(leads({ settings: { maxInflightMessages: 2 } }), heartbeatDue(1), heartbeatDue(2), heartbeatDue(3))
    expect(known(beaten).inflight).toEqual([3, 5])
  })

  it('a full window repeats its last heartbeat, so that an answer after many heartbeats still opens it', () => {
    const full = after(leads({ settings: { maxInflightMessages: 1 } }), proposed(1, 'x'), flush, heartbeatDue(1))
    const beat = on(full, heartbeatDue(2))
    expect(toN2(beat.effects).map(shown)).toEqual([{ seq: 3, prev: 0, sent: 0 }])
    expect(toN2(on(beat.server, ack(3, 0), flush).effects).map(shown)).toEqual([{ seq: 5, prev: 0, sent: 1 }])
  })

  it('a heartbeat that was answered is not repeated, even if it stays in the window', () => {
    const asked = after(leads({ log: [1, 1], settings: { maxInflightMessages: 1 } }), ack(3, 2), heartbeatDue(1))
    const lost = after(asked, refusal(5, { term: null, index: 1 }))
    expect(known(lost).inflight).toEqual([5])
    expect(known(after(lost, heartbeatDue(2))).inflight).toEqual([6])
  })

  it('a refusal does not change the known match', () => {
    const sent = after(leads({ log: [1, 1] }), ack(3, 2), proposed(1, 'x'), flush, proposed(2, 'y'), flush)
    expect(known(after(sent, refusal(6, { term: null, index: 1 })))).toEqual({ nextIndex: 3, matchIndex: 2, flow: 'Probe', inflight: [] })
  })

  it('requests after the refused one will be refused too, and change nothing', () => {
    const sent = after(leads({ log: [1, 1] }), ack(3, 2), proposed(1, 'x'), flush, proposed(2, 'y'), flush)
    const probing = after(sent, refusal(5, { term: null, index: 1 }), flush)
    const late = on(probing, refusal(6, { term: null, index: 1 }))
    expect(late.effects).toEqual([])
    expect(late.server).toBe(probing)
  })

  /**
   * Two logs that can occur in Raft: equal up to a point, and then of different terms. Or one of them has more entries
   * of the last shared term.
   */
  const logs = fc
    .record({
      shared: fc.array(fc.nat(2), { maxLength: 8 }),
      more: fc.nat(3),
      whose: fc.boolean(),
      ours: fc.array(fc.nat(2), { maxLength: 8 }),
      theirs: fc.array(fc.nat(2), { maxLength: 8 }),
    })
    .map(({ shared, more, whose, ours, theirs }) => {
      const rising = (steps: ReadonlyArray<number>, start: number): number[] =>
        steps.reduce<number[]>((all, step) => [...all, (all.at(-1) ?? start) + 2 * step], [])
      const prefix = rising(shared, 1)
      const last = prefix.at(-1) ?? 1
      const goesOn = Array.from({ length: more }, () => last)
      return {
        ours: [...prefix, ...(whose ? goesOn : []), ...rising(ours, last + 1)],
        theirs: [...prefix, ...(whose ? [] : goesOn), ...rising(theirs, last + 2)],
      }
    })

  it('"the leader will … bring the follower’s log to its own": in at most one refusal for each term of the follower, and one for its length', async () => {
    await fc.assert(
      fc.property(logs, ({ ours, theirs }) => {
        const T = Math.max(0, ...ours, ...theirs) + 2
        const first = on(leader({ T, log: ours }), heartbeatDue(1))
        let leading = first.server
        let following = follower({ id: n2, T, log: theirs })
        let [request] = toN2(first.effects)
        let refusals = 0
        for (let round = 0; round < 20 && request !== undefined; round++) {
          const { server, effects } = on(following, received(request))
          following = after(server, persisted(server.writeProgress.written))
          const reply = effects.flatMap((effect) => (effect._tag === 'Send' ? [effect.message] : []))[0]!
          if (reply._tag === 'AppendEntriesReply' && !reply.success) refusals++
          const answered = on(leading, received(reply), flush)
          leading = answered.server
          ;[request] = toN2(answered.effects)
        }
        expect(refusals).toBeLessThanOrEqual(new Set(theirs).size + 1)
        // A log that agrees but is longer stays so until the leader sends an entry for that index.
        expect(termsOf(following).slice(0, ours.length)).toEqual(ours)
        expect(known(leading)).toMatchObject({ flow: 'Replicate', matchIndex: ours.length })
      }),
      { numRuns: 300 },
    )
  })
})

describe('§5.5 "Raft handles these failures by retrying indefinitely"', () => {
  it('a probe that is not answered is repeated by the heartbeat', () => {
    const server = leads({ log: [1] })
    const beat = on(server, heartbeatDue(1))
    expect(beat.effects).toEqual([
      armHeartbeat(2),
      send(appendEntries({ ...T9, seq: 5, prevLogIndex: 1, prevLogTerm: 1 })),
      send(appendEntries({ ...T9, to: n3, seq: 6, prevLogIndex: 1, prevLogTerm: 1 })),
    ])
    expect(known(beat.server).inflight).toEqual([3, 5])
  })

  it('a heartbeat goes out although the window is full', () => {
    const full = after(leads({ settings: { maxInflightMessages: 1 } }), ack(3, 0), proposed(1, 'x'), flush)
    expect(toN2(on(full, heartbeatDue(1)).effects).map(shown)).toEqual([{ seq: 6, prev: 1, sent: 0 }])
  })

  it('the next heartbeat detects a lost request, because it does not match', () => {
    const lost = after(leads(), ack(3, 0), proposed(1, 'x'), flush, heartbeatDue(1), refusal(6, { term: null, index: 1 }))
    expect(toN2(on(lost, flush).effects).map(shown)).toEqual([{ seq: 8, prev: 0, sent: 1 }])
  })

  it('after three heartbeats without an answer, the requests in flight count as lost, and the next one probes', () => {
    const silent = after(leads(), ack(3, 0), proposed(1, 'x'), flush, heartbeatDue(1), heartbeatDue(2), heartbeatDue(3))
    expect(known(silent)).toEqual({ nextIndex: 2, matchIndex: 0, flow: 'Replicate', inflight: [5, 6, 8, 10] })
    const probed = on(silent, heartbeatDue(4))
    expect(toN2(probed.effects).map(shown)).toEqual([{ seq: 12, prev: 0, sent: 0 }])
    expect(known(probed.server)).toEqual({ nextIndex: 1, matchIndex: 0, flow: 'Probe', inflight: [12] })
    // It answers, and the missing entries follow at once.
    expect(toN2(on(probed.server, ack(12, 0), flush).effects).map(shown)).toEqual([{ seq: 14, prev: 0, sent: 1 }])
  })

  it('any answer ends the silence', () => {
    const answered = after(leads(), ack(3, 0), heartbeatDue(1), heartbeatDue(2), ack(5, 0), heartbeatDue(3), heartbeatDue(4))
    expect(progress(answered, n2)).toMatchObject({ flow: 'Replicate', silentHeartbeats: 2 })
  })
})

describe('Unreachable: messages may be lost (architecture 14)', () => {
  it('the next heartbeat probes the follower from the known match: nothing is sent on a broken connection before', () => {
    const sent = after(leads(), ack(3, 0), proposed(1, 'x'), flush, proposed(2, 'y'), flush)
    const reported = on(sent, unreachable(n2))
    expect(reported.effects).toEqual([])
    expect(known(reported.server)).toEqual({ nextIndex: 1, matchIndex: 0, flow: 'Probe', inflight: [6] })
    expect(toN2(on(reported.server, proposed(3, 'z'), flush).effects)).toEqual([])
    expect(toN2(on(reported.server, heartbeatDue(1)).effects).map(shown)).toEqual([{ seq: 7, prev: 0, sent: 0 }])
  })

  it('if nothing was lost after all, the answer says so', () => {
    const reported = after(leads(), ack(3, 0), proposed(1, 'x'), flush, unreachable(n2))
    expect(known(after(reported, ack(5, 1)))).toEqual({ nextIndex: 2, matchIndex: 1, flow: 'Replicate', inflight: [] })
  })

  it.each([
    { who: 'one that is being probed already', server: leads(), peer: n2 },
    { who: 'a server that it does not lead', server: leads(), peer: n4 },
    { who: 'anyone, at a follower', server: follower(), peer: n2 },
  ])('$who: nothing changes', ({ server, peer }) => {
    const stepped = on(server, unreachable(peer))
    expect(stepped.effects).toEqual([])
    expect(stepped.server).toBe(server)
  })
})

describe('a follower without space takes no entries and says so by its matchIndex', () => {
  const full = { maxUnapplied: 2, maxPendingWrites: 2, maxLogBytes: 2 }
  const offered = (prevLogIndex: number) =>
    received(appendEntries({ seq: 7, term: 3, prevLogIndex, prevLogTerm: 3, entries: [entry(3, 'x')], leaderCommit: prevLogIndex }))
  const filled = (count: number, settings: Given['settings'] = {}) =>
    after(
      follower({ T: 3, settings }),
      received(appendEntries({ seq: 1, term: 3, entries: Array.from({ length: count }, () => entry(3, 'x')), leaderCommit: 0 })),
      persisted(1),
    )
  const writing = (count: number) =>
    Array.from({ length: count }, (_, i) =>
      received(appendEntries({ seq: i + 1, term: 3, prevLogIndex: i, prevLogTerm: i === 0 ? 0 : 3, entries: [entry(3, 'x')] })),
    )
  const taken = (server: Server, at: number) => server.log.lastIndex === at + 1

  it.each([
    {
      what: 'committed and not applied: one less than maxUnapplied',
      server: filled(1, { maxUnapplied: full.maxUnapplied }),
      at: 1,
      takes: true,
    },
    {
      what: 'maxUnapplied',
      server: after(
        filled(2, { maxUnapplied: full.maxUnapplied }),
        received(appendEntries({ term: 3, prevLogIndex: 2, prevLogTerm: 3, leaderCommit: 2 })),
      ),
      at: 2,
      takes: false,
    },
    {
      what: 'one write less than maxPendingWrites',
      server: after(follower({ T: 3, settings: { maxPendingWrites: full.maxPendingWrites } }), ...writing(1)),
      at: 1,
      takes: true,
    },
    {
      what: 'maxPendingWrites',
      server: after(follower({ T: 3, settings: { maxPendingWrites: full.maxPendingWrites } }), ...writing(2)),
      at: 2,
      takes: false,
    },
    // The no-op of a new leader may follow.
    { what: 'maxLogBytes, exactly', server: filled(2, { maxLogBytes: full.maxLogBytes }), at: 2, takes: true },
    { what: 'more than maxLogBytes', server: filled(3, { maxLogBytes: full.maxLogBytes }), at: 3, takes: false },
  ])('$what: takes $takes', ({ server, at, takes }) => {
    const stepped = on(server, offered(at))
    expect(taken(stepped.server, at)).toBe(takes)
    const reply = stepped.effects.flatMap((effect) => (effect._tag === 'Send' ? [effect] : []))
    const { writeProgress } = stepped.server
    expect(reply).toEqual([
      send(
        appendEntriesReply({ ...out, re: 7, term: 3, matchIndex: takes ? at + 1 : Math.min(at, writeProgress.index) }),
        takes ? writeProgress.written : null,
      ),
    ])
  })

  it('the leader stops sending entries there, and tries again with one request after the next heartbeat', () => {
    const sent = after(leads({ settings: { maxEntriesPerMessage: 1 } }), ack(3, 0), proposed(1, 'x', 'y'), flush)
    const reported = on(sent, ack(5, 0))
    expect(reported.effects).toEqual([])
    expect(known(reported.server)).toEqual({ nextIndex: 1, matchIndex: 0, flow: 'Probe', inflight: [5] })
    expect(toN2(on(reported.server, proposed(2, 'z'), flush).effects)).toEqual([])
    const beat = on(reported.server, heartbeatDue(1))
    expect(toN2(beat.effects).map(shown)).toEqual([{ seq: 7, prev: 0, sent: 0 }])
    const probed = on(beat.server, ack(7, 0), flush)
    expect(toN2(probed.effects).map(shown)).toEqual([{ seq: 9, prev: 0, sent: 1 }])
    expect(progress(on(probed.server, ack(9, 1)).server, n2).flow).toBe('Replicate')
  })
})

describe('a follower that lacks acknowledged entries has an older copy of its disk', () => {
  /** n2 has acknowledged entry 2, and its connection broke after that. The next heartbeat probes there. */
  const acknowledged = () => {
    const sent = after(leader({ log: [1, 1], T: 2 }), received(appendEntriesReply({ re: 1, term: 2, matchIndex: 2 })))
    return after(sent, unreachable(n2), heartbeatDue(1))
  }
  const refusal = (re: number, index = 1) => received(appendEntriesReply({ re, term: 2, success: false, conflict: { term: null, index } }))
  const lastRequest = (server: Server) => progress(server, n2).inflight.at(-1)!.seq
  const reported = [{ _tag: 'Ignored', from: n2, why: 'LostAcknowledged' }]

  it('is reported once, keeps its matchIndex, and gets only heartbeats', () => {
    const server = acknowledged()
    const lost = on(server, refusal(lastRequest(server)))
    expect(lost.effects).toEqual(reported)
    expect(progress(lost.server, n2)).toMatchObject({ matchIndex: 2, nextIndex: 3, flow: 'Probe', hasLost: true })
    const proposes = on(lost.server, proposed(1, 'x'), flush)
    expect(proposes.effects.flatMap((effect) => (effect._tag === 'Send' ? [effect.message.to] : []))).not.toContain(n2)
    const beats = after(proposes.server, heartbeatDue(proposes.server.counters.heartbeat))
    expect(on(beats, refusal(lastRequest(beats))).effects).toEqual([])
  })

  it('a repeated answer changes nothing', () => {
    const server = acknowledged()
    const lost = after(server, refusal(lastRequest(server)))
    expect(after(lost, refusal(lastRequest(server)))).toBe(lost)
  })

  it('a refusal that was in flight when the acknowledgement came proves nothing', () => {
    const asked = after(leader({ log: [1, 1], T: 2 }), heartbeatDue(1))
    const requests = progress(asked, n2).inflight.map(({ seq }) => seq)
    const matched = after(asked, received(appendEntriesReply({ re: requests[0]!, term: 2, matchIndex: 2 })))
    expect(on(matched, refusal(requests[1]!)).effects).toEqual([scheduleFlush])
  })

  it('an answer that it has the entries ends this state', () => {
    const server = acknowledged()
    const lost = after(server, refusal(lastRequest(server)))
    const beats = after(lost, heartbeatDue(lost.counters.heartbeat))
    const found = on(beats, received(appendEntriesReply({ re: lastRequest(beats), term: 2, matchIndex: 2 })))
    expect(progress(found.server, n2)).toMatchObject({ flow: 'Replicate', hasLost: false })
  })
})
