import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { either } from 'fp-ts'
import { type Incarnation, logIndex, type NodeId, nodeId, term } from '../../../src/raft/ids.js'
import { membershipSentence } from '../../../src/raft/membershipRefusal.js'
import { isQuorum } from '../../../src/raft/quorum.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import {
  type Configuration,
  expelledIn,
  type Member,
  memberOf,
  members,
  noMembers,
  type Simple,
  voterSets,
  votersOnly,
} from '../../../src/raft/state/configuration.js'
import { isCaughtUp } from '../../../src/raft/rules/membership.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { commandEntry } from '../../../src/raft/state/entry.js'
import { changed, type MembershipChange, type NewMember } from '../../../src/raft/state/membershipChange.js'
import { fresh, restart, type Server } from '../../../src/raft/state/server.js'
import { defaultSettings, figure2Settings } from '../../../src/raft/settings.js'
import { printConfiguration } from '../../../src/raft/print.js'
import {
  after,
  appendEntriesReply,
  flush,
  heartbeatDue,
  leader,
  n1,
  n2,
  n3,
  n4,
  n5,
  on,
  persisted,
  progress,
  received,
  requestVoteReply,
  timeout,
} from '../servers.js'

const disk = (digit: number): Incarnation => String(digit).repeat(32) as Incarnation
const member = (id: NodeId, incarnation: Incarnation | null = null): Member => ({ id, incarnation })
const simple = (voters: ReadonlyArray<NodeId>, learners: ReadonlyArray<NodeId> = []): Simple => ({
  ...votersOnly(voters),
  learners: learners.map((id) => member(id)),
})

it('thesis §4.2.1: a server has caught up when one message can bring the rest', () => {
  const entries = ['a', 'b', 'c'].map((command) => commandEntry(term(1), new TextEncoder().encode(command)))
  const log = logFrom(leader().log.base, entries)
  const behind = progress(leader(), n2).with({ flow: 'Replicate', matchIndex: logIndex(1) })
  const withBounds = (maxEntriesPerMessage: number, maxInflightBytes: number): boolean =>
    isCaughtUp(behind, log, { ...defaultSettings, maxEntriesPerMessage, maxInflightBytes })
  expect([withBounds(2, 2), withBounds(1, 2), withBounds(2, 1)]).toEqual([true, false, false])
  expect(isCaughtUp(behind.with({ flow: 'Probe' }), log, defaultSettings)).toBe(false)
})

describe('the data directories that were removed for good', () => {
  const named: Simple = { ...votersOnly([]), voters: [n1, n2, n3].map((id, i) => member(id, disk(i + 1))) }
  const then = (before: Simple, change: MembershipChange): Configuration => either.toUnion(changed(before, change)) as Configuration

  it('are the latest 64', () => {
    const expelled = Array.from({ length: 64 }, (_, i) => String(i).padStart(32, 'f') as Incarnation)
    expect(expelledIn(then({ ...named, expelled }, { remove: [n1] }))).toEqual([...expelled.slice(1), disk(1)])
  })
})

