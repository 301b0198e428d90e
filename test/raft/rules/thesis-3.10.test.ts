import { describe, expect, it } from '@jest/globals'
import type { RaftEvent } from '../../../src/raft/event.js'
import { logIndex, maxTerm, type NodeId, term } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Message } from '../../../src/raft/messages.js'
import { transferInProgress } from '../../../src/raft/rules/shared.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import type { LeaderDraft, Server } from '../../../src/raft/state/server.js'
import { draftOf, fresh, restart } from '../../../src/raft/state/server.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import type { Step } from '../../../src/raft/step.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  candidate,
  flush,
  follower,
  heartbeatDue,
  installSnapshot,
  leader,
  n1,
  n2,
  n3,
  n4,
  on,
  out,
  persisted,
  preVote,
  progress,
  proposed,
  received,
  requestVote,
  requestVoteReply,
  scheduleFlush,
  send,
  timeoutNow,
  transferRequested,
} from '../servers.js'

/*
 * Thesis §3.10, leadership transfer: the leader stops accepting commands, brings the target's log up to date, and sends
 * it TimeoutNow. If the target does not take over within about an election timeout, the leader accepts commands again.
 */

const at = (ms: number, server: Server, ...events: ReadonlyArray<RaftEvent>): Step =>
  events.reduce<Step>((stepped, event) => checkedStep(stepped.server, event, ms), { server, effects: [] })
const messagesOf = ({ effects }: Step): ReadonlyArray<Message> =>
  effects.flatMap((effect) => (effect._tag === 'Send' ? [effect.message] : []))
const toldOf = (step: Step) => messagesOf(step).filter(({ _tag }) => _tag === 'TimeoutNow')
const tagsOf = ({ effects }: Step) => effects.map(({ _tag }) => _tag)
const heartbeat = (ms: number, server: Server) => at(ms, server, heartbeatDue(server.counters.heartbeat))
const transferOf = ({ role }: Server) => (role._tag === 'Leader' ? role.transfer : undefined)
const hasToldToStand = ({ role }: Server) => role._tag === 'Leader' && role.hasToldToStand

/** A follower's answer to the last request: it has the whole log. */
const acknowledges = (from: NodeId, server: Server): RaftEvent => {
  const re = progress(server, from).inflight.at(-1)?.seq ?? 0
  return received(appendEntriesReply({ from, re, term: server.currentTerm, matchIndex: server.log.lastIndex }))
}

/** n1 leads. Its followers have answered, and have its whole log. */
const calm = (of = 3): Server => {
  const leads = after(leader({ of }), proposed(1, 'x'), persisted(2), flush)
  return [n2, n3].reduce((now, from) => after(now, acknowledges(from, now)), leads)
}
/** The same, with one more command that n2 and n3 lack. */
const ahead = (): Server => after(calm(), proposed(2, 'y'), persisted(3), flush)

