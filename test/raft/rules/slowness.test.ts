import { describe, expect, it } from '@jest/globals'
import type { RaftEvent } from '../../../src/raft/event.js'
import type { Incarnation, NodeId } from '../../../src/raft/ids.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Server } from '../../../src/raft/state/server.js'
import {
  after,
  appendEntries,
  appendEntriesReply,
  entry,
  flush,
  follower,
  heartbeatDue,
  leader,
  n2,
  n3,
  on,
  out,
  progress,
  proposed,
  proposeReply,
  readIndexReply,
  readRequested,
  received,
  send,
  timeout,
  unreachable,
} from '../servers.js'

const settings = { tolerateSlowness: true, forwardProposals: true, checkQuorum: true }
const run = { number: 2, nonce: 'a'.repeat(32), found: 5, written: 5, version: 9 }
const incarnation = 'b'.repeat(32) as Incarnation
const arriving = (id: NodeId): RaftEvent => ({ _tag: 'RunHeard', heard: { id, incarnation, run }, isArriving: true })
const receipt = { re: 0, success: true, matchIndex: 0 }
const following = (changed = {}) => after(follower({ settings: { ...settings, ...changed } }), received(appendEntries({ term: 1 })))

describe('arriving bytes', () => {
  it('restart the timer of a follower, which sends a receipt', () => {
    const { server, effects } = checkedStep(following(), arriving(n2), 250)
    expect(server.counters.heardLeaderAt).toBe(250)
    expect(effects).toMatchObject([{ _tag: 'ArmElectionTimer' }, send(appendEntriesReply({ ...out, ...receipt }))])
  })

  it('get only a receipt from a server that has timed out', () => {
    const server = following({ preVote: true })
    expect(on(server, timeout(server.counters.electionTimer), arriving(n2)).effects).toEqual([
      send(appendEntriesReply({ ...out, ...receipt })),
    ])
  })

  it.each<[string, Server, NodeId]>([
    ['without the setting', following({ tolerateSlowness: false }), n2],
    ['from another follower', following(), n3],
    ['from a leader whose process has ended', after(following({ preVote: true }), { _tag: 'Ended', peer: n2 }), n2],
    ['from a copy of the leader', { ...following(), lastRuns: [{ id: n2, incarnation, run: { ...run, nonce: 'c'.repeat(32) } }] }, n2],
  ])('mean nothing %s', (_, server, from) => {
    expect(checkedStep(server, arriving(from), 250)).toEqual({ server, effects: [] })
  })

  it.each([
    ['themselves', arriving(n2)],
    ['through a receipt', received(appendEntriesReply(receipt))],
  ])('let a leader keep the lead %s, and confirm no read and no entry', (_, sign) => {
    const waiting = after(leader({ settings }), proposed(1, 'x'), readRequested(2), flush)
    const roleAfter = (server: Server) => checkedStep(server, heartbeatDue(server.counters.heartbeat), 1_000).server.role._tag
    const { server, effects } = checkedStep(waiting, sign, 900)
    expect([roleAfter(waiting), roleAfter(server)]).toEqual(['Follower', 'Leader'])
    expect(effects).toEqual([])
    expect(progress(server, n2)).toEqual(progress(waiting, n2).with({ heardAt: 900 }))
  })
})