describe('§6: the configuration after a change', () => {
  const before = simple([n1, n2, n3], [n4])
  const resultOf = (change: MembershipChange): string => {
    const next = changed(before, change)
    return either.isLeft(next) ? `${next.left.why} ${next.left.id}` : printConfiguration(next.right)
  }

  it.each<[string, MembershipChange, string]>([
    ['a learner joins', { add: [{ id: n5 }] }, 'n1 n2 n3 +n4 +n5'],
    ['a learner joins, and its disk is known', { add: [{ id: n5, incarnation: disk(5) }] }, 'n1 n2 n3 +n4 +n5'],
    ['a learner leaves', { remove: [n4] }, 'n1 n2 n3'],
    ['one voter more: one entry', { promote: [n4] }, 'n1 n2 n3 n4'],
    ['one voter less: one entry', { remove: [n1] }, 'n2 n3 +n4'],
    ['a voter becomes a learner', { demote: [n2] }, 'n1 n3 +n2 +n4'],
    ['one voter for another: joint', { promote: [n4], remove: [n1] }, 'n1 n2 n3 +n4 → n2 n3 n4'],
    ['a new disk under a known name', { remove: [n3], add: [{ id: n3, incarnation: disk(3) }] }, 'n1 n2 +n3 +n4'],
    ['a server that moves', { move: [{ id: n1 }] }, 'n1 n2 n3 +n4'],
    ['nothing', {}, 'NothingToChange null'],
    ['a name twice', { promote: [n4], remove: [n4] }, 'NamedTwice n4'],
    ['a name twice in a list', { add: [{ id: n5 }, { id: n5 }] }, 'NamedTwice n5'],
    ['a member again', { add: [{ id: n4 }] }, 'AlreadyMember n4'],
    ['a name that moves and leaves', { move: [{ id: n4 }], remove: [n4] }, 'NamedTwice n4'],
    ['an unknown name', { remove: [n5] }, 'NoMember n5'],
    ['an unknown name that moves', { move: [{ id: n5 }] }, 'NoMember n5'],
    ['a voter that is promoted', { promote: [n1] }, 'NoLearner n1'],
    ['a learner that is demoted', { demote: [n4] }, 'NoVoter n4'],
    ['no voter left', { remove: [n1, n2, n3] }, 'NoVoterLeft null'],
    ['a new disk and another voter', { remove: [n3], add: [{ id: n3 }], demote: [n1] }, 'ReplacedWithOthers null'],
    ['too many', { add: Array.from({ length: 2_000 }, (_, i) => ({ id: nodeId(`server-${i}`) })) }, 'TooLarge null'],
  ])('%s', (_, change, expected) => expect(resultOf(change)).toBe(expected))

  it('a name with the same data directory is not a new disk', () => {
    const named: Simple = { ...before, voters: [member(n1, disk(1)), member(n2), member(n3)] }
    expect(changed(named, { remove: [n1], add: [{ id: n1, incarnation: disk(1) }] })).toMatchObject({
      left: { why: 'AlreadyMember', id: n1 },
    })
  })

  it('a name with a new disk is reached where it was, unless the change says otherwise', () => {
    const at = (port: number) => ({ peerAddress: { host: '10.0.0.3', port }, clientAddress: { host: '10.0.0.3', port: port + 1 } })
    const placed: Simple = { ...before, voters: [member(n1), member(n2), { ...member(n3, disk(3)), ...at(1) }] }
    const learnerOf = (add: NewMember) => {
      const next = changed(placed, { remove: [n3], add: [add] })
      return either.isRight(next) && memberOf(next.right, n3)
    }
    expect(learnerOf({ id: n3 })).toEqual({ ...member(n3), ...at(1) })
    expect(learnerOf({ id: n3, incarnation: disk(4), ...at(5) })).toEqual({ ...member(n3, disk(4)), ...at(5) })
  })

  it('a server that moves keeps its data directory, and an address that is not given', () => {
    const [here, there] = [5, 9].map((port) => ({ host: '10.0.0.3', port }))
    const placed: Simple = { ...before, voters: [member(n1), member(n2), { ...member(n3, disk(3)), clientAddress: here! }] }
    const next = changed(placed, { move: [{ id: n3, peerAddress: there! }] })
    expect(next).toEqual(
      either.right({ ...placed, voters: [member(n1), member(n2), { ...member(n3, disk(3)), clientAddress: here, peerAddress: there }] }),
    )
  })

  /** The slow, obvious twin: each majority of one configuration shares a server with each majority of the other. */
  const overlap = (a: Configuration, b: Configuration): boolean => {
    const ids = [...new Set([...members(a), ...members(b)])]
    const sets = Array.from({ length: 2 ** ids.length }, (_, bits) => ids.filter((_id, i) => ((bits >> i) & 1) === 1))
    const majorities = (c: Configuration) => sets.filter((set) => isQuorum(voterSets(c), (id) => set.includes(id)))
    return majorities(a).every((one) => majorities(b).every((other) => one.some((id) => other.includes(id))))
  }

  it('each majority of a configuration shares a server with each majority of the next', async () => {
    const ids = [n1, n2, n3, n4, n5]
    const part = fc.subarray(ids)
    await fc.assert(
      fc.property(fc.subarray(ids, { minLength: 1 }), part, part, part, (voters, promoted, demoted, removed) => {
        const learners = ids.filter((id) => !voters.includes(id))
        const rest = ids.filter((id) => !removed.includes(id))
        const change = {
          promote: promoted.filter((id) => learners.includes(id) && rest.includes(id)),
          demote: demoted.filter((id) => voters.includes(id) && rest.includes(id)),
          remove: removed,
        }
        const old = simple(voters, learners)
        const next = changed(old, change)
        if (either.isLeft(next)) return
        const last = next.right._tag === 'Joint' ? next.right.new : next.right
        expect([overlap(old, next.right), overlap(next.right, last)]).toEqual([true, true])
      }),
      { numRuns: 200 },
    )
  })

  it('every refusal is a sentence of its own', () => {
    const reasons = [
      'NothingToChange',
      'NamedTwice',
      'NoMember',
      'AlreadyMember',
      'NoLearner',
      'NoVoter',
      'NoVoterLeft',
      'ReplacedWithOthers',
      'ReplacedLeader',
      'TooLarge',
    ] as const
    const sentences = reasons.map((why) => membershipSentence({ _tag: 'InvalidChange', why, id: n4 }))
    for (const sentence of sentences) expect(sentence).toMatch(/^[A-Zn].*\.$/)
    expect(new Set(sentences).size).toBe(reasons.length)
  })
})

