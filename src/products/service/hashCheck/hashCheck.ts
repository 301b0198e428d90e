import { type JudgedReplica, verdict } from './verdict.js'

/*
 * Replicas compare their states through the log (docs/troubleshooting.md#hash-checks). `CheckHashes` names the log
 * index. Each replica hashes the state that it had there, and says so with `ReportHash`. So all of them come to the
 * same verdict, at the same entry, and a snapshot keeps it.
 */

/** A member of the cluster. The same id with another data directory is another replica. */
export interface ReplicaName {
  readonly id: string
  /** Null: it is not known, or the storage has none. */
  readonly incarnation: string | null
}

/** A leader begins a hash check: each member hashes the state that it has at this entry. */
export interface CheckHashes {
  readonly _tag: 'CheckHashes'
  /** One set, or two during a change of members. */
  readonly voters: ReadonlyArray<ReadonlyArray<string>>
  /** Voters and learners. */
  readonly members: ReadonlyArray<{ readonly id: string; readonly incarnation: string | null }>
}

/** A member reports its hash for the check that the entry `index` began. Null: it cannot make one, and abstains. */
export interface ReportHash {
  readonly _tag: 'ReportHash'
  readonly index: number
  readonly server: string
  readonly hash: number | null
}

export type HashCommand = CheckHashes | ReportHash

export interface CheckedReplica extends ReplicaName, JudgedReplica {
  readonly hasReported: boolean
}

/** The last check. It is a part of the replicated state. */
export interface HashCheck extends Pick<CheckHashes, 'voters'> {
  /** The entry that began it. */
  readonly index: number
  readonly replicas: ReadonlyArray<CheckedReplica>
}

export const isSameReplica = (a: ReplicaName, b: ReplicaName): boolean =>
  a.id === b.id && (a.incarnation === null || b.incarnation === null || a.incarnation === b.incarnation)

/** The next check. A replica keeps its status until its hash says otherwise, or until it is replaced. */
export const beginCheck = (last: HashCheck | null, index: number, { voters, members }: CheckHashes): HashCheck => ({
  index,
  voters,
  replicas: members.map(({ id, incarnation }) => {
    const standing = last?.replicas.find((known) => isSameReplica(known, { id, incarnation }))?.standing ?? 'Sound'
    return { id, incarnation, hasReported: false, hash: null, standing }
  }),
})

/**
 * The check after a report. One for an older check changes nothing. A replica that has restarted may have another
 * state, so its new hash replaces the former one.
 */
export const withReport = <C extends HashCheck>(check: C | null, { index, server, hash }: ReportHash): C | null => {
  if (check?.index !== index) return check
  const replicas = check.replicas.map((one) => (one.id === server ? { ...one, hasReported: true, hash: hash ?? one.hash } : one))
  return { ...check, replicas: verdict(check.voters, replicas) }
}

/** True if some replica may be wrong. */
export const isAlarmed = (check: HashCheck | null): boolean => check?.replicas.some(({ standing }) => standing !== 'Sound') === true

/** True if a majority has outvoted this replica. */
export const isOutvoted = (check: HashCheck | null, name: ReplicaName): boolean =>
  check?.replicas.some((one) => one.standing === 'Outvoted' && isSameReplica(one, name)) === true
