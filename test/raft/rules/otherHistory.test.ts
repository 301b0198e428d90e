import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import * as fc from 'fast-check'
import { of } from 'rxjs'
import type { RaftEvent } from '../../../src/raft/event.js'
import { type Incarnation, logIndex, maxClockTerm, maxTerm, maxTermLead, maxTermStep, term } from '../../../src/raft/ids.js'
import { checkedStep, invariants } from '../../../src/raft/invariants.js'
import { Message } from '../../../src/raft/messages.js'
import { refusedLeader } from '../../../src/raft/rules/otherHistory.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { versionOf, votersOnly } from '../../../src/raft/state/configuration.js'
import { contradicts } from '../../../src/raft/state/contradiction.js'
import type { Server } from '../../../src/raft/state/server.js'
import { newestVersion, oldestPeerVersion } from '../../../src/raft/state/version.js'
import type { Step } from '../../../src/raft/step.js'
import { decodeMessage, encodeMessage } from '../../../streams/wire/message.js'
import { checking } from '../../../streams/testing/checkers/checker.js'
import { inOrder } from '../../../streams/testing/checkers/inOrder.js'
import { after, appendEntries, appendEntriesReply, candidate, entries, entry, follower, type Given, installSnapshot } from '../servers.js'
import {
  leader,
  n1,
  n2,
  n3,
  on,
  persisted,
  progress,
  proposed,
  received,
  requestVote,
  requestVoteReply,
  snapshotStored,
  timeout,
} from '../servers.js'

const settings = { drawsTerms: true }
const drawing = (given: Given): Server => follower({ ...given, settings: { ...settings, ...given.settings } })
const draws = (server: Server): Server => ({ ...server, settings: { ...server.settings, ...settings } })
const incarnationOf = (id: string): Incarnation => id[1]!.repeat(32) as Incarnation
const members = [n1, n2, n3].map((id) => ({ id, incarnation: incarnationOf(id) }))
const configuration = { ...votersOnly([]), voters: members }
const logOf = (terms: ReadonlyArray<number>, version = 9) =>
  logFrom({ index: logIndex(0), term: term(0), configuration: { ...configuration, version } }, entries(...terms))

const answerOf = ({ effects }: Step) => effects.flatMap((effect) => (effect._tag === 'Send' ? effect.message : []))[0]
const ignoredIn = ({ effects }: Step) => effects.flatMap((effect) => (effect._tag === 'Ignored' ? effect.why : []))

describe('a candidate with an incarnation', () => {
  const stepOf = (firstMessage: number, at: number, T = 5): number =>
    checkedStep(drawing({ T, firstMessage }), timeout(1), at).server.currentTerm - T

  it.each([
    ['run', (i: number) => stepOf(i * 1_000_003, 700)],
    ['millisecond of one run', (i: number) => stepOf(7, i)],
  ])('adds 1 to 4,096 to its term, and seldom the same in another %s', (_, draw) => {
    const steps = Array.from({ length: 20_000 }, (_, i) => draw(i))
    expect([Math.min(...steps), Math.max(...steps)]).toEqual([1, maxTermStep])
    expect(new Set(steps).size).toBeGreaterThan(4_000)
    expect(steps.filter((step, i) => step === steps[i + 1]).length).toBeLessThan(15)
  })

  it('does not pass the last term', () => {
    expect(stepOf(1, 1, maxTerm - 1)).toBe(1)
  })

  it('follows any term that a clock can give, and no higher one', () => {
    const termAfter = (T: number): number => after(drawing({}), received(requestVote({ term: T }))).currentTerm
    expect([termAfter(maxClockTerm), termAfter(maxTerm)]).toEqual([maxClockTerm, maxClockTerm + maxTermLead])
  })
})