const request = (change: MembershipChange, number = 7): RaftEvent => ({ _tag: 'MembershipRequested', request: number, change })
const ack = (from: NodeId, matchIndex: number, re: number, incarnation: Incarnation | null = null): RaftEvent => ({
  _tag: 'Received',
  message: appendEntriesReply({ from, re, term: 1, matchIndex }),
  incarnation,
})
/** n1 leads three servers in term 1; its no-op is committed. */
const leads = (): Server => {
  const elected = leader({ settings: { leaderNoop: true } })
  return after(elected, ack(n2, 1, 3), ack(n3, 1, 4))
}
const configurationOf = ({ log }: Server): string => printConfiguration(log.configuration)
/** Writes and sends everything, and lets these servers acknowledge it. */
const acknowledged = (server: Server, ...by: ReadonlyArray<NodeId>): Server => {
  const sent = after(server, flush, persisted(server.writeProgress.written))
  return by.reduce((reached, id) => after(reached, ack(id, sent.log.lastIndex, progress(sent, id).inflight.at(-1)?.seq ?? 0)), sent)
}
const refusalOf = (server: Server, change: MembershipChange) => {
  const refused = on(server, request(change)).effects.find(({ _tag }) => _tag === 'MembershipRefused')
  return refused?._tag === 'MembershipRefused' ? refused.refusal : null
}

