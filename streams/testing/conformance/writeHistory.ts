import type { Persist, Write } from '../../../src/raft/effect.js'
import { commandEntry, configurationEntry, noopEntry } from '../../../src/raft/state/entry.js'
import { logIndex, nodeId, snapshotRef, term } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import type { LogBase } from '../../../src/raft/state/log.js'
import type { Recovered } from '../../../src/raft/state/server.js'
import { afterWrite, recordsOf } from '../../storage/memory/writes.js'
import { command, hardState, persist, snapshotBytes } from './values.js'

export type WriteBatch = ReadonlyArray<Persist>

/** A batch, and the state that a storage then holds. */
export interface WriteStep {
  readonly batch: WriteBatch
  readonly after: Recovered
}

const largeBytes = 200_000
const fourth = votersOnly(['n1', 'n2', 'n3', 'n4'].map(nodeId))

export const pointer = (ref: number, size: number, base: LogBase, keepsSuffix = true): Write['snapshot'] => ({
  ref: snapshotRef(ref),
  size,
  base,
  keepsSuffix,
})

/** Batches with every kind of change that a server writes, after a state in which it has written nothing. */
const batchesAfter = ({ log: { configuration } }: Recovered): ReadonlyArray<WriteBatch> => {
  const base = (index: number, t: number, members = configuration): LogBase => ({
    index: logIndex(index),
    term: term(t),
    configuration: members,
  })
  return [
    [persist({ hardState: hardState(1, 'n1'), entries: [noopEntry(term(1)), command(1, 'a'), command(1, 'b')] })],
    [
      persist({ hardState: hardState(2), truncateFrom: 3, firstIndex: 3, entries: [command(2, 'c')], commitIndex: 1 }),
      persist({ hardState: hardState(2, 'n2'), firstIndex: 4, entries: [configurationEntry(term(2), fourth)], commitIndex: 4 }),
    ],
    [
      persist({
        firstIndex: 5,
        entries: [command(2, ''), { ...command(2, 'of a later version'), kind: 200 }, commandEntry(term(2), snapshotBytes(0, largeBytes))],
        commitIndex: 5,
      }),
    ],
    [persist({ snapshot: pointer(1, 150_000, base(3, 2)), firstIndex: 8, commitIndex: 5 })],
    [persist({ hardState: hardState(3), firstIndex: 8, entries: [command(3, 'd')], commitIndex: 5 })],
    [persist({ snapshot: pointer(2, 0, base(5, 2, fourth)), truncateFrom: 7, firstIndex: 7, entries: [command(3, 'e')], commitIndex: 7 })],
    // A leader's snapshot goes beyond the log, and replaces all of it (Figure 13, 7).
    [persist({ snapshot: pointer(3, 70_000, base(20, 4, fourth), false), hardState: hardState(4), firstIndex: 21, commitIndex: 20 })],
    [persist({ firstIndex: 21, entries: [command(4, 'f'), command(4, 'g')], commitIndex: 21 })],
    [persist({ hardState: hardState(5, 'n3'), firstIndex: 23, commitIndex: 22 })],
  ]
}

const written = (state: Recovered, batch: WriteBatch): Recovered => batch.map(({ write }) => write).reduce(afterWrite, state)

/** The writes of a server that has found `recovered`. The default batches are for a new storage. */
export const writeHistoryAfter = (recovered: Recovered, batches = batchesAfter(recovered)): ReadonlyArray<WriteStep> => {
  let after = recovered
  return batches.map((batch) => {
    after = written(after, batch)
    return { batch, after }
  })
}

/**
 * The states that may be found if `batch` came after `before` and was not acknowledged. Each prefix of its records is
 * one. Term and vote may also be there without the rest, because a storage may keep them separately.
 */
export const partsOf = (before: Recovered, batch: WriteBatch): ReadonlyArray<Recovered> => {
  let state = before
  const states = batch.flatMap(({ write }) => recordsOf(write)).map((record) => (state = afterWrite(state, record)))
  const { currentTerm, votedFor, commitIndex } = written(before, batch)
  return [before, { ...before, currentTerm, votedFor }, ...states].map((state) => ({ ...state, commitIndex }))
}
