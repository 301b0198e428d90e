import { describe, expect, it } from '@jest/globals'
import type { Effect } from '../../../src/raft/effect.js'
import type { Refusal } from '../../../src/raft/error.js'
import { type Incarnation, logIndex, nodeId, term } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { configurationEntry } from '../../../src/raft/state/entry.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  armElectionTimer,
  follower,
  leader,
  n1,
  n2,
  n3,
  on,
  out,
  propose,
  proposed,
  proposeReply,
  received,
  requestVote,
  scheduleFlush,
  send,
  termsOf,
  timeout,
  transferRequested,
} from '../servers.js'

const settings = { forwardProposals: true }
const appended = (request: number, T: number, firstIndex: number, count = 1): Effect => ({
  _tag: 'Appended',
  request,
  term: term(T),
  firstIndex: logIndex(firstIndex),
  count,
})
const refused = (request: number, refusal: Refusal, count = 0): Effect => ({
  _tag: 'Refused',
  request,
  appended: count,
  refusal,
})
const unanswered = (request: number): Effect => ({ _tag: 'Unanswered', request })
/** A heartbeat of n2, which leads. */
const beat = (seq: number, T = 2) => received(appendEntries({ seq, term: T }))

/** n1 follows n2 in term 2, and has its message 7. */
const led = (): Server => after(follower({ T: 2, settings }), beat(7))
/** n1 leads in term 2. */
const leading = (): Server => leader({ T: 2, settings })

describe('a follower forwards the proposals of its clients to its leader', () => {
  it('one message has the whole batch, and the number of the last message from the leader', () => {
    const { effects, server } = on(led(), proposed(4, 'a', 'b'))
    expect(effects).toEqual([send(propose({ ...out, seq: 1, term: 2, heard: 7, texts: ['a', 'b'] }))])
    expect(termsOf(server)).toEqual([])
  })

  it('the answer says where they stand', () => {
    const asked = after(led(), proposed(4, 'a', 'b'))
    expect(on(asked, received(proposeReply({ re: 1, term: 2, firstIndex: 5, count: 2 }))).effects).toEqual([appended(4, 2, 5, 2)])
  })

  it('the answer says which were refused, and why', () => {
    const refusal = { _tag: 'Overloaded', limit: 'maxLogBytes' } as const
    const asked = after(led(), proposed(4, 'a', 'b'))
    expect(on(asked, received(proposeReply({ re: 1, term: 2, firstIndex: 5, refusal }))).effects).toEqual([
      appended(4, 2, 5),
      refused(4, refusal, 1),
    ])
    expect(on(asked, received(proposeReply({ re: 1, term: 2, firstIndex: 0, count: 0, refusal }))).effects).toEqual([refused(4, refusal)])
  })

  it('only with the option forwardProposals', () => {
    const server = after(follower({ T: 2 }), beat(7))
    expect(on(server, proposed(4, 'a')).effects).toEqual([refused(4, { _tag: 'NotLeader', leader: n2 })])
  })

  it('not if it knows no leader: nothing is sent, so the refusal is certain', () => {
    expect(on(follower({ T: 2, settings }), proposed(4, 'a')).effects).toEqual([refused(4, { _tag: 'NotLeader', leader: null })])
  })

  it('an empty batch sends nothing, and nothing waits for an answer', () => {
    const server = led()
    expect(on(server, proposed(4))).toEqual({ server, effects: [] })
  })

  it('one batch at a time, so that they are appended in their order', () => {
    const asked = after(led(), proposed(4, 'a'))
    expect(on(asked, proposed(5, 'b')).effects).toEqual([refused(5, { _tag: 'Overloaded', limit: 'maxProposals' })])
    const answered = after(asked, received(proposeReply({ re: 1, term: 2, firstIndex: 5 })))
    expect(on(answered, proposed(5, 'b')).effects).toEqual([send(propose({ ...out, seq: 2, term: 2, heard: 7, texts: ['b'] }))])
  })
})

describe('an answer counts once, and only if it fits the question', () => {
  const asked = after(led(), proposed(4, 'a'))

  it.each([
    { what: 'a second copy', first: [received(proposeReply({ re: 1, term: 2 }))], reply: { re: 1, term: 2 } },
    { what: 'an answer to a former run, whose numbers were others', first: [], reply: { re: 9, term: 2 } },
    { what: 'an answer of an older term', first: [], reply: { re: 1, term: 1 } },
    { what: 'more commands than were sent', first: [], reply: { re: 1, term: 2, count: 2 } },
    {
      what: 'a refusal, and yet as many commands as were sent',
      first: [],
      reply: { re: 1, term: 2, refusal: { _tag: 'Overloaded', limit: 'maxLogBytes' } as const },
    },
    { what: 'fewer commands than were sent, and no refusal', first: [], reply: { re: 1, term: 2, firstIndex: 0, count: 0 } },
  ])('$what is ignored', ({ first, reply }) => {
    const server = after(asked, ...first)
    expect(on(server, received(proposeReply(reply)))).toEqual({ server, effects: [] })
  })
})