describe('a leader that is asked to hand over', () => {
  it('notifies a server that has its whole log to stand, at once', () => {
    const { server, effects } = on(calm(), transferRequested(n2, 7))
    const seq = server.counters.messages
    expect(effects).toEqual([{ _tag: 'TransferStarted', request: 7, to: n2 }, send(timeoutNow({ ...out, seq })), scheduleFlush])
    expect(transferOf(server)).toEqual({ to: n2, request: 7, since: 0, told: true })
  })

  it('first brings the log of the server up to date', () => {
    const started = on(ahead(), transferRequested(n2))
    expect(tagsOf(started)).toEqual(['TransferStarted', 'ScheduleFlush'])
    const answered = on(started.server, acknowledges(n2, started.server))
    expect(toldOf(answered)).toEqual([timeoutNow({ ...out, seq: answered.server.counters.messages })])
  })

  it('does not report it after an answer of another server, or about a part of the log', () => {
    const { server } = on(ahead(), transferRequested(n2))
    expect(toldOf(on(server, acknowledges(n3, server)))).toEqual([])
    const less = received(appendEntriesReply({ from: n2, re: server.counters.messages, matchIndex: 1 }))
    expect(toldOf(on(server, less))).toEqual([])
  })

  it('does the same if a snapshot brought the log', () => {
    const behind = after(ahead(), transferRequested(n2))
    const whole = { from: n2, re: behind.counters.messages, matchIndex: behind.log.lastIndex } as const
    expect(toldOf(on(behind, received(appendEntriesReply(whole))))).toHaveLength(1)
  })

  it('chooses the voter that has most of its log', () => {
    const server = ahead()
    const n3Has = after(server, acknowledges(n3, server))
    expect(transferOf(after(n3Has, transferRequested()))).toMatchObject({ to: n3, told: true })
  })

  it('of equal voters it chooses the first by name', () => {
    expect(transferOf(after(calm(), transferRequested()))).toMatchObject({ to: n2 })
  })

  it('chooses no voter that is silent', () => {
    const silent = [0, 0, 0].reduce((server) => {
      const beaten = heartbeat(0, server).server
      return after(beaten, acknowledges(n3, beaten))
    }, calm())
    expect(transferOf(after(silent, transferRequested()))).toMatchObject({ to: n3 })
    expect(on(silent, transferRequested(n2, 4)).effects).toEqual([
      { _tag: 'TransferRefused', request: 4, refusal: { _tag: 'NoAnswer', to: n2 } },
    ])
  })
})

describe('it is refused', () => {
  const refusal = (server: Server, to: NodeId | null = null) => {
    const step = on(server, transferRequested(to))
    expect(step.server).toBe(server)
    const [effect, ...others] = step.effects
    expect(others).toEqual([])
    return effect?._tag === 'TransferRefused' ? effect.refusal : effect
  }

  it('by a server that does not lead, which names the leader', () => {
    expect(refusal(follower())).toEqual({ _tag: 'NotLeader', leader: null })
    expect(refusal(after(follower(), received(appendEntries({}))))).toEqual({ _tag: 'NotLeader', leader: n2 })
    expect(refusal(candidate())).toEqual({ _tag: 'NotLeader', leader: null })
  })

  it('to the leader itself', () => {
    expect(refusal(calm(), n1)).toEqual({ _tag: 'LeadsAlready' })
  })

  it('to a server that is not a voter', () => {
    expect(refusal(calm(), n4)).toEqual({ _tag: 'NotVoter', to: n4 })
    expect(refusal(withLearner(), n3)).toEqual({ _tag: 'NotVoter', to: n3 })
  })

  it('if there is no other voter', () => {
    expect(refusal(leader({ of: 1 }))).toEqual({ _tag: 'NoAnswer', to: null })
    expect(transferOf(after(withLearner(), transferRequested()))).toMatchObject({ to: n2 })
  })

  it('while another one is in flight', () => {
    expect(refusal(after(calm(), transferRequested(n2)), n3)).toEqual({ _tag: 'Transferring', to: n2 })
  })
})

/** n1 leads the voter n2 and the learner n3. */
const withLearner = (): Server => {
  const configuration = { ...votersOnly([n1, n2]), learners: [{ id: n3, incarnation: null }] }
  const disk = fresh(logFrom({ index: logIndex(0), term: term(0), configuration }))
  const started = after(restart(n1, { ...figure2Settings, leaderNoop: false }, disk), { _tag: 'Started' })
  return after(
    started,
    { _tag: 'ElectionTimedOut', generation: 1 },
    persisted(1),
    received(requestVoteReply({ from: n2, voteGranted: true })),
  )
}

