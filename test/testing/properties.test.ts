import { describe, expect, it } from '@jest/globals'
import type { Apply, Restore } from '../../src/raft/effect.js'
import { InvariantViolation } from '../../src/raft/error.js'
import { logIndex, nodeId, type NodeId, snapshotRef, term } from '../../src/raft/ids.js'
import type { Message } from '../../src/raft/messages.js'
import { logFrom } from '../../src/raft/state/chunkedLog.js'
import { noMembers } from '../../src/raft/state/configuration.js'
import { commandEntry, type Entry, noopEntry } from '../../src/raft/state/entry.js'
import type { Recovered, Server } from '../../src/raft/state/server.js'
import { isOnDisk } from '../../streams/testing/disk.js'
import { watch, type Watched } from '../../streams/testing/properties.js'
import {
  appendEntriesReply,
  ascii,
  entry,
  follower,
  type Given,
  installSnapshotReply,
  leader,
  n1,
  n2,
  n3,
  out,
  requestVote,
  requestVoteReply,
} from '../raft/servers.js'

/** The invariant that `move` breaks, up to the first colon, or null. */
const broken = (move: () => unknown): string | null => {
  try {
    move()
    return null
  } catch (error) {
    if (error instanceof InvariantViolation) return error.invariant.split(':')[0]!
    throw error
  }
}

const diskOf = ({ currentTerm, votedFor, log, commitIndex }: Server): Recovered => ({
  currentTerm,
  votedFor,
  log,
  commitIndex,
  snapshot: null,
})
const watched = (server: Server, disk = diskOf(server)): Watched => ({ id: server.id, server, disk })
const given = (id: NodeId, of: Given): Watched => watched(follower({ ...of, id }))
const leads = (id: NodeId, of: Given): Watched => watched({ ...leader(of), id })

const fourth = follower({ id: nodeId('n4'), log: [1], commit: 1 })
const joining = watched({ ...fourth, log: logFrom({ ...fourth.log.base, configuration: noMembers }, fourth.log.from(logIndex(1))) })

/** Four voters, of which so many have a committed entry. */
const atFirst = (count: number) => [n1, n2, n3, fourth.id].map((id, i) => given(id, { of: 4, ...(i < count && { log: [1], commit: 1 }) }))

describe('the properties of a cluster are checked after each move', () => {
  const cases: ReadonlyArray<readonly [what: string, moves: ReadonlyArray<ReadonlyArray<Watched>>, name: string | null]> = [
    ['one leader for each term', [[leads(n1, { T: 2 }), leads(n2, { T: 3 })]], null],
    ['two leaders of a term at once', [[leads(n1, { T: 2 }), leads(n2, { T: 2 })]], 'Election Safety'],
    ['two leaders of a term, one after the other', [[leads(n1, { T: 2 })], [leads(n2, { T: 2 })]], 'Election Safety'],
    ['logs that differ after the last entry that they share', [[given(n1, { log: [1, 2] }), given(n2, { log: [1, 3, 3] })]], null],
    ['the same entry after another term', [[given(n1, { log: [1, 3] }), given(n2, { log: [2, 3] })]], 'Log Matching'],
    [
      'a leader without an entry of an older term that is committed',
      [[given(n1, { log: [1, 1], commit: 2 }), given(n2, { log: [1, 1] })], [leads(n3, { T: 3, log: [1] })]],
      'Leader Completeness',
    ],
    [
      'an old leader without an entry that a newer term committed',
      [[given(n1, { log: [1, 3], commit: 2 }), given(n2, { log: [1, 3] })], [leads(n3, { T: 2, log: [1] })]],
      null,
    ],
    [
      'two servers with different entries committed at an index',
      [
        [given(n1, { log: [1, 2], commit: 2 }), given(n2, { log: [1, 2] })],
        [given(n2, { log: [1, 3], commit: 2 }), given(n3, { log: [1, 3] })],
      ],
      'what one server knows to be committed, no other server knows otherwise (§5.4)',
    ],
    [
      'a committed entry on the disk of one server of three',
      [[given(n1, { log: [1, 1], commit: 2 }), given(n2, { log: [1] }), given(n3, { log: [1] })]],
      'what is committed is on the disks of a majority, from then on (§5.3)',
    ],
    [
      'a committed entry that two servers have in memory, and one on its disk',
      [[given(n1, { log: [1], commit: 1 }), watched(follower({ id: n2, log: [1] }), diskOf(follower()))]],
      'what is committed is on the disks of a majority, from then on (§5.3)',
    ],
    [
      'a committed entry at a majority, and at a server that joins and knows no members',
      [[given(n1, { log: [1] }), given(n2, { log: [1] }), joining]],
      null,
    ],
    [
      'the same without a majority',
      [[given(n1, { log: [1] }), given(n2, {}), joining]],
      'what is committed is on the disks of a majority, from then on (§5.3)',
    ],
    ['an entry that is committed at two of four', [atFirst(2)], 'what is committed is on the disks of a majority, from then on (§5.3)'],
    ['an entry that a majority has committed, and that two of four have now', [atFirst(3), atFirst(2)], null],
    ['the same at one of four', [atFirst(3), atFirst(1)], 'what is committed is on the disks of a majority, from then on (§5.3)'],
  ]

  it.each(cases)('%s', (_, moves, name) => {
    const { check } = watch()
    expect(broken(() => moves.forEach((cluster) => check(cluster, 'a move')))).toBe(name)
  })

  it('a violation names the move and the servers that run', () => {
    const down: Watched = { ...given(n3, {}), server: null }
    expect(() => watch().check([leads(n1, { T: 2 }), leads(n2, { T: 2 }), down], 'n2 wins')).toThrow(/n2 wins\nn1 Leader .*\nn2 Leader .*$/)
  })
})

