import { mkdir, readdir } from 'node:fs/promises'
import type { Incarnation } from '../../src/raft/ids.js'
import { groupsDirectory, removedReplica, replicaDirectory, replicasAmong } from '../../streams/raft/storage/disk/layout.js'
import { replicaIn } from '../../streams/raft/storage/replica.js'
import { setAside } from './setAside.js'

/** The path of a replica that was moved out of a data directory, and the name that the next one will have. */
export interface SetAside {
  readonly kept: string
  readonly incarnation: Incarnation
}

/**
 * Moves the replica of a group out of its data directory, and notes that it was removed. It has forgotten votes, so the
 * group gets a replica with another name there (docs/inside/design.md).
 */
export const setAsideReplica = async (directory: string, group: number, incarnation: Incarnation): Promise<SetAside> => {
  const replica = replicasAmong(await readdir(groupsDirectory(directory))).get(group)?.replica ?? 1
  // The note comes first: after a crash, no replica begins under the old name.
  await mkdir(removedReplica(directory, group, replica), { recursive: true })
  const kept = await setAside(directory, replicaDirectory(directory, group, replica), `damaged-${group}-${replica}`)
  return { kept, incarnation: replicaIn(incarnation, replica) }
}