describe('a follower never gives up what it has committed', () => {
  const committed = drawing({ log: [1, 1, 5, 5], commit: 4 })
  const snapshot = (starts?: ReadonlyArray<readonly [number, number]>): RaftEvent =>
    received({ ...installSnapshot({ term: 9, lastIncludedIndex: 20, lastIncludedTerm: 9 }), ...(starts && { starts: starts as never }) })

  it.each([
    ['another term at a committed index', received(appendEntries({ term: 9, prevLogIndex: 3, prevLogTerm: 1 }))],
    ['a lower term at a later index', received(appendEntries({ term: 9, prevLogIndex: 20, prevLogTerm: 4 }))],
    ['other bytes under the same term', received(appendEntries({ term: 9, prevLogIndex: 3, prevLogTerm: 5, entries: [entry(5, 'x')] }))],
    [
      'a snapshot whose log had another term there',
      snapshot([
        [1, 1],
        [3, 7],
        [9, 9],
      ]),
    ],
    [
      'a snapshot whose log had a lower term later',
      snapshot([
        [8, 4],
        [9, 9],
      ]),
    ],
  ])('so it refuses a leader with %s', (_, event) => {
    const stepped = on(committed, event)
    expect([ignoredIn(stepped), answerOf(stepped), refusedLeader(stepped.server)]).toEqual([['ReplacesCommitted'], undefined, n2])
    expect(stepped.server.log).toBe(committed.log)
  })

  it.each([
    [
      'has its last committed entry',
      snapshot([
        [3, 5],
        [9, 9],
      ]),
    ],
    [
      'is too long ago to tell',
      snapshot([
        [8, 6],
        [9, 9],
      ]),
    ],
    ['does not say', snapshot()],
  ])('and takes a snapshot whose log %s', (_, event) => {
    expect(on(committed, event).effects.map(({ _tag }) => _tag)).toContain('StoreSnapshot')
  })

  it('refuses for the whole term, also after an election timeout, and until it commits under a later leader', () => {
    const refusing = after(
      drawing({ log: [1, 5], commit: 2, settings: { preVote: true } }),
      snapshot([
        [1, 1],
        [9, 9],
      ]),
      timeout(2),
    )
    expect([refusing.role._tag, ignoredIn(on(refusing, snapshot()))]).toEqual(['PreCandidate', ['ReplacesCommitted']])
    const next = appendEntries({ from: n3, term: 10, prevLogIndex: 1, prevLogTerm: 1, entries: entries(5, 10) })
    expect([2, 3].map((leaderCommit) => refusedLeader(after(refusing, received({ ...next, leaderCommit } as Message))))).toEqual([n2, null])
  })

  it('does not elect itself as the only voter, beside a leader that it has refused', () => {
    const refusing = after(
      drawing({ of: 1, log: [1, 5], commit: 2 }),
      snapshot([
        [1, 1],
        [9, 9],
      ]),
    )
    expect(after(refusing, timeout(2)).currentTerm).toBe(9)
  })

  it('finds a contradiction below its snapshot exactly where the whole log shows one', async () => {
    const steps = fc.array(fc.nat(2), { minLength: 1, maxLength: 30 })
    await fc.assert(
      fc.property(steps, fc.nat(), fc.nat(), fc.nat(), fc.nat(40), (steps, first, second, at, T) => {
        const whole = logOf(steps.map((_, i) => 1 + steps.slice(0, i).reduce((sum, step) => sum + step, 0)))
        const [a, b, index] = [first, second, at].map((n) => logIndex(n % (whole.lastIndex + 1)))
        const log = whole.compactTo(a!).compactTo(b!)
        expect(contradicts({ log, commitIndex: log.lastIndex }, index!, term(T))).toBe(whole.termAt(index!) !== T)
      }),
    )
  })
})

describe('the starts of terms', () => {
  const terms = Array.from({ length: 100 }, (_, i) => i + 1)

  it('are those of the last 64 terms, from cluster version 9 on', () => {
    const [present, former] = [9, 8].map((version) => logOf(terms, version).compactTo(logIndex(90)).base.starts)
    expect([present, former]).toEqual([terms.slice(26, 90).map((T) => [T, T]), undefined])
  })

  it('travel with a snapshot, and are checked at the border', () => {
    const { starts } = logOf(terms).compactTo(logIndex(3)).base
    const message = { ...installSnapshot({ term: 3, lastIncludedIndex: 3, lastIncludedTerm: 3, configuration }), starts: starts! }
    expect(either.chain((json: unknown) => Message.decode(json) as never)(decodeMessage(encodeMessage(message)))).toEqual(
      either.right(message),
    )
    for (const wrong of [[[1, -1]], [[1]], terms.map((T) => [T, T]), 7])
      expect(either.isLeft(decodeMessage(encodeMessage({ ...message, starts: wrong as never })))).toBe(true)
  })
})

