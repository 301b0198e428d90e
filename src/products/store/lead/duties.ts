import { isQuorum } from '../../../raft/quorum.js'
import { type CheckHashes, isAlarmed } from '../../service/hashCheck/hashCheck.js'
import { encodeEntry, hashEntry, rolloutEntry, type StoreEntry } from '../log/entry.js'
import { formatOf, isWritable, supports } from '../../../values/formats.js'
import { makeVersionSpec } from '../versions/migration.js'
import { initializedPaths, newPathsOf, partsAt } from '../../../values/initialPaths.js'
import type { ReplicaState } from '../log/replica.js'
import { isPaused, mayRaiseFormat, type Rollout } from '../versions/rollout.js'
import { type CommandCode, conversionsOf } from '../reduce/conversions.js'
import { areCounted, indexesOf } from '../table/counted.js'
import { tablesIn } from '../../../values/state.js'

/*
 * A leader's duties are the entries that it proposes on its own: to initialize the state, to raise the log format, to
 * set the size limit, and to add the slices, fields and indexes that are new in its code.
 */

/** The code and the options of the leader. */
export interface LeaderConfig extends CommandCode {
  readonly version: number
  /** The limit of size that the program asks for, if it does. */
  readonly maxStateBytes?: number | undefined
  /** The limit of a store that has none yet. */
  readonly defaultMaxStateBytes: number
  readonly maxCommandBytes: number
}

/** What the committed configuration says of all members. */
export interface ClusterSupport {
  /** The version of the application that they have. */
  readonly version: number
  /** False while an older release could still be started on the log, and would misread a new entry. */
  readonly isRaised: boolean
  /** The newest format of the log that they can apply. */
  readonly logFormat: number
  /** The command that starts a hash check of these members. */
  readonly check: CheckHashes
  /** The last entry that the leader had applied when it learnt this. */
  readonly since: number
  /** True if a snapshot has replaced entries. */
  readonly isCompacted: boolean
}

export type Duty =
  /** `awaitsHashes`: further hashes may still come, so the leader gives them some time first. */
  { readonly _tag: 'Propose'; readonly entry: StoreEntry; readonly awaitsHashes?: boolean } | { readonly _tag: 'None' }

const propose = (entry: StoreEntry): Duty => ({ _tag: 'Propose', entry })
const none: Duty = { _tag: 'None' }

/** The most urgent duty. The caller performs it, and asks again. */
export const nextDuty = (config: LeaderConfig, replica: ReplicaState, cluster: ClusterSupport): Duty => {
  const { rootReducer, version, maxStateBytes, defaultMaxStateBytes } = config
  const isBegun = replica.version > 0
  if (!cluster.isRaised) return none
  // A migration's last trial ends by itself in a format that this release writes.
  const mayLeaveFormat = !isWritable(replica) || mayRaiseFormat(replica, cluster.logFormat)
  if (isBegun && mayLeaveFormat) return leaveFormerFormat(config, replica, cluster)
  const next = isBegun ? Math.min(cluster.version, version) : version
  if (next > replica.version) {
    const spec = { ...makeVersionSpec(rootReducer, next), ...conversionsOf(config) }
    // A configuration is ahead of the state if a leader that does not hold its version has raised it. That is final.
    if (isBegun) return propose({ _tag: 'Raise', ...spec })
    return propose({ _tag: 'Begin', ...spec, maxStateBytes: maxStateBytes ?? defaultMaxStateBytes, logFormat: cluster.logFormat })
  }
  const extension = makeExtendEntry(config, replica)
  if (extension !== null) return propose(extension)
  const indexes = indexesOf(rootReducer.tables)
  if (version === replica.version && !areCounted(indexes, replica.state)) return propose({ _tag: 'Indexes', indexes })
  if (maxStateBytes !== undefined && replica.maxStateBytes !== null && replica.maxStateBytes !== maxStateBytes)
    return propose({ _tag: 'Limit', maxStateBytes })
  return none
}

/** The next of the entries that end a former format. */
const leaveFormerFormat = (config: LeaderConfig, replica: ReplicaState, cluster: ClusterSupport): Duty => {
  const { rootReducer, maxStateBytes = config.defaultMaxStateBytes } = config
  const format = (logFormat: number) => ({ _tag: 'Format', logFormat, maxStateBytes, ...conversionsOf(config) }) as const
  if (!supports(replica, 'tables')) return propose(format(formatOf('tables')))
  if (!mayRaiseFormat(replica, cluster.logFormat)) return propose(beforeLastTrial(replica.rollout))
  if (supports(replica, 'changes')) return propose(format(cluster.logFormat))
  if (replica.codeSkew !== null) return none
  return onceStatesAgree({ ...format(cluster.logFormat), paths: initializedPaths(rootReducer.initial, replica.state) }, replica, cluster)
}

/** Ends the pause of a migration. It keeps its activation, and has its last trial again in the new format. */
const beforeLastTrial = ({ since, stage }: Rollout): StoreEntry =>
  rolloutEntry({ _tag: 'Enter', since, stage: stage && { _tag: 'Trying', version: stage.version, members: [] } })

/**
 * Before format 4 each replica ran the reducers, so replicas may have diverged. Logged changes fit only equal states,
 * so a fresh hash check must pass first, unless no reducer ever ran. Commands wait for it, so a majority is enough. A
 * later replica is `isUnverified`.
 */
const onceStatesAgree = (entry: StoreEntry, { hashCheck, codeIndex }: ReplicaState, cluster: ClusterSupport): Duty => {
  const { check, since, isCompacted } = cluster
  if (codeIndex === 0 && !isCompacted) return propose(entry)
  if (hashCheck === null || hashCheck.index <= since) return propose(hashEntry(check))
  const hasReported = (voter: string): boolean => hashCheck.replicas.some((one) => one.id === voter && one.hasReported)
  if (isAlarmed(hashCheck) || !isQuorum(check.voters, hasReported)) return none
  return { _tag: 'Propose', entry, awaitsHashes: !check.voters.flat().every(hasReported) }
}

/** The entry that adds what is new in `initial`. Null if nothing is, or if this code may not add it now. */
const makeExtendEntry = ({ rootReducer, version }: LeaderConfig, replica: ReplicaState): StoreEntry | null => {
  if (!isWritable(replica) || version !== replica.version || isPaused(replica)) return null
  const paths = newPathsOf(rootReducer.initial, replica.paths)
  if (paths.length === 0) return null
  const initial = partsAt(rootReducer.initial, paths)
  const tables = tablesIn(initial).map(({ path }) => path as ReadonlyArray<string>)
  return { _tag: 'Extend', version, paths, initial, tables, indexes: indexesOf(rootReducer.tables) }
}

/** True while the reducers must wait for an `Extend` entry. They do not wait for one that is too large to propose. */
export const awaitsExtension = (config: LeaderConfig, replica: ReplicaState): boolean => {
  const extension = makeExtendEntry(config, replica)
  return extension !== null && encodeEntry(extension).length <= config.maxCommandBytes
}

/** The fields whose change can cause a duty. Commands change none of them, so they cost no call of `nextDuty`. */
export const dutyInputsOf = ({
  version,
  logFormat,
  paths,
  maxStateBytes,
  hashCheck,
  rollout,
}: Partial<ReplicaState>): ReadonlyArray<unknown> => [version, logFormat, paths, maxStateBytes, hashCheck, rollout]
