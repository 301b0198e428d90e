import { describe, expect, it } from '@jest/globals'
import type { RaftEvent } from '../../../src/raft/event.js'
import { type NodeId, term } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import { nextRoundInMs, withRoundTrip } from '../../../src/raft/readPace.js'
import { type Configuration, votersOnly } from '../../../src/raft/state/configuration.js'
import { configurationEntry } from '../../../src/raft/state/entry.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  confirmed,
  flush,
  follower,
  type Given,
  leader,
  n1,
  n2,
  n3,
  n4,
  on,
  out,
  progress,
  readIndex,
  readIndexReply,
  readRefused,
  readRequested,
  received,
  scheduleFlush,
  send,
} from '../servers.js'

/* test/harnesses/mutations/scenarios/fastReadScenes.ts has the scenes of a cluster in which a read could be stale. */

const settings = { fastReads: true, tolerateSlowness: true, leaderNoop: true, oneWayCommits: true }
const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1)
const overloaded = { _tag: 'ReadRefused', request: 9, refusal: { _tag: 'Overloaded', limit: 'maxReads' } }

const answer = (server: Server, from: NodeId, nth = -1): RaftEvent =>
  received(appendEntriesReply({ from, re: progress(server, from).inflight.at(nth)!.seq, matchIndex: 1 }))

const allAnswered = (server: Server): Server => {
  const asked = server.role._tag === 'Leader' ? server.role.followers.filter(({ inflight }) => inflight.length > 0) : []
  return asked.length === 0 ? server : allAnswered(after(server, ...asked.map(({ id }) => answer(server, id)), flush))
}

/** n1 leads term 1, has committed its no-op, and has no request in flight. */
const settled = (given: Given = {}): Server => allAnswered(leader({ settings, ...given }))

const under = (configuration: Configuration, server = settled()): Server => ({
  ...server,
  log: server.log.append([configurationEntry(term(1), configuration)]),
})
const joint = (old: NodeId[], next: NodeId[]): Configuration => ({ _tag: 'Joint', old: votersOnly(old), new: votersOnly(next) })
const question = (seq: number): RaftEvent => received(readIndex({ seq }))

describe('the question of a follower', () => {
  it.each([
    ['among two voters', settled({ of: 2 })],
    ['among three voters', settled()],
    ['if the two are a majority of both sets', under(joint([n1, n2, n3], [n1, n2, n4]))],
  ])('is answered at once %s', (_, server) => {
    expect(on(server, question(40)).effects).toEqual([send(readIndexReply({ ...out, re: 40, index: 1 }))])
  })

  it.each([
    ['without the setting', settled({ settings: { leaderNoop: true } })],
    ['before the first commit of the term', leader({ settings })],
    ['among four voters', settled({ of: 4 })],
    ['if it is a learner', under({ ...votersOnly([n1, n3]), learners: [{ id: n2, incarnation: null }] })],
    ['if it is only an old voter', under(joint([n1, n2, n3], [n1, n3, n4]))],
    ['if it is only a new voter', under(joint([n1, n3, n4], [n1, n2, n3]))],
    ['if the leader is being removed', under(votersOnly([n2, n3]))],
  ])('waits for a round %s', (_, server) => {
    expect(on(server, question(40))).toMatchObject({ effects: [scheduleFlush], server: { role: { reads: [{ from: n2, request: 40 }] } } })
  })
})

describe('the rounds of a leader', () => {
  it('overlap, and each confirms only the reads before it', () => {
    const asked = after(settled(), readRequested(1), flush, readRequested(2), flush)
    expect(on(asked, answer(asked, n2, 0)).effects).toEqual([confirmed(1, 1)])
    expect(on(asked, answer(asked, n2, 1)).effects).toEqual([confirmed(1, 1), confirmed(2, 1)])
  })

  it('are bounded for each server', () => {
    expect(on(settled(), ...upTo(9).map(readRequested)).effects).toEqual([overloaded])
    const { role } = after(settled({ of: 5 }), ...upTo(20).map(question))
    expect(role).toMatchObject({ reads: [...upTo(7), 20].map((request) => ({ request })) })
  })

  it.each([
    [64, 16],
    [8, 4],
    [1, 1],
  ])('take from a window of %d messages at most %d', (maxInflightMessages, most) => {
    const server = settled({ of: 5, settings: { ...settings, maxInflightMessages } })
    expect(progress(after(server, ...upTo(40).flatMap((seq) => [question(seq), flush])), n3).inflight).toHaveLength(most)
  })
})

describe('a follower with three questions', () => {
  const asking = after(follower({ T: 1, settings }), received(appendEntries({})), ...upTo(3).map(readRequested))
  const reply = (re: number, index: number | null = 5): RaftEvent => received(readIndexReply({ re, index }))

  it('settles the answered one and the earlier ones, with one effect each', () => {
    expect(on(asking, reply(2)).effects).toEqual([confirmed(1, 5), confirmed(2, 5)])
    expect(on(asking, reply(2), reply(1)).effects).toEqual([])
    expect(on(asking, reply(2), reply(3, 6)).effects).toEqual([confirmed(3, 6)])
  })

  it('ignores an answer with a higher number, which belongs to an earlier run', () => {
    expect(on(asking, reply(4)).effects).toEqual([])
  })

  it.each<[string, RaftEvent, NodeId | null]>([
    ['a refusal', reply(3, null), null],
    ['a new leader', received(appendEntries({ from: n3, term: 2 })), n3],
  ])('refuses each after %s', (_, event, next) => {
    expect(on(asking, event).effects.slice(-3)).toEqual(upTo(3).map((request) => readRefused(request, next)))
  })

  it('repeats only the newest, under its number', () => {
    const { effects } = checkedStep(asking, received(appendEntries({ seq: 2 })), 400)
    const questions = effects.filter((effect) => effect._tag === 'Send' && effect.message._tag === 'ReadIndex')
    expect(questions).toEqual([send(readIndex({ ...out, seq: 3 }))])
  })

  it('refuses the ninth', () => {
    expect(on(asking, ...upTo(9).slice(3).map(readRequested)).effects).toEqual([overloaded])
  })
})

describe('the next round', () => {
  const one = [{ askedAt: 100 }]

  it('begins a sixth of the shortest recent round trip after the last', () => {
    expect(nextRoundInMs(settled(), one, [90, 60, 70], 103)).toBe(7)
    expect(
      nextRoundInMs(
        settled(),
        one,
        upTo(16)
          .map(() => 60)
          .reduce(withRoundTrip, [1]),
        103,
      ),
    ).toBe(7)
  })

  it.each([
    ['while the round trip is unknown', settled(), one, []],
    ['if the round trip is short', settled(), one, [60, 2]],
    ['at the bound', settled(), upTo(8).map((askedAt) => ({ askedAt })), [60]],
    ['without the setting', leader(), one, [60]],
  ])('waits for an answer %s', (_, server, inFlight, roundTrips) => {
    expect(nextRoundInMs(server, inFlight, roundTrips, 200)).toBeNull()
  })
})
