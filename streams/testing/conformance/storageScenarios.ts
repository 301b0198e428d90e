import type { Persist } from '../../../src/raft/effect.js'
import { type Incarnation, logIndex, nodeId, term } from '../../../src/raft/ids.js'
import type { Configuration, Member, Simple } from '../../../src/raft/state/configuration.js'
import { commandEntry, configurationEntry, type Entry } from '../../../src/raft/state/entry.js'
import type { LogBase } from '../../../src/raft/state/log.js'
import { command, hardState, persist, snapshotBytes } from './values.js'
import { type WriteBatch, pointer } from './writeHistory.js'

const member = (n: number): Member => ({
  id: nodeId(`n${n}`),
  incarnation: String(n).repeat(32) as Incarnation,
  peerAddress: { host: `n${n}.example`, port: 7_501 },
})
const simple: Simple = { _tag: 'Simple', version: 2, voters: [1, 2, 3].map(member), learners: [member(4)], stateMachineVersion: 7 }
const joint: Configuration = { _tag: 'Joint', old: simple, new: { ...simple, voters: [1, 2, 4].map(member), learners: [] } }

const base = (index: number, inTerm: number, configuration: Configuration = simple): LogBase => ({
  index: logIndex(index),
  term: term(inTerm),
  configuration,
})

/** The fields of a write that appends the entries from `first` to `last`. No two are equal. */
export const range = (inTerm: number, first: number, last = first): { firstIndex: number; entries: ReadonlyArray<Entry> } => ({
  firstIndex: first,
  entries: Array.from({ length: last - first + 1 }, (_, i) => command(inTerm, `entry ${first + i}`)),
})

const twelveEntries = (configuration: Configuration = simple): Persist =>
  persist({ hardState: hardState(1, 'n1'), entries: [configurationEntry(term(1), configuration), ...range(1, 2, 12).entries] })

/** Batches for a new storage, by their subject. Each aims at mistakes that are easy to make with a database. */
export const storageScenarios: Readonly<Record<string, () => ReadonlyArray<WriteBatch>>> = {
  'terms and votes': () => [
    [persist({ hardState: hardState(1) })],
    [persist({ hardState: hardState(1, 'n2') })],
    [persist({ entries: [configurationEntry(term(1), simple)] })],
    [persist({ hardState: hardState(2), firstIndex: 2 })],
    [persist({ hardState: hardState(3, 'n3'), firstIndex: 2 }), persist(range(3, 2))],
    [persist({ snapshot: pointer(1, 10, base(2, 3)), firstIndex: 3 })],
  ],
  // Figure 2: "delete the existing entry and all that follow it".
  'truncated logs': () => [
    [twelveEntries(), persist({ firstIndex: 13, entries: [configurationEntry(term(1), joint)] })],
    [persist({ hardState: hardState(2), truncateFrom: 9, ...range(2, 9) })],
    [persist(range(2, 10, 14)), persist({ hardState: hardState(3), truncateFrom: 11, ...range(3, 11) })],
    [persist({ hardState: hardState(4), truncateFrom: 5, firstIndex: 5 })],
    [persist({ hardState: hardState(5), truncateFrom: 1, ...range(5, 1) })],
  ],
  // Figure 13: "retain log entries following it" (6), or "discard the entire log" (7).
  'compacted logs': () => [
    [twelveEntries(joint)],
    [persist({ snapshot: pointer(8, 10, base(2, 1, joint)), firstIndex: 13 })],
    [persist({ snapshot: pointer(9, 20, base(5, 2), false), hardState: hardState(2), firstIndex: 6 })],
    [persist(range(2, 6, 8)), persist({ snapshot: pointer(10, 5, base(8, 2)), firstIndex: 9 })],
    [persist(range(2, 9, 15)), persist({ snapshot: pointer(11, 30, base(10, 3), false), hardState: hardState(3), ...range(3, 11, 13) })],
    [
      persist({ snapshot: pointer(12, 10, base(11, 3)), firstIndex: 14 }),
      persist({ snapshot: pointer(13, 10, base(12, 3)), firstIndex: 14 }),
    ],
  ],
  // Databases read, write and delete in pages, mostly of up to 1,000 rows or 1 MiB.
  'thousands of entries': () => [
    [twelveEntries(), ...Array.from({ length: 138 }, (_, i) => persist(range(1, 13 + i))), persist(range(1, 151, 2_200))],
    [persist({ hardState: hardState(2), truncateFrom: 1_100, ...range(2, 1_100) })],
    [persist({ snapshot: pointer(1, 10, base(1_050, 1)), firstIndex: 1_101 })],
  ],
  // A table puts a short row into the gap that long ones have left. So a read without ORDER BY has another order.
  'commands of many lengths': () => {
    const entries = Array.from({ length: 300 }, (_, i) => commandEntry(term(1), snapshotBytes(i, i < 100 ? 1_700 : 10 + (i % 7))))
    return [[persist({ hardState: hardState(1), entries })]]
  },
  'large, equal and unaligned commands': () => {
    const bytes = snapshotBytes(1, 1_100_000)
    const commands = [bytes.subarray(0, 600_000), bytes.subarray(600_000), bytes.subarray(3, 10), new Uint8Array(8), new Uint8Array(8)]
    return [[persist({ hardState: hardState(1), entries: commands.map((command) => commandEntry(term(1), command)) })]]
  },
  'indexes and terms beyond 32 bits': () => {
    const lateTerm = 2 ** 40 + 1
    const index = 2 ** 32 - 2
    return [
      [persist({ hardState: hardState(lateTerm) })],
      [persist({ snapshot: pointer(1, 10, base(index, lateTerm), false), ...range(lateTerm, index + 1, index + 5) })],
      [persist({ snapshot: pointer(2, 10, base(index + 3, lateTerm)), firstIndex: index + 6, commitIndex: index + 4 })],
    ]
  },
}