describe('a machine that was reverted with its memory', () => {
  it('steps down when a follower has committed more of its term, and commits nothing by that answer', () => {
    const answer = answerOf(on(drawing({ log: [1, 1, 1], commit: 3 }), received(appendEntries({ term: 1, leaderCommit: 0 }))))
    expect(answer).toMatchObject({ success: true, matchIndex: 0, conflict: { term: 1, index: 3 } })
    const reverted = after(draws(leader()), proposed(1, 'a', 'b', 'c', 'd'), persisted(2))
    const stepped = on(
      reverted,
      received(appendEntriesReply({ re: 3, success: true, matchIndex: 4, conflict: { term: term(1), index: logIndex(3) } })),
    )
    expect([stepped.server.role._tag, stepped.server.commitIndex, ignoredIn(stepped)]).toEqual(['Follower', 0, ['ForgottenCommit']])
  })

  it('is not taken for one because of a late request', () => {
    const leading = { ...draws(leader({ log: [1, 1, 1], T: 2 })), commitIndex: logIndex(3) }
    const late = appendEntriesReply({ term: 2, re: 3, success: true, matchIndex: 3, conflict: { term: term(2), index: logIndex(3) } })
    expect(progress(after(leading, received(late)), n2).matchIndex).toBe(3)
  })

  it('asks for its last committed entry after a mismatch', () => {
    const stepped = on(drawing({ log: [1, 1, 1, 1], commit: 2 }), received(appendEntries({ term: 2, prevLogIndex: 9, prevLogTerm: 1 })))
    expect(answerOf(stepped)).toMatchObject({ success: false, conflict: { term: null, index: 2 } })
  })

  it('confirms and commits the entries that come again, also if its log is too full for a new one', () => {
    const three = received(appendEntries({ term: 1, entries: [entry(1, 'a'), entry(1, 'b'), entry(1, 'c')], leaderCommit: 1 }))
    const full = after(drawing({ T: 1, settings: { maxLogBytes: 2 } }), three, persisted(1))
    const stepped = on(full, received(appendEntries({ term: 2, entries: [...full.log, entry(2, 'new')], leaderCommit: 4 })))
    expect([answerOf(stepped), stepped.server.commitIndex, stepped.server.log.lastIndex]).toMatchObject([{ matchIndex: 3 }, 3, 3])
  })

  it('sends what it has appended again, if it is elected itself', () => {
    const deposed = after(draws(leader()), proposed(1, 'a', 'b'), received(requestVote({ term: 2 })), persisted(3))
    const standing = after(deposed, timeout(deposed.counters.electionTimer), persisted(4))
    const elected = on(standing, received(requestVoteReply({ term: standing.currentTerm, voteGranted: true })))
    expect(answerOf(elected)).toMatchObject({ prevLogIndex: 0, entries: [entry(1, 'a'), entry(1, 'b')] })
  })

  it('compares what it has appended with the next leader, although the terms match', () => {
    const heartbeat = received(appendEntries({ term: 2, prevLogIndex: 2, prevLogTerm: 1, leaderCommit: 2 }))
    const doubting = on(after(draws(leader()), proposed(1, 'a', 'b'), persisted(2)), heartbeat)
    expect([answerOf(doubting), doubting.server.commitIndex]).toMatchObject([{ success: false, conflict: { index: 1 } }, 0])
    const again = (text: string): RaftEvent => received(appendEntries({ term: 2, entries: [entry(1, 'a'), entry(1, text)] }))
    expect(ignoredIn(on(doubting.server, again('other')))).toEqual(['ReplacesCommitted'])
    expect(answerOf(on(doubting.server, again('b'), heartbeat))).toMatchObject({ success: true })
  })
})

