import { type CheckHashes, isAlarmed } from '../../service/hashCheck/hashCheck.js'
import { bytesOfEntry, hashEntry, type StoreEntry } from '../log/entry.js'
import { formatOf, supports } from '../format/formats.js'
import { versionedOf } from '../versions/migration.js'
import { newPathsOf, partsAt, pathsThatBegan } from '../values/initialPaths.js'
import type { ReplicaState } from '../log/replica.js'
import { isPaused } from '../versions/rollout.js'
import { conversionsOf, type Converting } from '../reduce/conversions.js'
import { areCounted, indexesOf } from '../table/counted.js'
import { tablesIn } from '../values/state.js'

/*
 * Beside the batches, a leader proposes the state's beginning, its format, its limit, and what is new in the code.
 */

/** The code and the options of the leader. */
export interface Owing extends Converting {
  readonly version: number
  /** The limit of size that the program asks for, if it does. */
  readonly maxStateBytes?: number | undefined
  /** The limit of a store that has none yet. */
  readonly firstLimit: number
  readonly maxCommandBytes: number
}

/** What the committed configuration says that every member knows. */
export interface Known {
  readonly version: number
  readonly logFormat: number
  /** A check of these members. */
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

export const dutyOf = (owing: Owing, replica: ReplicaState, known: Known): Duty => {
  const { reducing, version, maxStateBytes, firstLimit } = owing
  const isBegun = replica.version > 0
  const hasTables = supports(known, 'tables')
  const limit = { maxStateBytes: maxStateBytes ?? firstLimit }
  const format = (logFormat: number) => ({ _tag: 'Format', logFormat, ...limit, ...conversionsOf(owing) }) as const
  if (isBegun && hasTables && !supports(replica, 'tables')) return propose(format(formatOf('tables')))
  const next = isBegun ? Math.min(known.version, version) : version
  if (next > replica.version) {
    if (!hasTables && reducing.tables.length > 0) return { _tag: 'AwaitTables' }
    const versioned = { ...versionedOf(reducing, next, hasTables), ...conversionsOf(owing) }
    // A configuration is ahead of the state if a leader that does not hold its version has raised it. That is final.
    if (isBegun) return propose({ _tag: 'Raise', ...versioned })
    return propose({ _tag: 'Begin', ...versioned, ...(hasTables && { ...limit, logFormat: known.logFormat }) })
  }
  const extension = extensionOf(owing, replica)
  if (extension !== null) return propose(extension)
  const indexes = indexesOf(reducing.tables)
  if (version === replica.version && !areCounted(indexes, replica.state)) return propose({ _tag: 'Indexes', indexes })
  if (maxStateBytes !== undefined && replica.maxStateBytes !== null && replica.maxStateBytes !== maxStateBytes)
    return propose({ _tag: 'Limit', maxStateBytes })
  if (!supports(known, 'changes') || supports(replica, 'changes') || replica.anachronism !== null) return { _tag: 'None' }
  return agreement(replica, known) ?? propose({ ...format(known.logFormat), paths: pathsThatBegan(reducing.initial, replica.state) })
}

/** Replicas that have reduced commands may differ, and changes fit only equal states. Null if they are equal. */
const agreement = ({ hashCheck, codeIndex }: ReplicaState, { check, since, isCompacted }: Known): Duty | null => {
  if (codeIndex === 0 && !isCompacted) return null
  if (hashCheck === null || hashCheck.index <= since) return propose(hashEntry(check))
  const members = hashCheck.replicas.filter(({ id, hasReported }) => !hasReported && check.voters.flat().includes(id)).map(({ id }) => id)
  return members.length > 0 || isAlarmed(hashCheck) ? { _tag: 'AwaitHashes', members } : null
}

/** The entry that adds what is new in `initial`. Null if nothing is, or if this code may not add it now. */
const extensionOf = ({ reducing, version }: Owing, replica: ReplicaState): StoreEntry | null => {
  if (!supports(replica, 'changes') || version !== replica.version || isPaused(replica)) return null
  const paths = newPathsOf(reducing.initial, replica.paths)
  if (paths.length === 0) return null
  const initial = partsAt(reducing.initial, paths)
  const tables = tablesIn(initial).map(({ path }) => path as ReadonlyArray<string>)
  return { _tag: 'Extend', version, paths, initial, tables, indexes: indexesOf(reducing.tables) }
}

/** True while the reducers of this code must wait for that entry. They do not wait for one that is too large. */
export const awaitsExtension = (owing: Owing, replica: ReplicaState): boolean => {
  const extension = extensionOf(owing, replica)
  return extension !== null && bytesOfEntry(extension).length <= owing.maxCommandBytes
}

/**
 * The parts of a replica that can bring a duty. Commands bring none, so duties are looked for only when one changes.
 */
export const causesOf = ({ version, logFormat, paths, maxStateBytes, hashCheck, rollout }: ReplicaState): ReadonlyArray<unknown> => [
  version,
  logFormat,
  paths,
  maxStateBytes,
  hashCheck,
  rollout,
]
