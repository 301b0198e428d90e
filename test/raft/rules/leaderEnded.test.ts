import { describe, expect, it } from '@jest/globals'
import type { RaftEvent } from '../../../src/raft/event.js'
import { logIndex, type NodeId, nodeId } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Step } from '../../../src/raft/step.js'
import {
  after,
  appendEntries,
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
} from '../servers.js'
import { proposed, requestVote, requestVoteReply } from '../servers.js'

/* A leader whose process has ended is replaced at once (docs/inside/design.md). n1 follows n2. */

const settings = { preVote: true, checkQuorum: true }
const ended = { _tag: 'Ended', peer: n2 } as const
const following = (given: Given = {}): Server =>
  after(follower({ T: 1, ...given, settings: { ...settings, ...given.settings } }), received(appendEntries({ term: 1 })))
const granted = received(preVoteReply({ from: n3, term: 2, voteGranted: true }))
const refused = received(preVoteReply({ from: n3, term: 1 }))
const question = received(preVote({ from: n3, term: 2 }))
const sent = ({ effects }: Step): ReadonlyArray<Message> => effects.flatMap((effect) => (effect._tag === 'Send' ? [effect.message] : []))
const arms = ({ effects }: Step) => effects.filter(({ _tag }) => _tag === 'ArmElectionTimer')
/** The last step, at that time; the steps before it are at 0. */
const at = (ms: number, server: Server, event: RaftEvent): Step => checkedStep(server, event, ms)

describe('a follower whose leader’s process has ended', () => {
  it('asks the others at once, and stays a follower of that leader', () => {
    const step = on(following(), ended)
    expect(sent(step)).toMatchObject([
      { _tag: 'PreVote', to: n2 },
      { _tag: 'PreVote', to: n3 },
    ])
    expect(step.server).toMatchObject({ currentTerm: 1, role: { _tag: 'Follower', leader: n2 } })
  })

  it('asks a little later if another one asks first, and agrees with it at once', () => {
    const step = on(following(), { _tag: 'Ended', peer: n2, waits: true })
    expect(step.effects).toMatchObject([{ _tag: 'ArmElectionTimer', soon: true }])
    expect(sent(on(step.server, question))).toMatchObject([{ voteGranted: true }])
  })

  it('stands as soon as a majority agrees', () => {
    expect(after(following(), ended, granted)).toMatchObject({ currentTerm: 2, role: { _tag: 'Candidate' } })
  })

  it('keeps the proposals of its clients until then', () => {
    const forwards = after(following({ settings: { forwardProposals: true } }), proposed(1, 'x'))
    const asked = on(forwards, ended, refused)
    expect(asked.effects).not.toContainEqual(expect.objectContaining({ _tag: 'Unanswered' }))
    expect(on(asked.server, ended, granted).effects).toContainEqual(expect.objectContaining({ _tag: 'Unanswered', request: 1 }))
  })

  it('asks again soon after a refusal: the other one may not know it yet', () => {
    const step = on(following(), ended, refused)
    expect(arms(step)).toEqual([{ _tag: 'ArmElectionTimer', generation: 4, soon: true }])
    expect(sent(on(step.server, { _tag: 'ElectionTimedOut', generation: 4 }))).toHaveLength(2)
  })

  it('leaves it to the timeouts after the longest one: the others hear the leader', () => {
    const asked = after(following(), ended)
    expect(arms(at(599, asked, refused))).toHaveLength(1)
    expect(arms(at(600, asked, refused))).toEqual([])
    const step = at(600, asked, { _tag: 'ElectionTimedOut', generation: 3 })
    expect(step.server.role._tag).toBe('PreCandidate')
  })

  it('asks again for longer under a lag, because a busy server refuses late', () => {
    const asked = after(following(), { _tag: 'LagChanged', lagMs: 850 }, ended)
    expect(arms(at(600 + 6 * 850 - 1, asked, refused))).toMatchObject([{ soon: true }])
    expect(arms(at(600 + 6 * 850, asked, refused))).toEqual([])
  })

  it('goes on following if it hears the leader again, and no late answer makes it stand', () => {
    const heard = received(appendEntries({ term: 1, seq: 2 }))
    expect(after(following(), ended, heard, granted)).toMatchObject({ currentTerm: 1, role: { _tag: 'Follower', leader: n2 } })
  })

  it('does nothing for another server, as a leader, or without pre-votes', () => {
    const leading = leader()
    for (const server of [
      following(),
      { ...leading, settings: { ...leading.settings, ...settings } },
      following({ settings: { preVote: false } }),
    ])
      expect(on(server, { _tag: 'Ended', peer: server.role._tag === 'Follower' && server.settings.preVote ? n3 : n2 })).toEqual({
        server,
        effects: [],
      })
  })
})