describe('without an answer the outcome is unknown, and nothing is sent again', () => {
  const asked = after(led(), proposed(4, 'a'))
  const beatAt = (server: Server, at: number) => checkedStep(server, beat(8), at)

  it('the leader is alive, but has not answered for an election timeout', () => {
    expect(beatAt(asked, 600).effects).not.toContainEqual(unanswered(4))
    const { server, effects } = beatAt(asked, 601)
    expect(effects).toContainEqual(unanswered(4))
    expect(effects.filter(({ _tag }) => _tag === 'Send')).toHaveLength(1) // the answer to the heartbeat
    expect(on(server, received(proposeReply({ re: 1, term: 2 }))).effects).toEqual([])
  })

  it.each([
    { what: 'another server asks for votes', event: received(requestVote({ from: n3, term: 3 })) },
    { what: 'another server leads', event: received(appendEntries({ from: n3, term: 3 })) },
    { what: 'the follower stands', event: timeout(2) },
    { what: 'the old leader refuses in a newer term: it may have appended them before', event: received(proposeReply({ re: 1, term: 3 })) },
  ])('$what', ({ event }) => {
    expect(on(asked, event).effects).toContainEqual(unanswered(4))
  })

  it('a server that cannot stand gives up a silent leader too', () => {
    const id = nodeId('n4')
    const learner = after(follower({ id, T: 2, settings }), received(appendEntries({ to: id, seq: 7, term: 2 })), proposed(4, 'a'))
    expect(on(learner, timeout(2)).effects).toEqual([armElectionTimer(3), unanswered(4)])
  })
})

describe('the leader appends what a follower forwards', () => {
  it('as if it had been proposed here, and says where', () => {
    const { server, effects } = on(leading(), received(propose({ seq: 40, term: 2, texts: ['a', 'b'] })))
    expect(termsOf(server)).toEqual([2, 2])
    expect(effects.slice(1)).toEqual([send(proposeReply({ ...out, re: 40, term: 2, firstIndex: 1, count: 2 })), scheduleFlush])
  })

  it('as far as there is space', () => {
    const server = leader({ T: 2, settings: { maxUncommittedEntries: 1 } })
    const refusal = { _tag: 'Overloaded', limit: 'maxUncommittedEntries' } as const
    const { effects } = on(server, received(propose({ seq: 40, term: 2, texts: ['a', 'b'] })))
    expect(effects).toContainEqual(send(proposeReply({ ...out, re: 40, term: 2, firstIndex: 1, count: 1, refusal })))
  })

  it('not while it hands over to another server', () => {
    const caughtUp = received(appendEntriesReply({ re: 3, term: 2 }))
    const server = after(leading(), caughtUp, transferRequested(n2))
    const refusal = { _tag: 'Transferring', to: n2 } as const
    expect(on(server, received(propose({ from: n3, seq: 40, term: 2 }))).effects).toEqual([
      send(proposeReply({ from: n1, to: n3, re: 40, term: 2, firstIndex: 0, count: 0, refusal })),
    ])
  })

  it('not from another disk than the member’s: it gets no entries, so its clients would wait for ever', () => {
    const [mine, its, other] = ['a', 'b', 'c'].map((digit) => digit.repeat(32) as Incarnation) as [Incarnation, Incarnation, Incarnation]
    const member = (id: typeof n1, incarnation: Incarnation) => ({ id, incarnation })
    const configuration = { ...votersOnly([]), voters: [member(n1, mine), member(n2, its)] }
    const named = leading()
    const server = { ...named, log: named.log.append([configurationEntry(term(2), configuration)]) }
    const message = propose({ seq: 40, term: 2 })
    expect(on(server, { _tag: 'Received', message, incarnation: other }).effects).toEqual([
      { _tag: 'Ignored', from: n2, why: 'OtherIncarnation' },
    ])
    expect(termsOf(after(server, { _tag: 'Received', message, incarnation: its }))).toEqual([2, 2])
  })

  it('a server that is not a member gets no answer', () => {
    const server = leading()
    expect(on(server, received(propose({ from: nodeId('n9'), term: 2 })))).toEqual({ server, effects: [] })
  })
})

describe('a message that arrives twice appends its commands once', () => {
  const first = received(propose({ seq: 40, heard: 7, term: 2 }))

  it('the leader answers it once', () => {
    const server = after(leading(), first)
    expect(on(server, first)).toEqual({ server, effects: [] })
  })

  it('a refusal is an answer too: the client was notified that nothing was appended', () => {
    const full = leader({ T: 2, settings: { maxUncommittedEntries: 0 } })
    const refusing = after(full, first)
    const server = { ...refusing, settings: leading().settings }
    expect(on(server, first)).toEqual({ server, effects: [] })
  })

  it('an older message after a newer one counts as a copy', () => {
    const server = after(leading(), first)
    expect(on(server, received(propose({ seq: 39, heard: 7, term: 2 })))).toEqual({ server, effects: [] })
    expect(termsOf(after(server, received(propose({ seq: 41, heard: 7, term: 2 }))))).toEqual([2, 2])
  })

  it('each follower has its own numbers', () => {
    expect(termsOf(after(leading(), first, received(propose({ from: n3, seq: 3, heard: 2, term: 2 }))))).toEqual([2, 2])
  })

  it('a follower that restarts has heard more of the leader: its new proposals count, and old copies do not', () => {
    const server = after(leading(), first, received(propose({ seq: 3, heard: 8, term: 2 })))
    expect(termsOf(server)).toEqual([2, 2])
    expect(on(server, first)).toEqual({ server, effects: [] })
  })

  it('a deposed leader does not answer: it has forgotten which messages it answered', () => {
    const deposed = after(leading(), first, received(requestVote({ from: n3, term: 3 })))
    expect(on(deposed, first)).toEqual({ server: deposed, effects: [] })
  })

  it('a new term begins at the number of the next leader’s messages', () => {
    const server = after(led(), beat(700), beat(3, 3), proposed(4, 'a'))
    expect(server.counters.heard).toBe(3)
    expect(after(led(), beat(9), beat(8)).counters.heard).toBe(9)
  })
})
