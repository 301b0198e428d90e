import * as t from 'io-ts'
import { byCodeUnit, Incarnation, NodeId } from '../ids.js'
import { Address } from './address.js'
import { ClusterVersion, clusterVersion, KnownVersion, newestVersion } from './version.js'

/*
 * §6: the members of the cluster. A server always uses the latest configuration in its log, committed or not. So the
 * log keeps track of it (log.ts), and truncating the log takes it back.
 */

/**
 * A member of the cluster. `incarnation` names its data directory; null until a leader has learned it. The same name
 * with another incarnation is another server: its votes do not count. The addresses say where other servers and where
 * clients reach it. A network of one process needs none.
 */
export const Member = t.readonly(
  t.exact(
    t.intersection([
      t.type({ id: NodeId, incarnation: t.union([Incarnation, t.null]) }),
      t.partial({ peerAddress: Address, clientAddress: Address }),
    ]),
  ),
  'Member',
)
export type Member = t.TypeOf<typeof Member>

/**
 * The members of a cluster.
 *
 * @example
 * const withLearner: Simple = { ...votersOnly([nodeId('n1')]), learners: [{ id: nodeId('n2'), incarnation: null }] }
 */
export const Simple = t.readonly(
  t.exact(
    t.intersection([
      t.type({ _tag: t.literal('Simple'), version: ClusterVersion, voters: t.readonlyArray(Member), learners: t.readonlyArray(Member) }),
      t.partial({ stateMachineVersion: KnownVersion, expelled: t.readonlyArray(Incarnation), removed: t.readonlyArray(NodeId) }),
    ]),
  ),
  'Simple',
)
/**
 * Voters decide; learners receive the log and do not count (thesis §4.2.1). For `version` and `stateMachineVersion` see
 * version.ts. `expelled` has the data directories that were last removed for good, oldest first. No rule of Raft reads
 * it: replicas that heal their cluster do not admit these again. `removed` has the last names that have left and not
 * come back. An only voter does not wait for them.
 */
export type Simple = t.TypeOf<typeof Simple>

/**
 * The old members and the new ones, while the new ones replace the old (§6).
 *
 * @example
 * const joint: Joint = { _tag: 'Joint', old: votersOnly([nodeId('n1')]), new: votersOnly([nodeId('n1'), nodeId('n2')]) }
 */
export const Joint = t.readonly(t.strict({ _tag: t.literal('Joint'), old: Simple, new: Simple }), 'Joint')
/** Joint consensus, C-old,new: agreement needs a majority of both halves (§6). */
export type Joint = t.TypeOf<typeof Joint>

/**
 * The codec of a `Configuration`.
 *
 * @example
 * import { Configuration, nodeId, votersOnly } from 'rxraft/core'
 * Configuration.is(votersOnly([nodeId('n1')])) // true
 * Configuration.is({ _tag: 'Simple' }) // false
 */
export const Configuration = t.union([Simple, Joint], 'Configuration')
/** The set of servers of the cluster (§6). */
export type Configuration = t.TypeOf<typeof Configuration>

/** A voter of a new cluster: its name, or its name and its addresses. */
export type NewVoter = NodeId | Omit<Member, 'incarnation'>

/**
 * The configuration of a new cluster: `voters`, sorted by name, and no learners.
 *
 * @example
 * votersOnly([nodeId('n1'), nodeId('n2')])
 * votersOnly([{ id: nodeId('n1'), peerAddress: { host: '10.0.0.1', port: 7501 } }])
 */
export const votersOnly = (voters: ReadonlyArray<NewVoter>): Simple => {
  const byName = new Map(voters.map((voter) => (typeof voter === 'string' ? [voter, { id: voter }] : [voter.id, voter])))
  return {
    _tag: 'Simple',
    version: newestVersion,
    voters: [...byName.values()]
      .sort((a, b) => byCodeUnit(a.id, b.id))
      .map(({ id, ...addresses }) => ({ id, incarnation: null, ...addresses })),
    learners: [],
  }
}

/** The same, of version 1 if it was written before there were versions. */
export const withVersion = <C extends Configuration>(c: C): C =>
  c._tag === 'Simple'
    ? { ...c, version: (c.version as number | undefined) ?? 1 }
    : { ...c, old: withVersion(c.old), new: withVersion(c.new) }

const halves = (c: Configuration): ReadonlyArray<Simple> => (c._tag === 'Simple' ? [c] : [c.old, c.new])

/**
 * The names of the voters: one list, or two lists while the configuration is joint. Agreement needs a majority of every
 * list.
 */