describe('a follower without a leader', () => {
  const asks = (server: Server, peer: NodeId): boolean => sent(on(server, { _tag: 'Ended', peer })).length > 0

  it('asks at once if the process of its candidate ends', () => {
    const voted = after(following(), received(requestVote({ from: n3, term: 2, transfer: true })))
    expect([asks(voted, n3), asks(voted, n2)]).toEqual([true, false])
  })

  it('asks at once if it has not voted, and the process of any voter ends', () => {
    const undecided = follower({ T: 2, settings })
    expect([asks(undecided, n3), asks(undecided, n2), asks(undecided, nodeId('n9'))]).toEqual([true, true, false])
  })
})

describe('a follower that has not applied much of its log', () => {
  const log = Array<number>(1_025).fill(1)
  const behind = after(
    following({ log }),
    received(appendEntries({ term: 1, seq: 2, prevLogIndex: 1_025, prevLogTerm: 1, leaderCommit: 1_025 })),
  )
  const waiting = on(behind, ended)
  const again: RaftEvent = { _tag: 'ElectionTimedOut', generation: waiting.server.counters.electionTimer }

  it('lets the others ask, and agrees to them', () => {
    expect(waiting.effects).toMatchObject([{ _tag: 'ArmElectionTimer', soon: true }])
    const equal = received(preVote({ from: n3, term: 2, lastLogIndex: 1_025, lastLogTerm: 1 }))
    expect(sent(on(waiting.server, equal))).toMatchObject([{ voteGranted: true }])
  })

  it('asks when it has caught up, or after two of the longest election timeouts', () => {
    expect(sent(on(waiting.server, { _tag: 'Applied', index: logIndex(1) }, again))).toHaveLength(2)
    expect([sent(at(1_199, waiting.server, again)).length, sent(at(1_200, waiting.server, again)).length]).toEqual([0, 2])
  })

  it('lets them ask also after an election timeout', () => {
    expect(at(400, behind, { _tag: 'ElectionTimedOut', generation: behind.counters.electionTimer }).effects).toMatchObject([{ soon: true }])
  })
})

