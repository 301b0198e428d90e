import { describe, expect, it } from '@jest/globals'
import type { RaftEvent } from '../../src/raft/event.js'
import { logIndex, term } from '../../src/raft/ids.js'
import { checkedStep } from '../../src/raft/invariants.js'
import { figure2Settings } from '../../src/raft/settings.js'
import { restart, type Server } from '../../src/raft/state/server.js'
import type { Durations } from '../../streams/server/metrics/durations.js'
import { counting, metricsOf } from '../../streams/server/metrics/metrics.js'
import { Observed } from '../../streams/server/life/observed.js'
import {
  appendEntries,
  appendEntriesReply,
  applied,
  entries,
  flush,
  follower,
  installSnapshot,
  leader,
  n1,
  n2,
  n3,
  persisted,
  proposed,
  received,
  requestVote,
  requestVoteReply,
  snapshotStored,
  snapshotTaken,
  timeout,
} from '../raft/servers.js'

/** A server whose steps are counted. Each event comes with its time. */
const counted = (first: Server) => {
  const { watch, counts } = counting()
  let server = first
  return {
    happen: (...events: ReadonlyArray<readonly [at: number, event: RaftEvent]>) => {
      for (const [at, event] of events) {
        const before = server
        const { server: after, effects } = checkedStep(before, event, at)
        watch({ at, event, before, after, effects })
        server = after
      }
      return counts()
    },
    now: () => server,
  }
}

/** How many, and how long all of them together. */
const sum = ({ count, sumMs }: Durations): readonly [count: number, sumMs: number] => [count, sumMs]

describe('what a server counts', () => {
  it('each election that it stands in, and each that it wins', () => {
    const { happen } = counted(follower())
    expect(happen([0, timeout(1)], [1, persisted(1)])).toMatchObject({ electionsStarted: 1, electionsWon: 0 })
    expect(happen([2, timeout(2)], [3, persisted(2)])).toMatchObject({ electionsStarted: 2, electionsWon: 0 })
    expect(happen([4, received(requestVoteReply({ re: 3, term: 2 }))])).toMatchObject({ electionsStarted: 2, electionsWon: 0 })
    expect(happen([5, received(requestVoteReply({ from: n3, re: 4, term: 2, voteGranted: true }))])).toMatchObject({
      electionsStarted: 2,
      electionsWon: 1,
      leaderChanges: 1,
      steps: 6,
      messagesReceived: 2,
      messagesSent: 6, // two for each election, and the first heartbeats
    })
  })

  it('a change of leader when it hears another one, and not when it hears the same again', () => {
    const { happen } = counted(follower())
    const changes = (from: typeof n2, T: number) => happen([0, received(appendEntries({ from, term: T }))]).leaderChanges
    expect([changes(n2, 1), changes(n2, 1), changes(n2, 2), changes(n3, 3), changes(n2, 4)]).toEqual([1, 1, 1, 2, 3])
    expect(happen([0, received(requestVote({ from: n3, term: 5 }))]).leaderChanges).toBe(3)
    expect(changes(n2, 5)).toBe(3)
  })

  it('its own snapshots, and those of leaders', () => {
    const own = counted(follower({ log: [1, 1], commit: 2 }))
    own.happen([0, applied(2)], [0, snapshotTaken(2, 'ab')], [0, snapshotStored(1, 2)], [0, persisted(1)])
    expect(own.happen()).toMatchObject({ snapshotsTaken: 1, snapshotsInstalled: 0 })
    const sent = counted(follower())
    sent.happen([0, received(installSnapshot({ lastIncludedIndex: 5, data: 'ab' }))], [0, snapshotStored(1, 2)])
    expect(sent.now().log.base.index).toBe(5)
    expect(sent.happen()).toMatchObject({ snapshotsTaken: 0, snapshotsInstalled: 1 })
  })
})