export const voterSets = (c: Configuration): ReadonlyArray<ReadonlyArray<NodeId>> => {
  let sets = knownVoterSets.get(c)
  if (sets === undefined) knownVoterSets.set(c, (sets = halves(c).map((half) => half.voters.map(({ id }) => id))))
  return sets
}
/** Every acknowledgement needs the sets of the same few configurations, so each is computed only once. */
const knownVoterSets = new WeakMap<Configuration, ReadonlyArray<ReadonlyArray<NodeId>>>()

/**
 * All servers that get the log, each once, sorted by name.
 *
 * @example
 * members(votersOnly([nodeId('n2'), nodeId('n1')])) // ['n1', 'n2']
 */
export const members = (c: Configuration): ReadonlyArray<NodeId> =>
  [...new Set(halves(c).flatMap((half) => [...half.voters, ...half.learners].map(({ id }) => id)))].sort(byCodeUnit)

/** The same, with data directories and addresses. A name has one data directory in a configuration. */
export const membersOf = (c: Configuration): ReadonlyArray<Member> => members(c).map((id) => memberOf(c, id)!)

/** The version of the cluster. In a joint configuration both halves decide, so the lower version counts. */
export const versionOf = (c: Configuration): ClusterVersion =>
  c._tag === 'Simple' ? c.version : clusterVersion([c.old.version, c.new.version])

/**
 * The version of commands that every state machine of the cluster can apply: the option `stateMachineVersion` of its
 * servers.
 */
export const stateMachineVersionOf = (c: Configuration): number =>
  c._tag === 'Simple' ? (c.stateMachineVersion ?? 1) : Math.min(stateMachineVersionOf(c.old), stateMachineVersionOf(c.new))

/** The most expelled data directories that are remembered, and the most removed names. */
export const maxExpelled = 64

/** The data directories that were removed for good. One that an operator has added again may still be among them. */
export const expelledIn = (c: Configuration): ReadonlyArray<Incarnation> => (c._tag === 'Simple' ? c : c.new).expelled ?? []

/**
 * The member `id`; undefined if there is none. Every message needs it, and a search among a few names costs less than a
 * table.
 */
export const memberOf = (c: Configuration, id: NodeId): Member | undefined => {
  if (c._tag === 'Joint') return memberOf(c.new, id) ?? memberOf(c.old, id)
  for (const member of c.voters) if (member.id === id) return member
  for (const member of c.learners) if (member.id === id) return member
  return undefined
}

/** The incarnation of `id`; null if it is not known, undefined if `id` is not a member. */
export const incarnationOf = (c: Configuration, id: NodeId): Incarnation | null | undefined => memberOf(c, id)?.incarnation

/** True if the configuration means the server with this name and data directory. */
export const isNamed = (c: Configuration, id: NodeId, incarnation: Incarnation | null): boolean => {
  const named = incarnationOf(c, id)
  return named === undefined || named === null || named === incarnation
}

/** True if the server may vote. The name of a voter with another data directory is another server. */
export const isVoter = (c: Configuration, { id, incarnation }: Member): boolean =>
  isNamed(c, id, incarnation) && halves(c).some((half) => half.voters.some((voter) => voter.id === id))

/** The configuration of a server that will join a cluster. It knows no members, and waits for a leader to call. */
export const noMembers: Simple = { _tag: 'Simple', version: newestVersion, voters: [], learners: [] }

/** The voters whose data directories are not known yet. */
export const anonymousVoters = (c: Configuration): ReadonlyArray<NodeId> =>
  halves(c).flatMap((half) => half.voters.flatMap(({ id, incarnation }) => (incarnation === null ? [id] : [])))

/** True if there are such voters: no server has led since the cluster was made. */
export const isAnonymous = (c: Configuration): boolean =>
  halves(c).some((half) => half.voters.some(({ incarnation }) => incarnation === null))

/** `c`, with the incarnations from `known` for members that have none. Nothing else changes. */
export const withIncarnations = (c: Configuration, known: ReadonlyArray<Member>): Configuration => {
  const named = (member: Member): Member => {
    const incarnation = member.incarnation ?? known.find(({ id }) => id === member.id)?.incarnation ?? null
    return incarnation === member.incarnation ? member : { ...member, incarnation }
  }
  const namedHalf = (half: Simple): Simple => ({ ...half, voters: half.voters.map(named), learners: half.learners.map(named) })
  return c._tag === 'Simple' ? namedHalf(c) : { _tag: 'Joint', old: namedHalf(c.old), new: namedHalf(c.new) }
}