describe('§6: a leader changes the members', () => {
  it('uses the configuration as soon as it is in the log: a learner gets the log at once', () => {
    const { server, effects } = on(leads(), request({ add: [{ id: n4 }] }))
    expect(effects).toContainEqual({
      _tag: 'ConfigurationAppended',
      request: 7,
      term: 1,
      index: 2,
      configuration: simple([n1, n2, n3], [n4]),
    })
    expect(progress(server, n4)).toMatchObject({ nextIndex: 3, matchIndex: 0, flow: 'Probe' })
    expect(on(server, flush).effects.flatMap((it) => (it._tag === 'Send' ? [it.message.to] : []))).toEqual([n2, n3, n4])
  })

  it('a learner does not count', () => {
    const changing = acknowledged(after(leads(), request({ add: [{ id: n4 }] })), n4)
    expect(changing.commitIndex).toBe(1)
    expect(acknowledged(changing, n2).commitIndex).toBe(2)
  })

  it('a joint configuration needs both majorities, and the new one follows when it is committed', () => {
    const with45 = acknowledged(after(leads(), request({ add: [{ id: n4 }, { id: n5 }] })), n2, n3, n4, n5)
    const joint = after(with45, request({ promote: [n4, n5], remove: [n2, n3] }))
    expect(configurationOf(joint)).toBe('n1 n2 n3 +n4 +n5 → n1 n4 n5')
    expect(acknowledged(joint, n4, n5).commitIndex).toBe(2)
    expect(acknowledged(joint, n2, n3).commitIndex).toBe(2)
    const done = acknowledged(joint, n4, n2)
    expect(done.commitIndex).toBe(3)
    expect(configurationOf(done)).toBe('n1 n4 n5')
    expect(done.role._tag === 'Leader' && done.role.followers.map(({ id }) => id)).toEqual([n4, n5])
  })

  it('a leader that leaves does not count itself, and steps down when its removal is committed', () => {
    const leaving = acknowledged(after(leads(), request({ remove: [n1] })), n2)
    expect(leaving).toMatchObject({ commitIndex: 1, role: { _tag: 'Leader' } })
    const left = acknowledged(leaving, n3)
    expect(left).toMatchObject({ commitIndex: 2, role: { _tag: 'Follower' } })
    expect(after(left, timeout(left.counters.electionTimer)).role._tag).toBe('Follower')
  })

  it('thesis §4.2.2: a server that its own latest configuration does not name stands until that one is committed', () => {
    const leaving = after(leads(), request({ remove: [n1] }))
    const restarted = after(restart(n1, leaving.settings, { ...leaving, snapshot: null }), { _tag: 'Started' })
    const stands = after(restarted, timeout(1), persisted(1), received(requestVoteReply({ from: n2, re: 1, term: 2, voteGranted: true })))
    expect(stands.role._tag).toBe('Candidate') // it does not count its own vote
    expect(after(stands, received(requestVoteReply({ from: n3, re: 2, term: 2, voteGranted: true }))).role._tag).toBe('Leader')
  })

  it.each([1, 3])('a new leader completes a joint configuration that it finds, with commit index %i', (commitIndex) => {
    const log = after(leads(), request({ demote: [n2, n3] })).log
    expect(log.configuration._tag).toBe('Joint')
    const found = { currentTerm: term(1), votedFor: n1, log, commitIndex: logIndex(commitIndex), snapshot: null }
    const restarted = after(restart(n1, { ...figure2Settings, leaderNoop: true }, found), { _tag: 'Started' })
    const vote = received(requestVoteReply({ from: n2, re: 1, term: 2, voteGranted: true }))
    const again = after(restarted, timeout(1), persisted(1), vote, persisted(2))
    expect(again.role._tag).toBe('Leader')
    const noop = received(appendEntriesReply({ from: n2, re: 3, term: 2, matchIndex: 3 }))
    expect(configurationOf(after(again, noop))).toBe('n1 +n2 +n3')
  })

  it('a snapshot carries the configuration', () => {
    const changing = acknowledged(after(leads(), request({ add: [{ id: n4 }] })), n2)
    const taken = on(changing, { _tag: 'SnapshotTaken', index: logIndex(2), data: new Uint8Array(1) })
    expect(taken.effects).toContainEqual(
      expect.objectContaining({ base: { index: 2, term: 1, configuration: simple([n1, n2, n3], [n4]) } }),
    )
  })

  it('a server that was made to join knows no members, and never stands', () => {
    const joined = restart(n4, defaultSettings, fresh(logFrom({ index: logIndex(0), term: term(0), configuration: noMembers })))
    const late = on(joined, { _tag: 'Started' }, timeout(1))
    expect(late.effects).toEqual([{ _tag: 'ArmElectionTimer', generation: 2 }])
  })
})

