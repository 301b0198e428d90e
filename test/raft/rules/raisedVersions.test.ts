import { describe, expect, it } from '@jest/globals'
import {
  type Configuration,
  type Simple,
  stateMachineVersionOf,
  votersOnly,
  withIncarnations,
} from '../../../src/raft/state/configuration.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import { type Incarnation, logIndex, type NodeId, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { configurationEntry } from '../../../src/raft/state/entry.js'
import type { Message } from '../../../src/raft/messages.js'
import type { LastRun } from '../../../src/raft/state/runs.js'
import { restart, type Server } from '../../../src/raft/state/server.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import { commonVersions, newestVersion, type Versions } from '../../../src/raft/state/version.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  flush,
  follower,
  heartbeatDue,
  leader,
  n1,
  n2,
  n3,
  n4,
  on,
  persisted,
  proposed,
  received,
  requestVoteReply,
  timeout,
  transferRequested,
} from '../servers.js'

/*
 * The servers of a cluster are replaced one after another (docs/inside/design.md). n1 leads, and its state machine
 * knows commands up to version 3. The others report their versions with their runs.
 */

const disk = (id: NodeId): Incarnation => id.charCodeAt(1).toString(16).padStart(32, '0') as Incarnation
const names = [n1, n2, n3].map((id) => ({ id, incarnation: disk(id) }))
const old: Simple = withIncarnations({ ...votersOnly([n1, n2, n3]), version: 1 }, names) as Simple
const running = (id: NodeId, versions: Versions = {}, written = 0): LastRun => ({
  id,
  incarnation: disk(id),
  run: { number: 1, nonce: disk(id), found: 0, written, ...versions },
})
const heard = (id: NodeId, versions: Versions): RaftEvent => ({ _tag: 'RunHeard', heard: running(id, versions, 9) })
const from = (message: Message): RaftEvent => ({ _tag: 'Received', message, incarnation: disk(message.from) })

/** n1 leads in term 1. Its no-op is committed, by default. */
const leading = (others: Readonly<Record<string, Versions>>, { configuration = old as Configuration, commits = true } = {}): Server => {
  const lastRuns = [n2, n3].flatMap((id) => (others[id] === undefined ? [] : [running(id, others[id])]))
  const log = logFrom({ index: logIndex(0), term: term(0), configuration })
  const recovered = { incarnation: disk(n1), currentTerm: term(0), votedFor: null, commitIndex: logIndex(0), log, snapshot: null, lastRuns }
  const settings = { ...figure2Settings, stateMachineVersion: 3 }
  const elected = after(
    restart(n1, settings, recovered),
    { _tag: 'Started' },
    timeout(1),
    persisted(1),
    from(requestVoteReply({ from: n2, voteGranted: true })),
    persisted(2),
  )
  const matched = from(appendEntriesReply({ from: n2, re: elected.counters.messages - 1, matchIndex: 1 }))
  return commits ? after(elected, matched) : elected
}
const beat = (server: Server): Server => after(server, heartbeatDue(server.counters.heartbeat))
/** The cluster version, and the version of its commands. */
const versions = ({ log: { configuration } }: Server) =>
  configuration._tag === 'Joint' ? null : [configuration.version, stateMachineVersionOf(configuration)]

