import { isQuorum } from '../../../raft/quorum.js'

/**
 * The result of a hash check for one replica:
 *
 *  - `Sound`: no hash contradicts it;
 *  - `Differing`: its hash differs from another replica's, and no majority says which one is right;
 *  - `Outvoted`: a majority of the voters agree on another hash.
 */
export type HashStatus = 'Sound' | 'Differing' | 'Outvoted'

export interface JudgedReplica {
  readonly id: string
  /** Null: it abstains, or has not reported yet. */
  readonly hash: number | null
  /** Snapshots of a store have the status under this name. */
  readonly standing: HashStatus
}

/**
 * The replicas with the statuses that their hashes give them. `voters` has two sets during a change of members (§6).
 * Guarantees:
 *
 *  1. equal hashes raise no alarm, however few they are;
 *  2. only a majority of each set of voters outvotes a replica, or clears it. The hash of a learner is no vote;
 *  3. a replica without a hash keeps its status;
 *  4. so whenever a replica is outvoted, a majority of the voters are sound.
 */
export const verdict = <R extends JudgedReplica>(
  voters: ReadonlyArray<ReadonlyArray<string>>,
  replicas: ReadonlyArray<R>,
): ReadonlyArray<R> => {
  const hashOf = (voter: string): number | null => replicas.find(({ id }) => id === voter)?.hash ?? null
  const hashed = replicas.filter(({ hash }) => hash !== null)
  const agreed = hashed.find(({ hash }) => isQuorum(voters, (voter) => hashOf(voter) === hash))
  // It is known that an outvoted replica differs.
  const differ = new Set(hashed.filter(({ standing }) => standing !== 'Outvoted').map(({ hash }) => hash)).size > 1
  const statusOf = ({ hash, standing }: R): HashStatus => {
    if (hash === null) return standing
    if (agreed !== undefined) return hash === agreed.hash ? 'Sound' : 'Outvoted'
    return differ && standing === 'Sound' ? 'Differing' : standing
  }
  return replicas.map((replica) => ({ ...replica, standing: statusOf(replica) }))
}
