import { type CheckHashes, isAlarmed } from '../../service/hashCheck/hashCheck.js'
import { encodeEntry, hashEntry, type StoreEntry } from '../log/entry.js'
import { formatOf, supports } from '../format/formats.js'
import { makeVersionSpec } from '../versions/migration.js'
import { initializedPaths, newPathsOf, partsAt } from '../values/initialPaths.js'
import type { ReplicaState } from '../log/replica.js'
import { isPaused, mayRaiseFormat } from '../versions/rollout.js'
import { type CommandCode, conversionsOf } from '../reduce/conversions.js'
import { areCounted, indexesOf } from '../table/counted.js'
import { tablesIn } from '../values/state.js'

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

/** The application version and the log format that all members support, by the committed configuration. */
export interface ClusterSupport {
  readonly version: number
  readonly logFormat: number
  /** The command that starts a hash check of these members. */
  readonly check: CheckHashes
  /** The last entry that the leader had applied when it learnt this. */
  readonly since: number
  /** True if a snapshot has replaced entries. */
  readonly isCompacted: boolean
}

export type Duty =
  | { readonly _tag: 'Propose'; readonly entry: StoreEntry }
  /** The code has tables, and the log cannot have them yet. */
  | { readonly _tag: 'AwaitTables' }
  /** The log of changes waits for the hashes of these members. None: the hashes differ. */
  | { readonly _tag: 'AwaitHashes'; readonly members: ReadonlyArray<string> }
  | { readonly _tag: 'None' }

const propose = (entry: StoreEntry): Duty => ({ _tag: 'Propose', entry })

/** The most urgent duty. The caller performs it, and asks again. */
export const nextDuty = (config: LeaderConfig, replica: ReplicaState, cluster: ClusterSupport): Duty => {
  const { rootReducer, version, maxStateBytes, defaultMaxStateBytes } = config
  const isBegun = replica.version > 0
  const hasTables = supports(cluster, 'tables')
  const limit = { maxStateBytes: maxStateBytes ?? defaultMaxStateBytes }
  const format = (logFormat: number) => ({ _tag: 'Format', logFormat, ...limit, ...conversionsOf(config) }) as const
  if (isBegun && hasTables && !supports(replica, 'tables')) return propose(format(formatOf('tables')))
  if (supports(replica, 'changes') && mayRaiseFormat(replica, cluster.logFormat)) return propose(format(cluster.logFormat))
  const next = isBegun ? Math.min(cluster.version, version) : version
  if (next > replica.version) {
    if (!hasTables && rootReducer.tables.length > 0) return { _tag: 'AwaitTables' }
    const spec = { ...makeVersionSpec(rootReducer, next, hasTables), ...conversionsOf(config) }
    // A configuration is ahead of the state if a leader that does not hold its version has raised it. That is final.
    if (isBegun) return propose({ _tag: 'Raise', ...spec })
    return propose({ _tag: 'Begin', ...spec, ...(hasTables && { ...limit, logFormat: cluster.logFormat }) })
  }
  const extension = makeExtendEntry(config, replica)
  if (extension !== null) return propose(extension)
  const indexes = indexesOf(rootReducer.tables)
  if (version === replica.version && !areCounted(indexes, replica.state)) return propose({ _tag: 'Indexes', indexes })
  if (maxStateBytes !== undefined && replica.maxStateBytes !== null && replica.maxStateBytes !== maxStateBytes)
    return propose({ _tag: 'Limit', maxStateBytes })
  if (!supports(cluster, 'changes') || supports(replica, 'changes') || replica.codeSkew !== null) return { _tag: 'None' }
  return (
    requireEqualStates(replica, cluster) ??
    propose({ ...format(cluster.logFormat), paths: initializedPaths(rootReducer.initial, replica.state) })
  )
}

/**
 * Before format 4 each replica ran the reducers, so replicas may have diverged. Logged changes fit only equal states,
 * so a fresh hash check must pass first. Null once it has, or if no reducer ever ran.
 */
const requireEqualStates = ({ hashCheck, codeIndex }: ReplicaState, { check, since, isCompacted }: ClusterSupport): Duty | null => {
  if (codeIndex === 0 && !isCompacted) return null
  if (hashCheck === null || hashCheck.index <= since) return propose(hashEntry(check))
  const members = hashCheck.replicas.filter(({ id, hasReported }) => !hasReported && check.voters.flat().includes(id)).map(({ id }) => id)
  return members.length > 0 || isAlarmed(hashCheck) ? { _tag: 'AwaitHashes', members } : null
}

/** The entry that adds what is new in `initial`. Null if nothing is, or if this code may not add it now. */
const makeExtendEntry = ({ rootReducer, version }: LeaderConfig, replica: ReplicaState): StoreEntry | null => {
  if (!supports(replica, 'changes') || version !== replica.version || isPaused(replica)) return null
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