describe('while a transfer is in progress', () => {
  const handing = () => after(ahead(), transferRequested(n2))

  it('commands are refused, and nothing is appended', () => {
    const before = handing()
    const { server, effects } = on(before, proposed(9, 'z'))
    expect(effects).toEqual([{ _tag: 'Refused', request: 9, appended: 0, refusal: { _tag: 'Transferring', to: n2 } }])
    expect(server).toBe(before)
  })

  it('a change of the members is refused, and nothing is appended', () => {
    const before = handing()
    const change = { demote: [n3] }
    const { server, effects } = on(before, { _tag: 'MembershipRequested', request: 3, change })
    expect(effects).toEqual([{ _tag: 'MembershipRefused', request: 3, refusal: { _tag: 'Transferring', to: n2 } }])
    expect(server).toBe(before)
    expect(transferInProgress(draftOf(handing()) as LeaderDraft)).toEqual({ _tag: 'Transferring', to: n2 })
    expect(transferInProgress(draftOf(calm()) as LeaderDraft)).toBeNull()
  })

  it('the leader still replicates, commits and sends heartbeats', () => {
    const step = heartbeat(100, handing())
    expect(messagesOf(step).map(({ _tag, to }) => `${_tag} ${to}`)).toEqual(['AppendEntries n2', 'AppendEntries n3'])
    const committed = after(step.server, acknowledges(n3, step.server))
    expect(committed.commitIndex).toBe(2)
  })

  it('each heartbeat notifies the target again: the message may be lost', () => {
    const reported = after(calm(), transferRequested(n2))
    const step = heartbeat(100, reported)
    expect(messagesOf(step).map(({ _tag, to }) => `${_tag} ${to}`)).toEqual(['AppendEntries n2', 'AppendEntries n3', 'TimeoutNow n2'])
    expect(toldOf(on(reported, acknowledges(n2, reported)))).toEqual([])
  })
})

describe('the end of a transfer', () => {
  it('comes after the longest election timeout: the leader takes commands again', () => {
    const max = figure2Settings.electionTimeoutMs.max
    const started = at(1_000, calm(), transferRequested(n2, 7)).server
    const waits = heartbeat(1_000 + max - 1, started)
    expect(transferOf(waits.server)).toMatchObject({ to: n2 })
    const ended = heartbeat(1_000 + max, waits.server)
    expect(ended.effects).toContainEqual({ _tag: 'TransferTimedOut', request: 7, to: n2 })
    expect(toldOf(ended)).toEqual([])
    expect(transferOf(ended.server)).toBeNull()
    expect(tagsOf(on(ended.server, proposed(9, 'z')))).toContain('Appended')
  })

  it('comes at once if the process of the target has ended, and not if that of another server has', () => {
    const started = at(1_000, calm(), transferRequested(n2, 7)).server
    expect(at(1_001, started, { _tag: 'Ended', peer: n3 })).toEqual({ server: started, effects: [] })
    const ended = at(1_001, started, { _tag: 'Ended', peer: n2 })
    expect(ended.effects).toEqual([{ _tag: 'TransferTimedOut', request: 7, to: n2 }])
    expect(tagsOf(on(ended.server, proposed(9, 'z')))).toContain('Appended')
  })

  it('also comes if flushes replace the heartbeats', () => {
    const started = after(ahead(), transferRequested(n2, 7))
    const answered = after(started, acknowledges(n2, started))
    const both = after(answered, acknowledges(n3, answered))
    const ended = at(600, both, flush)
    expect(tagsOf(ended)).toEqual(['ArmHeartbeat', 'Send', 'Send', 'TransferTimedOut'])
  })

  it('comes with a newer term: the leader votes for the target, although it has just heard a quorum', () => {
    const leads = after(leader({ settings: { checkQuorum: true } }), transferRequested(n2))
    const stands = { from: n2, term: 2, lastLogIndex: 0, lastLogTerm: 0 }
    const { server, effects } = on(leads, received(requestVote({ ...stands, transfer: true })))
    expect(server).toMatchObject({ currentTerm: 2, votedFor: n2, role: { _tag: 'Follower' } })
    expect(tagsOf({ server, effects })).not.toContain('TransferTimedOut')
    expect(on(leads, received(requestVote({ ...stands, transfer: false }))).server.currentTerm).toBe(1)
  })

  it('prevents leases for the rest of the term, because a server was asked to stand', () => {
    expect(hasToldToStand(after(ahead(), transferRequested(n2)))).toBe(false)
    const ended = heartbeat(600, after(calm(), transferRequested(n2))).server
    expect(transferOf(ended)).toBeNull()
    expect(hasToldToStand(ended)).toBe(true)
    expect(hasToldToStand(after(ended, proposed(9, 'z'), flush))).toBe(true)
  })
})