describe('a follower gives up a forwarded command', () => {
  /** The leader sends a message every 100 ms, with an entry of `bytes` unless that is 0. */
  const givenUpAt = (forwarding: Server, bytes = 0) => {
    const message = received(appendEntries({ entries: bytes === 0 ? [] : [entry(1, 'x'.repeat(bytes))] }))
    for (let at = 100, server = forwarding; at < 10_000; at += 100) {
      const step = checkedStep(server, message, at)
      if (step.effects.some(({ _tag }) => _tag === 'Unanswered')) return at
      server = step.server
    }
    return null
  }
  const large = proposed(1, 'x'.repeat(250_000))

  it('after an election timeout and its time at 1 Mbit/s', () => {
    expect(givenUpAt(after(following(), proposed(1, 'x')))).toBe(700)
    expect(givenUpAt(after(following(), large))).toBe(2_700)
  })

  it('after an election timeout alone if the connection has broken, or without the setting', () => {
    expect(givenUpAt(after(following(), large, unreachable(n2)))).toBe(700)
    expect(givenUpAt(after(following({ tolerateSlowness: false }), large), 50_000)).toBe(700)
  })

  it('only after the window of entries that can be ahead of the answer', () => {
    expect(givenUpAt(after(following({ maxInflightBytes: 1_000_000 }), proposed(1, 'x')), 50_000)).toBe(2_700)
  })
})

describe('a follower checks whether the answer to a forwarded command is lost', () => {
  const forwarding = after(following(), proposed(1, 'x'.repeat(1_000_000)))
  const answer = (re: number): RaftEvent => received(readIndexReply({ re }))

  /** The leader sends a heartbeat every 100 ms. `arrivals` gives the other events of that time. */
  const story = (start: Server, arrivals: (at: number, asked: ReadonlyArray<number>) => ReadonlyArray<RaftEvent>) => {
    const asked: number[] = []
    for (let at = 100, server = start; at <= 6_000; at += 100)
      for (const event of [...arrivals(at, asked), received(appendEntries({}))]) {
        const step = checkedStep(server, event, at)
        for (const effect of step.effects) {
          if (effect._tag === 'Unanswered') return { asked: [...new Set(asked)], givenUpAt: at }
          if (effect._tag === 'Send' && effect.message._tag === 'ReadIndex') asked.push(effect.message.seq)
        }
        server = step.server
      }
    return { asked: [...new Set(asked)], givenUpAt: null }
  }
  const answersAll = (_: number, asked: ReadonlyArray<number>): ReadonlyArray<RaftEvent> => asked.map((seq) => answer(seq))

  it('and gives it up when two later questions have their replies', () => {
    expect(story(forwarding, answersAll)).toEqual({ asked: [2, 3], givenUpAt: 1_000 })
  })

  it('and repeats a question, whose late replies all count as one', () => {
    const arrivals = (at: number, asked: ReadonlyArray<number>) => (at === 3_000 ? answersAll(at, asked) : [])
    expect(story(forwarding, arrivals)).toEqual({ asked: [2, 3], givenUpAt: null })
    expect(story(forwarding, (at, asked) => (at < 3_000 ? [] : answersAll(at, asked))).givenUpAt).toBe(3_500)
  })

  it('and begins again whenever the leader says that it holds the batch', () => {
    const holds = received(proposeReply({ re: 1, firstIndex: 0, count: 0 }))
    const arrivals = (at: number, asked: ReadonlyArray<number>) => [...answersAll(at, asked), ...(at % 600 === 0 ? [holds] : [])]
    expect(story(forwarding, arrivals).givenUpAt).toBeNull()
  })

  it.each([
    ['an earlier question', answer(1)],
    ['a question from before a restart', answer(1_000)],
  ])('and takes no reply to %s', (_, reply) => {
    expect(story(forwarding, () => [reply]).givenUpAt).toBeNull()
  })

  it('and asks nothing beside the question of its readers, but takes the replies to later readers', () => {
    expect(story(after(forwarding, readRequested(7)), () => [])).toEqual({ asked: [2], givenUpAt: null })
    const reading = (at: number, asked: ReadonlyArray<number>) => [...answersAll(at, asked), readRequested(at)]
    expect(story(forwarding, reading).givenUpAt).toBe(1_200)
  })

  it('only with the setting', () => {
    const start = after(following({ tolerateSlowness: false }), proposed(1, 'x'))
    expect(story(start, answersAll)).toEqual({ asked: [], givenUpAt: 700 })
  })
})
