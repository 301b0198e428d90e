import { type HashCheck, isSameReplica, type ReplicaName } from '../../../../src/products/service/hashCheck/hashCheck.js'

/** Replicas that have applied the same log have different states (docs/troubleshooting.md#hash-checks). */
export interface HashAlarm {
  /** The servers whose states may be wrong. */
  readonly servers: ReadonlyArray<string>
  /** Those of them that are wrong: a majority of the voters agree on another hash. */
  readonly outvoted: ReadonlyArray<string>
  /** The alarm as a sentence: the finding, and what to do. */
  readonly message: string
}

/** The sentences of an alarm. */
export interface Advice {
  readonly outvoted: (servers: string) => string
  readonly undecided: (servers: string) => string
}

/** The alarm of a check, about those of its replicas that are still members; null if there is none. */
export const alarmOf = (check: HashCheck | null, members: ReadonlyArray<ReplicaName>, advice: Advice): HashAlarm | null => {
  const named = (check?.replicas ?? []).filter((one) => one.standing !== 'Sound' && members.some((member) => isSameReplica(member, one)))
  if (named.length === 0) return null
  const idsOf = (standing: string): ReadonlyArray<string> => named.filter((one) => one.standing === standing).map(({ id }) => id)
  const [outvoted, undecided] = [idsOf('Outvoted'), idsOf('Differing')]
  const sentences = [
    ...(outvoted.length > 0 ? [advice.outvoted(outvoted.join(', '))] : []),
    ...(undecided.length > 0 ? [advice.undecided(undecided.join(', '))] : []),
  ]
  return { servers: named.map(({ id }) => id), outvoted, message: sentences.join(' ') }
}
