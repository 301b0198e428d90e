import * as t from 'io-ts'

/*
 * Servers of one cluster are replaced one after another, so builds of several versions run together. The configuration
 * therefore holds the version of the cluster: the newest one that every member knows. A message, an entry kind or an
 * apply rule that came with a version is used only once the cluster has reached it (docs/inside/design.md).
 */

/** The newest cluster version that this build knows. */
export const newestVersion = 8

/** The version of a cluster, from 1. A configuration that was written before there were versions is of version 1. */
export const ClusterVersion = new t.Type<number, number>(
  'ClusterVersion',
  (u): u is number => isVersion(u),
  (u, context) => (u === undefined ? t.success(1) : isVersion(u) ? t.success(u) : t.failure(u, context)),
  t.identity,
)
export type ClusterVersion = t.TypeOf<typeof ClusterVersion>

const isVersion = (u: unknown): u is number => Number.isSafeInteger(u) && Number(u) >= 1

/** A version where one that is left out stays so. */
export const KnownVersion = t.refinement(t.number, isVersion, 'Version')

/**
 * A feature that came with a cluster version. `stateMachineVersion` and `expelled` are fields of configurations.
 * `storeFormat3` to `storeFormat6` are formats of a store's log, and `images` are snapshots of the key/value store.
 * `notices` are messages of a hand-over, which a member reads or drops. Older leaders would promote `nonVoters`.
 * `outcomes` are what the leader of a `scanMachine` appends with each command. `resumes` is a field of a store's
 * attempt markers: older releases ignore it, so their snapshots would differ. Older leaders would ignore the
 * `snapshotRequests` of a second service.
 */
const cameWith = {
  command: 1,
  noop: 1,
  configuration: 1,
  stateMachineVersion: 2,
  expelled: 3,
  storeFormat3: 3,
  images: 3,
  storeFormat4: 4,
  notices: 4,
  storeFormat5: 5,
  nonVoters: 5,
  outcomes: 6,
  resumes: 6,
  storeFormat6: 6,
  snapshotRequests: 6,
} as const
/** A kind of entry, or a field in one, that came with a cluster version. */
export type Feature = keyof typeof cameWith

/**
 * True if a cluster of `version` may use `feature`, because every member knows it. A leader checks this before it
 * appends such an entry.
 */
export const allows = (version: ClusterVersion, feature: Feature): boolean => version >= cameWith[feature]

/**
 * True if a server may have several rounds of reads in flight. An older leader lets each question of a follower replace
 * the last one, which delays the answer. This is not a `Feature`, because programs may switch over that union.
 */
export const allowsOverlappingReads = (version: ClusterVersion): boolean => version >= 7

/** True if the commands of a scan may have idempotency keys. An older member would neither honour nor keep them. */
export const allowsIdempotencyKeys = (version: ClusterVersion): boolean => version >= 8

/** True if a member that tells no lag has none. An older member tells none, however busy it is. */
export const allowsTrustInCalm = (version: ClusterVersion): boolean => version >= 8

/**
 * The version of a cluster whose members know these versions: the lowest of them. Without members it is this build's
 * version.
 */
export const clusterVersion = (supported: ReadonlyArray<ClusterVersion>): ClusterVersion =>
  supported.length === 0 ? newestVersion : Math.min(...supported)

/**
 * The versions that a server knows, or that a whole cluster may use. `version` is that of this library.
 * `stateMachineVersion` is that of the commands, and belongs to the application. One that is left out is 1.
 */
export interface Versions {
  readonly version?: ClusterVersion
  readonly stateMachineVersion?: number
}

/** The newest versions that all of these servers know. */
export const commonVersions = (all: ReadonlyArray<Versions>): Required<Versions> => ({
  version: clusterVersion(all.map(({ version = 1 }) => version)),
  stateMachineVersion: Math.min(...all.map(({ stateMachineVersion = 1 }) => stateMachineVersion)),
})
