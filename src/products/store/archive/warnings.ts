import { supports } from '../../../values/formats.js'
import type { ReplicaState } from '../log/replica.js'
import type { ArchiveObject, Base } from './names.js'

/* What the writer tells the operator about the objects of its archive. */

export const describeFork = ({ name }: ArchiveObject): string =>
  `The archive has contradicting entries in ${name}, so this cluster writes no more to that history.`

export const describeForkedHistory = (history: string): string =>
  `This cluster has begun a new history, because a copy of its disks or another bootstrap has also written ${history}. ` +
  'That history no longer expires here. When it is neither written nor needed, delete it with `rxraft archive forget`.'

export const describeLostBase = ({ name }: Base): string =>
  `The archive has lost its base ${name}. Make sure that nothing else deletes objects there, such as an expiry rule.`

export const describeResized = ({ name, bytes }: Base): string =>
  `The archive's sink lists another length than it was given: ${name} had ${bytes} bytes, and now counts as incomplete. ` +
  'A sink that encrypts or compresses must list the length that its get returns.'

/**
 * Describes the gap before a base of this replica, or returns null. The entries after `reach` are missing, or the
 * result of a migration has changed before a base could save it. `migrated` is the first version without a base.
 */
export const describeGapBefore = (replica: ReplicaState, reach: number, migrated: number | undefined): string | null => {
  const { appliedIndex, version, stateId } = replica
  const lacksEntries = reach < appliedIndex
  const lacksMigration = migrated !== undefined && (migrated < version || !stateId.startsWith('@'))
  if (!supports(replica, 'changes') || !(lacksEntries || lacksMigration)) return null
  const start = lacksEntries ? `entry ${reach}` : `the migration to version ${migrated}`
  return `The archive has a gap after ${start}. It continues with a base at entry ${appliedIndex}.`
}