describe('the versions of a cluster', () => {
  const newest = { version: newestVersion, stateMachineVersion: 3 }

  it('rise with a heartbeat once every member knows them, in one entry', () => {
    const raised = beat(leading({ n2: newest, n3: newest }))
    expect(versions(raised)).toEqual([newestVersion, 3])
    expect(raised.log.lastIndex).toBe(2)
    expect(beat(raised).log).toBe(raised.log)
  })

  it.each([
    ['one server had an older release, with which it cannot return', { n2: newest, n3: {} }, [9, 1]],
    ['one server has the last release', { n2: newest, n3: { ...newest, version: 9 } }, [9, 3]],
    ['one server was never heard', { n2: newest }, [9, 1]],
    ['one state machine is older', { n2: newest, n3: { ...newest, stateMachineVersion: 2 } }, [newestVersion, 2]],
    [
      'later builds run too',
      { n2: { version: 99, stateMachineVersion: 9 }, n3: { version: 99, stateMachineVersion: 9 } },
      [newestVersion, 3],
    ],
  ])('are the lowest that a member knows: %s', (_, others, expected) => {
    expect(versions(beat(leading(others)))).toEqual(expected)
  })

  it('rise when the last old server comes back with a newer state machine', () => {
    const mixed = beat(leading({ n2: newest, n3: {} }, { configuration: { ...old, version: newestVersion } }))
    expect(versions(beat(after(mixed, heard(n3, newest))))).toEqual([newestVersion, 3])
  })

  it('never go down', () => {
    const configuration = { ...old, version: newestVersion, stateMachineVersion: 2 }
    expect(versions(beat(leading({ n2: {}, n3: {} }, { configuration })))).toEqual([newestVersion, 2])
  })

  it('rise under steady load too, where flushes replace the heartbeats', () => {
    const server = leading({ n2: newest, n3: newest })
    const idle = after(server, ...[n2, n3].map((id) => from(appendEntriesReply({ from: id, re: server.counters.messages, matchIndex: 1 }))))
    expect(versions(after(idle, proposed(1, 'x'), flush))).toEqual([newestVersion, 3])
  })

  it('wait until a leader has committed an entry of its own term, and until a transfer has ended', () => {
    const others = { n2: newest, n3: newest }
    expect(versions(beat(leading(others, { commits: false })))).toEqual([1, 1])
    expect(versions(beat(after(leading(others), transferRequested(n3))))).toEqual([1, 1])
  })

  it('wait while a change of the members is in flight', () => {
    const server = after(leading({ n2: newest, n3: newest }), { _tag: 'MembershipRequested', request: 1, change: { add: [{ id: n4 }] } })
    expect(versions(beat(server))).toEqual([1, 1])
  })

  it('count a learner that was added by its name alone, once the configuration names its data directory', () => {
    const configuration = { ...old, learners: [{ id: n4, incarnation: null }] }
    const server = leading({ n2: newest, n3: newest }, { configuration })
    const answered = after(server, from(appendEntriesReply({ from: n4, re: server.counters.messages })))
    const named = beat(answered)
    expect(named.log.configuration).toMatchObject({ learners: [{ id: n4, incarnation: disk(n4) }] })
    const committed = after(
      named,
      persisted(named.writeProgress.written),
      from(appendEntriesReply({ from: n2, re: named.counters.messages, matchIndex: 2 })),
    )
    expect(versions(beat(after(committed, heard(n4, newest))))).toEqual([newestVersion, 3])
  })

  it('are those of the leader where storages have no incarnations, since the others cannot know theirs', () => {
    const unnamed = leader({ settings: { stateMachineVersion: 3, leaderNoop: true } })
    expect(versions(beat(after(unnamed, received(appendEntriesReply({ matchIndex: 1 })))))).toEqual([newestVersion, 3])
  })

  it('are the lowest of all', () => {
    expect(commonVersions([{ version: 9 }, { version: 10, stateMachineVersion: 5 }])).toEqual({ version: 9, stateMachineVersion: 1 })
  })
})

describe('a server whose state machine is older than the commands of the cluster', () => {
  it('stops before it applies one, and says what to run', () => {
    const raised = configurationEntry(term(1), { ...votersOnly([n1, n2, n3]), stateMachineVersion: 3 })
    const server = after(
      follower({ T: 1, settings: { stateMachineVersion: 2 } }),
      received(appendEntries({ term: 1, entries: [raised] })),
      persisted(1),
    )
    expect(() => on(server, received(appendEntries({ term: 1, seq: 2, prevLogIndex: 1, prevLogTerm: 1, leaderCommit: 1 })))).toThrow(
      'Entry 1 belongs to a cluster whose commands have version 3, and the state machine here knows version 2: run a build of your program',
    )
  })
})