describe('a former leader that gets a snapshot of entries which it cannot compare', () => {
  const reverted = after(draws(leader()), proposed(1, 'a', 'b', 'c', 'd'), persisted(2))
  const storing = (lastIncludedTerm: number): Server =>
    after(reverted, received(installSnapshot({ term: 2, lastIncludedIndex: 2, lastIncludedTerm, data: 'ax' })), persisted(3))
  const before = storing(1)
  const installed = on(before, snapshotStored(1, 2))
  const writeIn = ({ effects }: Step) => effects.flatMap((effect) => (effect._tag === 'Persist' ? effect.write : []))[0]

  it('takes that state, and keeps the later entries in memory and on the disk (Figure 13, 6)', () => {
    const { server, effects } = on(installed.server, persisted(4))
    expect([server.log.base.index, [...server.log], server.writeProgress.index]).toEqual([2, [entry(1, 'c'), entry(1, 'd')], 4])
    expect(effects.map(({ _tag }) => _tag)).toEqual(['Restore'])
    expect(writeIn(installed)).toMatchObject({ snapshot: { keepsSuffix: true }, truncateFrom: null, entries: [] })
  })

  it('confirms only the snapshot, and compares the later entries when they come', () => {
    expect([answerOf(installed), installed.server.commitIndex]).toMatchObject([{ matchIndex: 2 }, 2])
    const other = appendEntries({ term: 2, prevLogIndex: 2, prevLogTerm: 1, entries: [entry(1, 'other')] })
    expect(ignoredIn(on(installed.server, persisted(4), received(other)))).toEqual(['ReplacesCommitted'])
  })

  it('discards its whole log if the last included entry has another term (Figure 13, 7)', () => {
    const stepped = on(storing(2), snapshotStored(1, 2))
    expect([[...stepped.server.log], writeIn(stepped)]).toMatchObject([[], { snapshot: { keepsSuffix: false } }])
  })

  const { log } = installed.server
  const otherTerm = storing(2)
  it.each<readonly [what: string, isAllowed: boolean, before: Server, log: Server['log']]>([
    ['that step', true, before, log],
    ['the same step without doubt', false, { ...before, isInDoubt: undefined }, log],
    ['a snapshot that no leader has sent', false, { ...before, snapshots: before.snapshots.with({ receiving: null }) }, log],
    ['the loss of a later entry', false, before, log.truncateFrom(logIndex(4))],
    ['later entries after another term', false, otherTerm, logFrom(otherTerm.snapshots.receiving!.base, entries(2, 2))],
  ])('the invariant and the checker judge %s', (_, isAllowed, before, log) => {
    const step = { at: 0, event: snapshotStored(1, 2), before, after: { ...installed.server, log }, effects: [] }
    const violations: unknown[] = []
    of(step)
      .pipe(checking(inOrder))
      .subscribe((violation) => violations.push(violation))
    const { holds } = invariants.find(({ reads }) => reads.includes('isInDoubt'))!
    expect([holds(before, step.after), violations.length === 0]).toEqual([isAllowed, isAllowed])
  })
})

describe('a copy with a lower run number', () => {
  const run = (number: number, found: number) => ({ number, nonce: String(number).repeat(32), found, written: found, version: 9 })
  const knowing = (server: Server): Server => ({ ...server, lastRuns: [{ ...members[1]!, run: run(5, 50) }] })
  const ofCopy = (message: Message): RaftEvent => ({ _tag: 'Received', message, incarnation: incarnationOf(n2), run: run(2, 20) })

  it('is reported if it answers the newest request, or leads where no leader is known', () => {
    const re = progress(leader(), n2).inflight.at(-1)!.seq
    const steps = [re, re - 1].map((re) => on(knowing(leader()), ofCopy(appendEntriesReply({ re }))))
    steps.push(...[candidate(), follower()].map((server) => on(knowing(server), ofCopy(appendEntries({})))))
    expect(steps.map(ignoredIn)).toEqual([['CopiedDirectory'], [], ['CopiedDirectory'], []])
  })
})

it('a held server does not stand, and an only voter stands at once when it is let go', () => {
  const held = after(follower({ of: 1, settings: { standsAtOnce: true } }), { _tag: 'HoldChanged', isHeld: true }, timeout(1))
  const free = on(held, { _tag: 'HoldChanged', isHeld: false })
  expect([held.currentTerm, free.effects]).toEqual([0, [{ _tag: 'ArmElectionTimer', generation: 3, soon: true }]])
  expect(after(free.server, timeout(3)).role._tag).toBe('Candidate')
})

it.each([...new Set([oldestPeerVersion, newestVersion])])(
  'a cluster begins at version %i if that is the newest that a founder knows',
  (version) => {
    const vote = (from: typeof n2, version: number): RaftEvent => ({
      _tag: 'Received',
      message: requestVoteReply({ from, voteGranted: true }),
      incarnation: incarnationOf(from),
      run: { number: 1, nonce: incarnationOf(from), found: 0, written: 1, version },
    })
    const first = after(
      { ...follower(), incarnation: incarnationOf(n1) },
      timeout(1),
      persisted(1),
      vote(n2, version),
      vote(n3, newestVersion),
    )
    expect([first.role._tag, versionOf(first.log.configuration)]).toEqual(['Leader', version])
  },
)