describe('what a server times', () => {
  it('a commit from the appending, an application from the commit, and each write by itself', () => {
    const { happen, now } = counted(leader({ T: 1 }))
    const { written } = now().writeProgress
    happen([5, received(appendEntriesReply({ re: 3 }))], [10, proposed(1, 'a')], [14, proposed(2, 'b')], [15, flush])
    const { writeProgress } = now()
    expect(writeProgress.written).toBe(written + 2)
    expect(sum(happen([20, persisted(writeProgress.written)]).write)).toEqual([2, 10 + 6])
    const { commit } = happen([30, received(appendEntriesReply({ re: 5, matchIndex: 2 }))])
    expect([now().commitIndex, sum(commit)]).toEqual([2, [2, 20 + 16]])
    expect(sum(happen([33, applied(1)], [37, applied(2)]).apply)).toEqual([2, 3 + 7])
  })

  it('no commit of an entry that another leader appended', () => {
    const { happen, now } = counted(follower({ log: [1, 1] }))
    happen([0, timeout(1)], [0, persisted(1)], [0, received(requestVoteReply({ re: 1, term: 2, voteGranted: true }))])
    happen([5, received(appendEntriesReply({ re: 3, term: 2, matchIndex: 2 }))], [10, proposed(1, 'a')], [10, flush])
    happen([10, persisted(now().writeProgress.written)])
    const { commit } = happen([15, received(appendEntriesReply({ re: 5, term: 2, matchIndex: 3 }))])
    expect([now().commitIndex, sum(commit)]).toEqual([3, [1, 5]])
  })

  it('an entry after a long time without any as each other one', () => {
    const { happen, now } = counted(follower())
    happen(...Array.from({ length: 17_000 }, (_, i) => [i, received(appendEntries({ seq: i + 1 }))] as const))
    happen([20_000, received(appendEntries({ seq: 20_000, entries: entries(1), leaderCommit: 1 }))])
    happen([20_002, persisted(now().writeProgress.written)])
    expect(sum(happen([20_005, applied(1)]).apply)).toEqual([1, 5])
  })

  it('no application of what was committed before the start, or came in a snapshot', () => {
    const { log } = follower({ log: [1, 1] })
    const recovered = { currentTerm: term(1), votedFor: null, commitIndex: logIndex(2), log, snapshot: null }
    const restarted = counted(restart(n1, figure2Settings, recovered))
    const more = appendEntries({ prevLogIndex: 2, prevLogTerm: 1, entries: entries(1), leaderCommit: 3 })
    restarted.happen([0, { _tag: 'Started' }], [10, received(more)], [11, persisted(1)])
    expect(sum(restarted.happen([12, applied(2)]).apply)).toEqual([0, 0])
    expect(sum(restarted.happen([15, applied(3)]).apply)).toEqual([1, 5])

    const behind = counted(follower())
    behind.happen([0, received(installSnapshot({ lastIncludedIndex: 5, data: 'ab' }))], [1, snapshotStored(1, 2)], [2, persisted(1)])
    expect(sum(behind.happen([9, applied(5)]).apply)).toEqual([0, 0])
  })
})

const nothing = { proposals: {}, reads: {}, counts: {}, copies: [], storageBytes: 0 } as unknown as Parameters<typeof metricsOf>[1]

describe('the metrics of a state', () => {
  it('report how long the oldest write takes, and how long a follower is silent', () => {
    const { happen, now } = counted(leader({ T: 1 }))
    expect(metricsOf(now(), { ...nothing, nowMs: 7 })).toMatchObject({ diskWaitMs: 0, snapshotIndex: 0, snapshotBytes: 0 })
    happen([5, received(appendEntriesReply({ re: 3 }))], [10, proposed(1, 'a')], [10, flush], [20, proposed(2, 'b')])
    happen([25, received(appendEntriesReply({ re: 5, matchIndex: 1 }))])
    expect(metricsOf(now(), { ...nothing, nowMs: 30 })).toMatchObject({
      diskWaitMs: 20,
      lastIndex: 2,
      durableIndex: 0,
      followers: [
        { id: n2, behind: 1, silentMs: 5 },
        { id: n3, behind: 2, silentMs: 30 },
      ],
    })
  })

  it('name servers that run from a copy, for ten seconds after their last call', () => {
    let nowMs = 0
    const observed = new Observed({ now: () => nowMs })
    const refuse = (from: string | null, kind: 'copy' | 'frame' = 'copy') =>
      observed.onRejected({ _tag: 'Rejected', from, kind, reason: 'no' })
    refuse('n3')
    refuse('n4', 'frame')
    refuse(null)
    nowMs = 1
    refuse('n2')
    nowMs = 10_000
    expect(observed.copies.names()).toEqual(['n2', 'n3'])
    nowMs = 10_001
    expect(observed.copies.names()).toEqual(['n2'])
    nowMs = 10_002
    expect(observed.copies.names()).toEqual([])
    expect(observed.counters.counts().rejected).toBe(4)
  })
})
