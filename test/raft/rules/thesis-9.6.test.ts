import { describe, expect, it } from '@jest/globals'
import { maxTerm, nodeId } from '../../../src/raft/ids.js'
import {
  after,
  appendEntries,
  candidate,
  follower,
  type Given,
  leader,
  n1,
  n2,
  n3,
  on,
  persisted,
  preVote,
  preVoteReply,
  received,
  requestVote,
  timeout,
} from '../servers.js'

/*
 * Thesis §9.6: "a candidate only increments its term if it first learns from a majority of the cluster that they would
 * be willing to grant the candidate their votes".
 */

const settings = { preVote: true }
const asking = (given: Given = {}) => after(follower({ ...given, settings: { ...given.settings, ...settings } }), timeout(1))
const granted = (from = n2, T = 1) => received(preVoteReply({ from, term: T, voteGranted: true }))

describe('a server whose election timeout elapses', () => {
  it('asks every other voter about its next term, and keeps term and vote', () => {
    const { server, effects } = on(follower({ log: [1, 1], settings }), timeout(1))
    expect(server).toMatchObject({ currentTerm: 1, votedFor: null, role: { _tag: 'PreCandidate', votes: [{ id: n1 }] } })
    expect(effects).toEqual([
      { _tag: 'ArmElectionTimer', generation: 2 },
      { _tag: 'Send', after: null, message: preVote({ from: n1, to: n2, seq: 1, term: 2, lastLogIndex: 2, lastLogTerm: 1 }) },
      { _tag: 'Send', after: null, message: preVote({ from: n1, to: n3, seq: 2, term: 2, lastLogIndex: 2, lastLogTerm: 1 }) },
    ])
  })

  it('asks again when it elapses again: old answers no longer count', () => {
    const { server, effects } = on(after(asking({ of: 5 }), granted(n2)), timeout(2))
    expect(server.role).toMatchObject({ _tag: 'PreCandidate', votes: [{ id: n1 }] })
    expect(effects.filter(({ _tag }) => _tag === 'Send')).toHaveLength(4)
  })

  it('stands at once if it is the only voter', () => {
    expect(after(follower({ of: 1, settings }), timeout(1))).toMatchObject({ currentTerm: 1, votedFor: n1, role: { _tag: 'Candidate' } })
  })

  it('does not ask about a term that disk and wire cannot hold', () => {
    const { effects } = on(follower({ T: maxTerm, settings }), timeout(1))
    expect(effects).toEqual([{ _tag: 'ArmElectionTimer', generation: 2 }])
  })

  it('also asks first after an election without a winner', () => {
    const stands = after(asking(), granted(), persisted(1))
    expect(stands).toMatchObject({ currentTerm: 1, role: { _tag: 'Candidate' } })
    const again = after(stands, timeout(3))
    expect(again).toMatchObject({ currentTerm: 1, votedFor: n1, role: { _tag: 'PreCandidate', votes: [{ id: n1 }] } })
  })
})

describe('a server that asks', () => {
  it('stands once a majority would vote for it, itself among them', () => {
    const { server, effects } = on(asking(), granted())
    expect(server).toMatchObject({ currentTerm: 1, votedFor: n1, role: { _tag: 'Candidate', votes: [] } })
    expect(effects.flatMap((effect) => (effect._tag === 'Send' ? [effect.message._tag] : []))).toEqual(['RequestVote', 'RequestVote'])
  })

  it('needs more than half, and counts each voter once', () => {
    const five = asking({ of: 5 })
    expect(after(five, granted(n2), granted(n2)).role._tag).toBe('PreCandidate')
    expect(after(five, granted(n2), granted(n3)).role._tag).toBe('Candidate')
  })

  it.each([
    ['a refusal', preVoteReply({ term: 1, voteGranted: false })],
    ['an answer about a term that is over', preVoteReply({ term: 1, voteGranted: true })],
    ['an answer about a later term', preVoteReply({ term: 3, voteGranted: true })],
  ])('does not count %s', (_, message) => {
    const server = asking({ T: 1 })
    expect(on(server, received(message))).toEqual({ server, effects: [] })
  })

  it('adopts a newer term from a refusal, and waits for its timer', () => {
    const { server, effects } = on(asking({ T: 1 }), received(preVoteReply({ term: 7, voteGranted: false })))
    expect(server).toMatchObject({ currentTerm: 7, votedFor: null, role: { _tag: 'Follower', leader: null } })
    expect(effects.map(({ _tag }) => _tag)).toEqual(['Persist'])
  })

  it('follows a leader of its own term', () => {
    const server = after(asking({ T: 1 }), received(appendEntries({ term: 1 })))
    expect(server.role).toEqual({ _tag: 'Follower', leader: n2 })
  })

  it('votes like any other, for another candidate of a newer term', () => {
    expect(after(asking({ T: 1 }), received(requestVote({ term: 2 })))).toMatchObject({ currentTerm: 2, votedFor: n2 })
  })
})

