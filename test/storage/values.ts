import { votersOnly } from '../../src/raft/state/configuration.js'
import type { SnapshotPointer } from '../../src/raft/effect.js'
import { logIndex, nodeId, snapshotRef, term } from '../../src/raft/ids.js'

export * from '../../streams/testing/conformance/values.js'

/** As the first version of the cluster wrote it: the golden files hold it. */
export const configuration = { ...votersOnly(['n1', 'n2', 'n3'].map(nodeId)), version: 1 }
export const incarnation = '0123456789abcdef0123456789abcdef'

/** Snapshot `ref` of entry `index`. The log keeps the entries after it. */
export const pointer = (ref: number, size: number, index: number, { term: t = 1, keepsSuffix = true } = {}): SnapshotPointer => ({
  ref: snapshotRef(ref),
  size,
  base: { index: logIndex(index), term: term(t), configuration },
  keepsSuffix,
})
