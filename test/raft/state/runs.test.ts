import { describe, expect, it } from '@jest/globals'
import * as fc from 'fast-check'
import { votersOnly, withIncarnations } from '../../../src/raft/state/configuration.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import { type Incarnation, logIndex, type NodeId, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { checkedStep } from '../../../src/raft/invariants.js'
import type { Message } from '../../../src/raft/messages.js'
import { isCopy, type LastRun, lastRunOf, Run, withRun } from '../../../src/raft/state/runs.js'
import { restart, type Server } from '../../../src/raft/state/server.js'
import { figure2Settings } from '../../../src/raft/settings.js'
import { Checks } from '../../../streams/testing/checkers/checker.js'
import { electionTimeouts } from '../../../streams/testing/checkers/electionTimeouts.js'
import { after, appendEntries, n1, n2, n3, n4, on, persisted, requestVote, requestVoteReply, timeout } from '../servers.js'

/*
 * Two servers may run from copies of one data directory (docs/inside/design.md). Below, n2 is in its run 4. It had 70
 * writes on its disk when that began, and 90 when it was last heard.
 */

const hex = (n: number): string => n.toString(16).padStart(32, '0')
const disk = (id: NodeId): Incarnation => hex(id.charCodeAt(1)) as Incarnation
const run = (number: number, found: number, written = found, nonce = number): Run => ({
  number,
  nonce: hex(nonce),
  found,
  written,
  version: 9,
})
const known = run(4, 70, 90)

it('a run has whole numbers, and 32 hexadecimal digits of its own', () => {
  expect(Run.is(known)).toBe(true)
  const wrong = [{ nonce: hex(1).slice(1) }, { nonce: `${hex(1)}0` }, { nonce: hex(1).replace('0', 'G') }, { number: -1 }, { found: 0.5 }]
  expect(wrong.filter((part) => Run.is({ ...known, ...part }))).toEqual([])
})

describe('the later run of a data directory', () => {
  it.each([
    ['is a restart if it found everything', run(5, 90), false],
    ['is a restart if it found more than was heard', run(5, 95), false],
    ['comes from an older copy if writes are missing', run(5, 80), true],
    ['comes from a clone if it has the same number and another nonce', run(4, 70, 95, 99), true],
    ['comes from an older copy if its number is lower', run(2, 10, 30), true],
    ['is the same run when it has written more', run(4, 70, 95), false],
    ['is the right one if the known run lacks its writes', run(3, 60, 75), false],
  ])('%s', (_, later, copied) => {
    expect(isCopy(later, known)).toBe(copied)
  })

  it('is never taken for a copy after a crash, however much was heard of the earlier runs', async () => {
    const lives = fc.array(fc.record({ writes: fc.nat(9), heard: fc.nat(9) }), { minLength: 1, maxLength: 9 })
    await fc.assert(
      fc.property(lives, (all) => {
        const runs: Run[] = []
        let written = 0
        for (const { writes, heard } of all) {
          runs.push(run(runs.length + 1, written, written + Math.min(heard, writes)))
          written += writes
        }
        expect(runs.slice(1).filter((now, i) => isCopy(now, runs[i]!))).toEqual([])
      }),
      { seed: 18 },
    )
  })
})

const members = [n1, n2, n3].map((id) => ({ id, incarnation: disk(id) }))
const configuration = withIncarnations(votersOnly([n1, n2, n3]), members)
const last = (id: NodeId, its: Run): LastRun => ({ id, incarnation: disk(id), run: its })

describe('the memory of runs', () => {
  it('holds one run for each member, and none of a stranger or of another data directory', () => {
    const runs = withRun([], configuration, last(n2, known))
    expect(withRun(runs, configuration, last(n2, run(5, 90)))).toEqual([last(n2, run(5, 90))])
    expect(withRun(runs, configuration, last(n4, known))).toBe(runs)
    expect(withRun(runs, configuration, { ...last(n3, known), incarnation: disk(n4) })).toBe(runs)
    expect(lastRunOf(runs, n2, disk(n4))).toBeNull()
  })

  it('stays the same object while nothing was written, because that is so with most messages', () => {
    const runs = withRun([], configuration, last(n2, known))
    expect(withRun(runs, configuration, last(n2, { ...known }))).toBe(runs)
    expect(withRun(runs, configuration, last(n2, run(4, 70, 91)))).not.toBe(runs)
  })

  it('drops a server that has left the configuration', () => {
    const runs = withRun(withRun([], configuration, last(n2, known)), configuration, last(n3, known))
    const without = withIncarnations(votersOnly([n1, n3]), members)
    expect(withRun(runs, without, last(n3, run(5, 90)))).toEqual([last(n3, run(5, 90))])
  })
})

/** n1 as it starts. It remembers the run of n2. */
const started = (): Server =>
  after(
    restart(n1, figure2Settings, {
      incarnation: disk(n1),
      currentTerm: term(0),
      votedFor: null,
      commitIndex: logIndex(0),
      log: logFrom({ index: logIndex(0), term: term(0), configuration }),
      snapshot: null,
      lastRuns: [last(n2, known)],
    }),
    { _tag: 'Started' },
  )
const from = (message: Message, its: Run): RaftEvent => ({ _tag: 'Received', message, incarnation: disk(message.from), run: its })

describe('a server that runs from a copy of its data directory', () => {
  const copy = run(5, 80)
  const reported = { _tag: 'Ignored', from: n2, why: 'CopiedDirectory' }

  it('elects no leader: it may have voted for another one in this term', () => {
    const server = started()
    const standing = after(server, timeout(server.counters.electionTimer), persisted(server.writeProgress.next))
    const yes = requestVoteReply({ from: n2, term: 1, voteGranted: true })
    const { server: refused, effects } = on(standing, from(yes, copy))
    expect(refused.role._tag).toBe('Candidate')
    expect(effects).toEqual([reported])
    expect(after(standing, from(yes, run(5, 90))).role._tag).toBe('Leader')
  })

  it.each([requestVote({ from: n2, term: 7 }), appendEntries({ from: n2, term: 7 })])(
    'gets no vote, leads no server, and changes no term: $_tag',
    (message) => {
      const server = started()
      expect(on(server, from(message, copy))).toEqual({ server, effects: [reported] })
    },
  )

  it('is ignored without a word if its run is lower, because a message may be late from before a restart', () => {
    const server = started()
    expect(on(server, from(requestVote({ from: n2, term: 7 }), run(3, 50, 70)))).toEqual({ server, effects: [] })
  })
})

it('a heartbeat that a leader sent before its restart puts off no election, and the check of timeouts agrees', () => {
  const heartbeat = from(appendEntries({ from: n2, term: 1 }), known)
  const checks = new Checks([electionTimeouts])
  let server: Server = { ...started(), settings: { ...figure2Settings, preVote: true } }
  const happens = (at: number, event: RaftEvent) => {
    const before = server
    const { server: next, effects } = checkedStep(before, event, at)
    server = next
    return checks.see({ at, event, before, after: server, effects })
  }
  happens(0, heartbeat)
  happens(10, { _tag: 'Ended', peer: n2, waits: true })
  happens(11, { _tag: 'RunHeard', heard: last(n2, run(5, 90)) })
  happens(12, heartbeat)
  expect(happens(17, timeout(server.counters.electionTimer))).toBeNull()
  expect(server.role).toMatchObject({ votes: [{ id: n1 }] })
})
