import { describe, expect, it } from '@jest/globals'
import { type LogIndex, logIndex, type NodeId, snapshotRef } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { Progress } from '../../../src/raft/state/progress.js'
import { Leader } from '../../../src/raft/state/role.js'
import { Sending } from '../../../src/raft/state/snapshots.js'
import type { Server } from '../../../src/raft/state/server.js'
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
  on,
  persisted,
  progress,
  proposed,
  received,
} from '../servers.js'

const at = logIndex
const named = (...ids: ReadonlyArray<NodeId>) => votersOnly(ids).voters
const of = (id: NodeId, nextIndex: LogIndex): Progress => Progress.of({ id, incarnation: null }, nextIndex, 0)
const fieldsOf = (progress: Progress) => Object.fromEntries(Object.entries(progress))

describe('the followers of a leader', () => {
  const known = new Leader().following(named(n2, n3), at(5), 0).withProgress(of(n2, at(5)).with({ matchIndex: at(4), flow: 'Replicate' }))

  it('begin without facts: nextIndex as given, matchIndex 0', () => {
    expect(known.follower(n3)).toMatchObject({ id: n3, nextIndex: 5, matchIndex: 0, sentCommit: 0, flow: 'Probe', inflight: [] })
  })

  it('come and go: a known one keeps its progress, a new one begins at nextIndex, and counts as heard at that time', () => {
    const now = known.following(named(n2, n4), at(9), 7)
    expect(now.followers.map(({ id, nextIndex, matchIndex, heardAt }) => [id, nextIndex, matchIndex, heardAt])).toEqual([
      [n2, 5, 4, 0],
      [n4, 9, 0, 7],
    ])
    expect(now.follower(n2)).toBe(known.follower(n2))
  })

  it('lose the snapshot in progress when they leave', () => {
    const base = { index: at(1), term: leader().currentTerm, configuration: leader().log.configuration }
    const sendings = [n2, n3].map((to) => new Sending(to, { ref: snapshotRef(1), size: 1 }, base, 0, 'Reading'))
    const sending = sendings.reduce((role, each) => role.withSending(each), known)
    expect(sending.following(named(n2), at(5), 0).sendings).toEqual([sendings[0]])
  })

  it('an answer of a former follower does not bring it back', () => {
    expect(known.withProgress(of(n4, at(1))).followers).toEqual(known.followers)
  })

  it('with changes only the named fields', () => {
    const before = of(n2, at(5)).with({ matchIndex: at(4), sentCommit: at(3), flow: 'Replicate', silentHeartbeats: 2 })
    for (const [field, value] of Object.entries({
      nextIndex: at(8),
      matchIndex: at(8),
      sentCommit: at(8),
      flow: 'Probe',
      inflight: [],
      silentHeartbeats: 8,
      heardAt: 8,
    }))
      expect(fieldsOf(before.with({ [field]: value }))).toEqual({ ...fieldsOf(before), [field]: value })
  })
})

describe('followers that come and go in the middle of a term', () => {
  /** n1 leads n2 and n3 in term 1. Then n3 leaves and n4 joins. */
  const changed = (): Server => {
    const leads = after(leader(), proposed(1, 'x'))
    return leads.role._tag === 'Leader' ? { ...leads, role: leads.role.following(named(n2, n4), at(2), 0) } : leads
  }

  const committing = ({ writeProgress }: Server) => [
    persisted(writeProgress.written),
    received(appendEntriesReply({ from: n2, to: n1, re: 1, term: 1, matchIndex: 1 })),
  ]

  it('one without a vote gets no entries before the first of the term is committed', () => {
    const { inflight } = progress(after(changed(), flush), n4)
    expect(inflight.filter(({ prevLogIndex, lastIndex }) => lastIndex > prevLogIndex)).toEqual([])
  })

  it('the new one is asked about its log, and the one that left gets no messages', () => {
    const { effects, server } = on(changed(), heartbeatDue(1))
    expect(effects.flatMap((effect) => (effect._tag === 'Send' ? [effect.message.to] : []))).toEqual([n2, n4])
    expect(progress(server, n4)).toMatchObject({ flow: 'Probe', nextIndex: 2, silentHeartbeats: 1 })
    expect(() => progress(server, n3)).toThrow('no leader has the follower n3')
  })

  it('an answer of the one that left does not count', () => {
    const server = changed()
    const answered = on(server, received(appendEntriesReply({ from: n3, to: n1, re: 3, term: 1, matchIndex: 1 })))
    expect(answered).toEqual({ server, effects: [] })
    expect(answered.server).toBe(server)
  })

  it('an answer of the new one brings it the log', () => {
    // Members change only after an entry of the term is committed.
    const asked = after(changed(), ...committing(changed()), flush)
    const re = progress(asked, n4).inflight[0]!.seq
    const refusal = { from: n4, to: n1, re, term: 1, success: false, conflict: { term: null, index: 1 } } as const
    const probing = after(asked, received(appendEntriesReply(refusal)), flush)
    expect(progress(probing, n4)).toMatchObject({ flow: 'Probe', nextIndex: 1, inflight: [{ lastIndex: 1 }] })
  })
})
