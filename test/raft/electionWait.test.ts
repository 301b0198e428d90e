import { describe, expect, it } from '@jest/globals'
import { afterGraces, afterPreVote, afterStep, type ElectionWait, noElectionWait, waitsWithElection } from '../../src/raft/electionWait.js'
import type { RaftEvent } from '../../src/raft/event.js'
import type { Server } from '../../src/raft/state/server.js'
import { after, appendEntries, follower, n2, n3, received, requestVote } from './servers.js'

const settings = { preVote: true, tolerateSlowness: true }
const following = after(follower({ T: 1, settings }), received(appendEntries({ term: 1 })))
const grace = { marker: {}, term: 1, ms: 1_000 }
const granted = afterGraces(noElectionWait, [grace], 0)

describe('for a grace of 1,000 ms', () => {
  it.each<[string, ElectionWait, Server, number, boolean]>([
    ['a follower waits', granted, following, 999, true],
    ['until the time is over', granted, following, 1_000, false],
    ['or the work has ended', afterGraces(granted, [], 1), following, 1, false],
    ['a repetition does not prolong it', afterGraces(granted, [grace], 500), following, 1_000, false],
    ['a new marker does', afterGraces(granted, [{ ...grace, marker: {} }], 500), following, 1_000, true],
    ['it ends with its term', granted, after(following, received(appendEntries({ term: 2 }))), 1, false],
    ['it needs a known leader', granted, follower({ T: 1, settings }), 1, false],
    ['it ends with the process of the leader', granted, after(following, { _tag: 'Ended', peer: n2, waits: true }), 1, false],
    ['it ends when the leader asks for votes', afterPreVote(granted, n2, following, 1), following, 1, false],
    ['but not when another server does', afterPreVote(granted, n3, following, 1), following, 1, true],
  ])('%s', (_, wait, server, now, waits) => {
    expect(waitsWithElection(wait, server, now)).toBe(waits)
  })
})

describe('while the disk writes its vote', () => {
  it.each([
    ['a voter does not wait for a fast disk', true, 10, false],
    ['it waits for a slow disk', true, 1_000, true],
    ['but not for a stalled disk', true, 1_000_000, false],
    ['and only with tolerateSlowness', false, 1_000, false],
  ])('%s', (_, tolerateSlowness, now, waits) => {
    const before = follower({ settings: { ...settings, tolerateSlowness } })
    const event: RaftEvent = received(requestVote({ term: 1 }))
    const voted = after(before, event)
    expect(waitsWithElection(afterStep(noElectionWait, { at: 0, event, before, after: voted }), voted, now)).toBe(waits)
  })
})