describe('the state machines of a cluster', () => {
  const safety = 'State Machine Safety'
  const order = 'commands are applied in the order of the log, each once per run (§5.3)'
  const forward = 'a snapshot only ever advances a state machine (§7)'
  const [x, y, noop] = [entry(1, 'x'), entry(1, 'y'), noopEntry(term(1))]
  const { log } = follower()
  const apply = (firstIndex: number, ...entries: ReadonlyArray<Entry>): Apply => ({
    _tag: 'Apply',
    firstIndex: logIndex(firstIndex),
    entries,
  })
  const restore = (index: number, size: number): Restore => ({
    _tag: 'Restore',
    base: { ...log.base, index: logIndex(index) },
    snapshot: { ref: snapshotRef(1), size },
  })
  const machines = (...entries: ReadonlyArray<Entry>) => {
    const seen = watch()
    const whole = log.append(entries)
    return {
      ...seen,
      applies: (id: NodeId, ...what: Parameters<typeof apply>) => broken(() => seen.applying({ id, log: whole }, apply(...what))),
    }
  }

  it('get each command once, in order', () => {
    const { applies, restarted } = machines(x, y, x)
    expect([applies(n1, 1, x), applies(n1, 2, y), applies(n1, 2, y)]).toEqual([null, null, order])
    expect(applies(n2, 2, y)).toBe(order)
    restarted(n1, logIndex(0))
    expect([applies(n1, 1, x, y), applies(n1, 3, x)]).toEqual([null, null])
  })

  it('are not notified of entries without a command', () => {
    const { applies } = machines(noop, x, noop, noop, y)
    expect([applies(n1, 2, x), applies(n1, 5, y)]).toEqual([null, null])
  })

  it('get the same command at an index', () => {
    const { applies } = machines(x, x)
    expect([applies(n1, 1, x), applies(n2, 1, y)]).toEqual([null, safety])
    expect([commandEntry(term(2), ascii('x')), entry(1, 'xx')].map((other) => applies(n3, 1, other))).toEqual([safety, safety])
  })

  it('begin with a snapshot that holds all commands up to its index', () => {
    const { applies, stateAfter, restoring } = machines(x, y, x)
    applies(n1, 1, x, y, x)
    expect([1, 3].map((index) => stateAfter(logIndex(index)))).toEqual([ascii('x'), ascii('xyx')])
    const restores = (id: NodeId, index: number, stored: string | undefined, size = stored?.length ?? 0) =>
      broken(() => restoring(id, restore(index, size), stored === undefined ? undefined : ascii(stored)))
    expect(['xx', 'x', 'xyx', undefined].map((stored) => restores(n2, 2, stored))).toEqual([safety, safety, safety, safety])
    expect(restores(n2, 2, 'xy', 3)).toBe(safety)
    expect([restores(n2, 2, 'xy'), restores(n2, 2, 'xy'), restores(n2, 1, 'x')]).toEqual([null, forward, forward])
    expect([applies(n2, 2, y), applies(n2, 3, x)]).toEqual([order, null])
  })
})

describe('a message promises only what the disk of its sender holds', () => {
  const holds = (message: Message, disk: Given, sender: Given = disk): boolean =>
    isOnDisk(message, diskOf(follower(disk)), follower(sender))

  it('a vote for itself or for another', () => {
    const asks = requestVote({ ...out, term: 2 })
    const disks: ReadonlyArray<Given> = [{ T: 2, votedFor: n1 }, { T: 3 }, { T: 2 }, { T: 2, votedFor: n3 }, { T: 1, votedFor: n1 }]
    expect(disks.map((disk) => holds(asks, disk))).toEqual([true, true, false, false, false])
    const votes = (voteGranted: boolean) => requestVoteReply({ ...out, term: 2, voteGranted })
    expect([n2, n1, null].map((votedFor) => holds(votes(true), { T: 2, votedFor }))).toEqual([true, false, false])
    expect(holds(votes(false), { T: 1 })).toBe(true)
  })

  it('entries, unless a newer term has replaced them', () => {
    const has = (matchIndex: number, success = true) => appendEntriesReply({ ...out, term: 1, matchIndex, success })
    const sender = { log: [1, 1] }
    expect([1, 2].map((index) => holds(has(index), { log: [1] }, sender))).toEqual([true, false])
    expect(holds(has(2), { log: [1] }, { log: [1, 1], T: 2 })).toBe(true)
    expect(holds(has(2, false), { log: [1] }, sender)).toBe(true)
    expect(holds(appendEntriesReply({ ...out, term: 2, matchIndex: 1 }), { log: [1] }, { log: [2] })).toBe(false)
  })

  it('a snapshot', () => {
    const has = (matchIndex: number, T = 1) => installSnapshotReply({ ...out, term: T, matchIndex })
    expect([1, 2].map((index) => holds(has(index), { log: [1] }))).toEqual([true, false])
    expect(holds(has(2), { log: [1] }, { log: [1], T: 2 })).toBe(true)
  })
})