describe('a server that is asked', () => {
  const asked = (server: ReturnType<typeof follower>, fields: Parameters<typeof preVote>[0]) => {
    const { server: then, effects } = on(server, received(preVote({ seq: 9, ...fields })))
    expect(then).toBe(server) // Neither term nor vote changes, and no timer is armed.
    return effects
  }
  const answer = (term: number, voteGranted: boolean) => [
    { _tag: 'Send', after: null, message: preVoteReply({ from: n1, to: n2, re: 9, term, voteGranted }) },
  ]

  it('would vote in a term that it has not entered, whatever its vote in its own', () => {
    expect(asked(follower({ T: 1 }), { term: 2 })).toEqual(answer(2, true))
    expect(asked(follower({ T: 1, votedFor: n3 }), { term: 2 })).toEqual(answer(2, true))
    expect(asked(candidate({ T: 1 }), { term: 2 })).toEqual(answer(2, true))
  })

  it('refuses with its own term if the question is not about a later one', () => {
    expect(asked(follower({ T: 5 }), { term: 5 })).toEqual(answer(5, false))
    expect(asked(follower({ T: 5 }), { term: 3 })).toEqual(answer(5, false))
  })

  it('refuses if its own log is more up-to-date (§5.4.1)', () => {
    expect(asked(follower({ log: [1, 2] }), { term: 3, lastLogTerm: 1, lastLogIndex: 9 })).toEqual(answer(2, false))
    expect(asked(follower({ log: [1, 2] }), { term: 3, lastLogTerm: 2, lastLogIndex: 1 })).toEqual(answer(2, false))
    expect(asked(follower({ log: [1, 2] }), { term: 3, lastLogTerm: 2, lastLogIndex: 2 })).toEqual(answer(3, true))
  })

  it('refuses while it hears its leader', () => {
    const hears = after(follower({ T: 1 }), received(appendEntries({ from: n3, term: 1 })))
    expect(asked(hears, { term: 2 })).toEqual(answer(1, false))
  })

  it('refuses as a leader that a quorum answers', () => {
    expect(asked(leader(), { term: 2, lastLogTerm: 1, lastLogIndex: 9 })).toEqual(answer(1, false))
  })

  it('its answer does not make it enter the term', () => {
    const server = follower({ T: 1 })
    expect(on(server, received(preVoteReply({ term: 2, voteGranted: true }))).server).toBe(server)
  })
})

/**
 * etcd#8243, #8501: a server with a long log in an old term and one with a short log in a new term must not refuse each
 * other forever.
 */
it('two servers whose terms and logs differ find a leader', () => {
  const long = follower({ id: n1, log: [1, 1], settings })
  const short = follower({ id: n2, log: [1], T: 9, settings })
  const ask = after(long, timeout(1))
  const refused = on(short, received(preVote({ from: n1, to: n2, term: 2, lastLogIndex: 2, lastLogTerm: 1 }))).effects[0]
  expect(refused).toMatchObject({ message: { term: 9, voteGranted: false } })
  const caughtUp = after(ask, received(preVoteReply({ term: 9, voteGranted: false })))
  expect(caughtUp.currentTerm).toBe(9)
  const again = on(caughtUp, timeout(2)).effects.find((effect) => effect._tag === 'Send' && effect.message.to === n2)
  expect(again).toMatchObject({ message: { _tag: 'PreVote', term: 10 } })
  const yes = on(short, received(preVote({ from: n1, to: n2, term: 10, lastLogIndex: 2, lastLogTerm: 1 }))).effects[0]
  expect(yes).toMatchObject({ message: { term: 10, voteGranted: true } })
})

describe('without pre-vote, a server that refuses its vote', () => {
  const better = { from: nodeId('n9'), term: 2, lastLogIndex: 3, lastLogTerm: 1 }
  const follows = follower({ log: [1, 1] })
  const stands = after(follows, timeout(1))

  it('to an unknown voter with a better log, raises its term only if it would be elected', () => {
    const asks = after(stands, received(requestVote(better)), timeout(2), timeout(3))
    expect(asks).toMatchObject({ currentTerm: 2, votedFor: n1, role: { _tag: 'PreCandidate' } })
    expect(after(asks, granted(n2, 3))).toMatchObject({ currentTerm: 3, role: { _tag: 'Candidate' } })
  })

  it.each([
    { to: 'a known voter', rpc: { from: n2 } },
    { to: 'an equal log', rpc: { lastLogIndex: 2 } },
    { to: 'a worse log', rpc: { lastLogIndex: 1 } },
  ])('to $to, goes on as in Figure 2', ({ rpc }) => {
    expect(after(stands, received(requestVote({ ...better, ...rpc }))).role).toBe(stands.role)
  })

  it('keeps its leader', () => {
    const led = after(follows, received(appendEntries({ from: n2, term: 3 })))
    expect(after(led, received(requestVote(better))).role).toMatchObject({ _tag: 'Follower', leader: n2 })
  })
})
