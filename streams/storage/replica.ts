import type { Incarnation } from '../../src/raft/ids.js'

/*
 * A group may leave a machine and come back. The new replica has forgotten the votes of the former one, so it needs an
 * incarnation of its own (docs/inside/design.md). The first replica of each group has that of the data directory: who
 * knows the directories of its founders knows their replicas. Later ones differ from it in the last eight digits.
 */

const digits = 8

/** True if `replica` is the incarnation of a replica in `directory`. */
export const isReplicaIn = (directory: Incarnation, replica: Incarnation): boolean =>
  replica === directory || replica.slice(0, -digits) === directory.slice(0, -digits)

/** The incarnation of a replica in `directory`, where the group was removed `removals` times before. */
export const replicaIn = (directory: Incarnation, removals: number): Incarnation => {
  const last = (Number.parseInt(directory.slice(-digits), 16) + removals) >>> 0
  return `${directory.slice(0, -digits)}${last.toString(16).padStart(digits, '0')}` as Incarnation
}