describe('§6: a leader refuses', () => {
  it.each<[string, () => Server, MembershipChange, object]>([
    [
      'a change at a server that does not lead',
      () => after(leads(), received(requestVoteReply({ from: n2, re: 9, term: 2 }))),
      { remove: [n3] },
      { _tag: 'NotLeader', leader: null },
    ],
    [
      'a change while one is in flight',
      () => after(leads(), request({ remove: [n3] })),
      { remove: [n2] },
      { _tag: 'ChangeInFlight', index: 2 },
    ],
    [
      'a change before an entry of its term is committed',
      () => leader({ settings: { leaderNoop: true } }),
      { remove: [n3] },
      { _tag: 'TermNotCommitted' },
    ],
    [
      'a learner that has nothing',
      () => acknowledged(after(leads(), request({ add: [{ id: n4 }] })), n2),
      { promote: [n4] },
      { _tag: 'NotCaughtUp', id: n4, matchIndex: 0, lastIndex: 2 },
    ],
    [
      'a learner that answers a heartbeat, and has stored nothing',
      () => {
        const added = acknowledged(after(leads(), request({ add: [{ id: n4 }] })), n2)
        return after(added, received(appendEntriesReply({ from: n4, re: progress(added, n4).inflight.at(-1)!.seq, matchIndex: 0 })))
      },
      { promote: [n4] },
      { _tag: 'NotCaughtUp', id: n4, matchIndex: 0, lastIndex: 2 },
    ],
    [
      'a new data directory for itself',
      leads,
      { remove: [n1], add: [{ id: n1 }] },
      { _tag: 'InvalidChange', why: 'ReplacedLeader', id: n1 },
    ],
    [
      'a configuration for which the log has no room',
      () => ({ ...leads(), settings: { ...leads().settings, maxLogBytes: 100 } }),
      { remove: [n3] },
      { _tag: 'Overloaded', limit: 'maxLogBytes' },
    ],
  ])('%s', (_, server, change, refusal) => {
    const before = server()
    expect(refusalOf(before, change)).toEqual(refusal)
    expect(after(before, request(change)).log).toBe(before.log)
  })

  it.each<[string, MembershipChange]>([
    ['remove', { remove: [n2] }],
    ['remove the leader', { remove: [n1] }],
    ['demote', { demote: [n2] }],
    ['readmit', { remove: [n2], add: [{ id: n2 }] }],
  ])('to take a voter away if no majority of the others answers: %s', (_, change) => {
    let quietLater = leads()
    for (let beats = 0; beats < 3; beats++) {
      const sent = after(quietLater, heartbeatDue(quietLater.counters.heartbeat))
      quietLater = after(sent, ack(n2, 1, progress(sent, n2).inflight.at(-1)!.seq))
    }
    const neverHeard = after(leader({ settings: { leaderNoop: true } }), ack(n2, 1, 3))
    for (const server of [quietLater, neverHeard]) {
      expect(refusalOf(server, change)).toEqual({ _tag: 'NoMajorityAnswers', missing: [n3] })
      expect(refusalOf(server, { ...change, force: true })).toBeNull()
      expect(refusalOf(server, { remove: [n3] })).toBeNull()
      expect(refusalOf(leads(), change)?._tag).not.toBe('NoMajorityAnswers')
    }
  })

  it('a joint configuration if the log has no space for the new one after it', () => {
    const several = { remove: [n2, n3] }
    const { bytes } = leads().log
    const joint = after(leads(), request(several)).log.bytes - bytes
    const withRoomFor = (maxLogBytes: number): Server => ({ ...leads(), settings: { ...leads().settings, maxLogBytes } })
    expect(refusalOf(withRoomFor(bytes + 2 * joint - 1), several)).toEqual({ _tag: 'Overloaded', limit: 'maxLogBytes' })
    expect(refusalOf(withRoomFor(bytes + 2 * joint), several)).toBeNull()
  })

  it('if leaders open their term without a no-op, the first change appends one', () => {
    const quiet = leader()
    expect(refusalOf(quiet, { remove: [n3] })).toEqual({ _tag: 'TermNotCommitted' })
    expect(on(quiet, request({ remove: [n3] })).effects).toContainEqual({ _tag: 'ScheduleFlush' })
    const opened = acknowledged(after(quiet, request({ remove: [n3] })), n2)
    expect([...opened.log].map(({ kind }) => kind)).toEqual(['noop'])
    expect(refusalOf(opened, { remove: [n3] })).toBeNull()
  })
})

describe('progress belongs to a data directory', () => {
  const learner = acknowledged(after(leads(), request({ add: [{ id: n4 }] })), n2)

  it('the first answer reports the data directory of a learner that was added only by its name', () => {
    const reported = after(learner, flush, ack(n4, 2, learner.counters.messages, disk(4)))
    expect(progress(reported, n4)).toMatchObject({ incarnation: disk(4), matchIndex: 2 })
    const voter = after(reported, request({ promote: [n4] })).log.configuration as Simple
    expect(voter.voters).toContainEqual(member(n4, disk(4)))
  })

  it('progress of another one does not count for it', () => {
    const reported = after(learner, ack(n4, 2, learner.counters.messages, disk(4)), ack(n4, 0, learner.counters.messages, disk(5)))
    expect(progress(reported, n4)).toMatchObject({ incarnation: disk(5), matchIndex: 0 })
  })

  it('a name that is removed and added in one change begins again', () => {
    expect(progress(leads(), n3).matchIndex).toBe(1)
    const replaced = after(leads(), request({ remove: [n3], add: [{ id: n3, incarnation: disk(3) }] }))
    expect(progress(replaced, n3)).toMatchObject({ incarnation: disk(3), matchIndex: 0 })
  })

  it('a cluster with data directories promotes no server whose own is unknown', () => {
    const named = { ...learner, incarnation: disk(1) }
    const caughtUp = after(named, ack(n4, 2, learner.counters.messages))
    expect(refusalOf(caughtUp, { promote: [n4] })).toEqual({ _tag: 'UnknownIncarnation', id: n4 })
  })
})
