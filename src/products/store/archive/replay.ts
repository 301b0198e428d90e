import { crc32 } from '../../../crc32.js'
import { isQuorum } from '../../../raft/quorum.js'
import type { TimeSliced } from '../../../timeSlices.js'
import { supports } from '../../../values/formats.js'
import { applyEntriesSliced } from '../log/apply.js'
import { decodeEntry } from '../log/entry.js'
import type { CommittedEntry, MachineConfig, ReplicaState } from '../log/replica.js'
import { RootReducer } from '../reduce/rootReducer.js'
import { hashOfDigest } from '../../../values/digest.js'
import { ArchiveError } from './archiveError.js'
import { type BaseHeader, lacksTime, type SegmentContents, timeOfEntry } from './contents.js'
import type { Segment } from './names.js'

/*
 * Replays an archive with the state machine of the replicas, and without the application's code. After a missing entry,
 * the guard of each later change would void it in silence. So a segment must prove that it continues the chain.
 */

/** The place of an entry in the chain. */
export type ChainLink = Pick<BaseHeader, 'index' | 'checksum'>

export interface ArchivedEntry extends CommittedEntry {
  readonly checksum: number
  readonly segment: Segment
  /** Its own time. Without one it takes that of the next entry with a time, or of its segment. */
  readonly timeMs: number
}

/** A replica after an entry. */
export interface Replayed extends BaseHeader {
  readonly replica: ReplicaState
  /** The time of its last change, or of its base. */
  readonly timeMs: number
  /** Whether that change has no time of its own. A base does not tell. */
  readonly isApproximate?: boolean
  /** True also for a change that never has a time, as when a release adds a slice. */
  readonly isUntimed?: boolean
}

class NeedsCode extends Error {}

export const configWithoutCode = (): MachineConfig => ({
  rootReducer: new RootReducer({}),
  version: Infinity,
  migrations: {},
  migrate: () => {
    throw new NeedsCode()
  },
})

export const forkError = ({ name }: Pick<Segment, 'name'>, index: number): ArchiveError =>
  new ArchiveError(
    'Diverged',
    `The object ${name} contradicts another one at entry ${index}. Two clusters have written this history, perhaps from cloned ` +
      "disks. Choose an earlier moment, or move one cluster's objects away.",
  )

const describeEntries = (segment: Segment, { entries }: SegmentContents): ReadonlyArray<ArchivedEntry> => {
  const newestFirst: ArchivedEntry[] = []
  for (const entry of [...entries].reverse()) {
    const timeMs = timeOfEntry(entry) ?? (newestFirst.at(-1) ?? segment).timeMs
    newestFirst.push({ ...entry, checksum: crc32(entry.command), segment, timeMs })
  }
  return newestFirst.reverse()
}

/** The entries of a segment after a link. Throws if the segment has another entry at the link. */
export const continueChain = (link: ChainLink, segment: Segment, contents: SegmentContents): ReadonlyArray<ArchivedEntry> => {
  const entries = describeEntries(segment, contents)
  const found = contents.after === link.index ? contents.afterChecksum : entries.find(({ index }) => index === link.index)?.checksum
  if (link.checksum !== null && found !== null && found !== link.checksum) throw forkError(segment, link.index)
  return entries.filter(({ index }) => index > link.index)
}

/** The time of an entry with commands or a migration, and otherwise null. */
export const timeOfChange = (entry: ArchivedEntry): number | null => {
  const tag = decodeEntry(entry.command)?._tag
  return tag === 'Changes' || tag === 'Raise' ? entry.timeMs : null
}

/** True if no command of this history precedes the replica. Each leaves a session, a receipt or a hash check. */
export const isBeginning = (replica: ReplicaState): boolean =>
  supports(replica, 'receipts') &&
  replica.clients.sessions.size === 0 &&
  replica.receipts.batches.length === 0 &&
  replica.hashCheck === null

/** Applies the next entry. Returns null if that needs the application's code, as a migration does. */
export function* replayEntry(config: MachineConfig, before: Replayed, entry: ArchivedEntry): TimeSliced<Replayed | null> {
  const { index, term, checksum, segment } = entry
  if (!supports(before.replica, 'changes')) return null
  try {
    const { store: replica } = yield* applyEntriesSliced(config, before.replica, [entry])
    if (replica.mismatch !== null) throw new Error('Its change does not fit the state.')
    const [change] = replica.changes
    const time = change && {
      timeMs: change.now ?? entry.timeMs,
      isApproximate: change.now === null && lacksTime(entry),
      isUntimed: change.now === null,
    }
    return { ...before, index, term, checksum, replica, ...time }
  } catch (error) {
    if (error instanceof NeedsCode) return null
    throw new ArchiveError('Unreadable', `Entry ${index} in the object ${segment.name} cannot be applied. ${String(error)}`)
  }
}

const agreedHashOf = ({ hashCheck }: ReplicaState): number | null => {
  const hashOf = (voter: string): number | null | undefined => hashCheck?.replicas.find(({ id }) => id === voter)?.hash
  return hashCheck?.replicas.find(({ hash }) => isQuorum(hashCheck.voters, (voter) => hashOf(voter) === hash))?.hash ?? null
}

/** Compares the replay with the hash on which a majority has just agreed. Returns null for any other entry. */
export function* matchesReplicas(before: ReplicaState, after: ReplicaState): TimeSliced<boolean | null> {
  if (after.hashCheck === before.hashCheck || after.checkedState === null || agreedHashOf(before) !== null) return null
  const agreed = agreedHashOf(after)
  return agreed === null ? null : agreed === (yield* hashOfDigest(after.checkedState))
}