describe('a server that is asked to stand', () => {
  const settings = { preVote: true, checkQuorum: true }
  const follows = () => after(follower({ log: [1, 1], settings }), received(appendEntries({ prevLogIndex: 2, prevLogTerm: 1 })))

  it('stands at once, asks no other server first, and says that its leader wants it', () => {
    const { server, effects } = on(follows(), received(timeoutNow()))
    expect(server).toMatchObject({ currentTerm: 2, votedFor: n1, role: { _tag: 'Candidate' } })
    const asked = { from: n1, term: 2, lastLogIndex: 2, lastLogTerm: 1, transfer: true }
    expect(effects.filter(({ _tag }) => _tag === 'Send')).toEqual([
      send(requestVote({ ...asked, to: n2, seq: 1 }), 1),
      send(requestVote({ ...asked, to: n3, seq: 2 }), 1),
    ])
  })

  it('a second message changes nothing', () => {
    const stands = after(follows(), received(timeoutNow()))
    expect(after(stands, received(timeoutNow({ seq: 2 })))).toBe(stands)
  })

  it.each([
    ['of an older term', follows, timeoutNow({ term: 0 })],
    ['of a server that it does not follow', follows, timeoutNow({ from: n3 })],
    ['of its former leader', () => after(follows(), received(appendEntries({ from: n3, term: 2 }))), timeoutNow()],
    ['while it knows no leader', () => follower({ log: [1, 1], settings }), timeoutNow()],
    [
      'while it is a candidate',
      () => after(candidate({ log: [1], T: 2, settings: { ...settings, preVote: false } })),
      timeoutNow({ term: 2 }),
    ],
    ['while it leads', () => leader({ settings: { checkQuorum: true } }), timeoutNow()],
    [
      'in the last term that disk and wire can hold',
      () => after(follower({ T: maxTerm, settings }), received(appendEntries({ term: maxTerm }))),
      timeoutNow({ term: maxTerm }),
    ],
  ])('does not stand: %s', (_, given, message) => {
    const server = given()
    expect(after(server, received(message))).toBe(server)
  })

  it('of a newer term it adopts the term, but does not stand: it has not heard of that leader', () => {
    expect(after(follows(), received(timeoutNow({ term: 2 })))).toMatchObject({
      currentTerm: 2,
      votedFor: null,
      role: { _tag: 'Follower' },
    })
  })

  it('does not stand if it has no vote', () => {
    const configuration = { ...votersOnly([n2, n3]), learners: [{ id: n1, incarnation: null }] }
    const learner = after(
      restart(n1, figure2Settings, fresh(logFrom({ index: logIndex(0), term: term(0), configuration }))),
      { _tag: 'Started' },
      received(appendEntries({})),
    )
    expect(after(learner, received(timeoutNow()))).toBe(learner)
  })
})

describe('the other voters', () => {
  const settings = { preVote: true, checkQuorum: true }
  const hears = () => after(follower({ settings, T: 1 }), received(appendEntries({})))
  const stands = { from: n3, term: 2, lastLogIndex: 0, lastLogTerm: 0 }

  it('vote for a candidate that its leader asked to stand, although they hear that leader', () => {
    expect(after(hears(), received(requestVote({ ...stands, transfer: true })))).toMatchObject({ currentTerm: 2, votedFor: n3 })
  })

  it('refuse any other candidate, and the question before an election', () => {
    expect(after(hears(), received(requestVote({ ...stands, transfer: false })))).toMatchObject({ currentTerm: 1, votedFor: null })
    expect(messagesOf(on(hears(), received(preVote({ ...stands }))))).toMatchObject([{ voteGranted: false }])
  })
})

describe('a follower that got its log with a snapshot', () => {
  it('hears of its leader with it, and obeys that leader', () => {
    const behind = after(follower({ T: 1 }), received(installSnapshot({ done: false, data: 'x' })))
    expect(after(behind, received(timeoutNow())).role._tag).toBe('Candidate')
  })
})