describe('a voter', () => {
  const wouldVote = (step: Step): unknown => sent(step).find(({ _tag }) => _tag === 'PreVoteReply')

  it('agrees only if it knows too that the leader’s process has ended, and then votes', () => {
    expect(wouldVote(on(following(), question))).toMatchObject({ voteGranted: false })
    expect(wouldVote(on(following(), { ...ended, waits: true }, question))).toMatchObject({ voteGranted: true })
    const vote = received(requestVote({ from: n3, term: 2 }))
    expect(sent(on(following(), vote))).toMatchObject([{ voteGranted: false }])
    expect(sent(on(following(), ended, vote))).toMatchObject([{ voteGranted: true }])
  })

  it('gives up its own question when it agrees, so that two that ask at once do not share the votes', () => {
    const step = on(following(), ended, received(preVote({ from: n3, term: 2, lastLogIndex: 1, lastLogTerm: 1 })))
    expect(arms(step)).toMatchObject([{ soon: true }])
    expect(after(step.server, granted)).toMatchObject({ currentTerm: 1, role: { _tag: 'Follower' } })
  })

  it('waits a whole timeout after it agrees, if it has heard the leader since its own question', () => {
    const step = at(10_000, after(following(), ended, received(appendEntries({ term: 1 }))), question)
    expect(sent(step)).toMatchObject([{ voteGranted: true }])
    expect(arms(step)).toEqual([])
  })

  it('gives up its own question when it votes, so that a late answer does not make it stand against its candidate', () => {
    const asking = after(following(), ended, received(preVoteReply({ from: n3, term: 2 })))
    const askingAgain = after(asking, { _tag: 'ElectionTimedOut', generation: asking.counters.electionTimer })
    const voted = after(askingAgain, received(requestVote({ from: n3, term: 2 })))
    const late = received(preVoteReply({ from: n3, term: 3, voteGranted: true }))
    expect(after(askingAgain, late)).toMatchObject({ currentTerm: 3, role: { _tag: 'Candidate' } })
    expect(after(voted, late)).toMatchObject({ currentTerm: 2, votedFor: n3, role: { _tag: 'Follower' } })
  })

  it('does not ask again soon if a late refusal comes after its vote', () => {
    const voted = after(following(), ended, received(requestVote({ from: n3, term: 2 })))
    expect(arms(on(voted, received(preVoteReply({ from: n3, term: 2 }))))).toEqual([])
  })

  it('refuses and stands if it asks too, the logs are equal and its name comes first', () => {
    const step = on(following(), ended, question)
    expect(wouldVote(step)).toMatchObject({ voteGranted: false, term: 2 })
    expect(step.server).toMatchObject({ currentTerm: 2, role: { _tag: 'Candidate' } })
  })

  it('asks again soon if that one is not enough, because its own question may be lost', () => {
    const step = on(following({ of: 5 }), ended, question)
    expect([wouldVote(step), arms(step), step.server.currentTerm]).toMatchObject([{ voteGranted: false }, [{ soon: true }], 1])
  })

  it('does not insist on its name after the longest election timeout, or against a later term', () => {
    const asking = after(following(), ended)
    expect(wouldVote(at(600, asking, question))).toMatchObject({ voteGranted: true })
    expect(wouldVote(on(asking, received(preVote({ from: n3, term: 3 }))))).toMatchObject({ voteGranted: true })
  })

  it('does not stick to a leader that asks for votes itself', () => {
    expect(wouldVote(on(following(), received(preVote({ from: n2, term: 3 }))))).toMatchObject({ voteGranted: true })
    expect(sent(on(following(), received(requestVote({ from: n2, term: 3 }))))).toMatchObject([{ voteGranted: true }])
  })

  it('refuses while its own vote is on its way to the disk, because its requests follow', () => {
    const standing = after(following(), ended, granted)
    const next = received(preVote({ from: n3, term: 3 }))
    expect(wouldVote(on(standing, next))).toMatchObject({ voteGranted: false })
    expect(wouldVote(on(standing, persisted(standing.writeProgress.written), next))).toMatchObject({ voteGranted: true })
  })

  it('asks again soon if the votes were shared', () => {
    const standing = after(following(), ended, granted)
    expect(arms(on(standing, received(requestVoteReply({ from: n3, term: 2 }))))).toMatchObject([{ soon: true }])
  })
})

describe('with leases', () => {
  const leases = { maxClockDrift: 0.1 }

  it('a follower neither asks nor agrees before its promise to the leader has ended', () => {
    const promised = after(following({ settings: { leases } }), ended)
    expect(promised.counters.leaderEndedAt).toBe(0)
    const again: RaftEvent = { _tag: 'ElectionTimedOut', generation: promised.counters.electionTimer }
    expect(at(299, promised, again).effects).toMatchObject([{ _tag: 'ArmElectionTimer', soon: true }])
    expect(sent(at(300, promised, again))).toHaveLength(2)
    expect(sent(at(299, promised, question))).toMatchObject([{ voteGranted: false }])
    expect(sent(at(300, promised, question))).toMatchObject([{ voteGranted: true }])
    expect(promised.id).toBe(n1)
  })
})
