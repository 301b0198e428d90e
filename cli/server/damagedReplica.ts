import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { noMembers } from '../../src/raft/state/configuration.js'
import type { Incarnation } from '../../src/raft/ids.js'
import { makeDirectory } from '../../streams/storage/disk/bootstrap.js'
import { nodeFileSystem } from '../../streams/storage/disk/fileSystem.js'
import type { Identity } from '../../streams/storage/disk/identity.js'
import { groupsDirectory, isOfFirstReplica, replicaDirectory, replicasAmong, stateDirectory } from '../../streams/storage/disk/layout.js'
import { syncDirectory } from '../../streams/storage/disk/sync.js'
import { replicaIn } from '../../streams/storage/replica.js'
import { setAside } from './setAside.js'
import { rename } from '../../streams/storage/disk/rename.js'

/** The path of a replica that was moved out of a data directory, and the name of the next one. */
export interface SetAside {
  readonly kept: string
  readonly incarnation: Incarnation
}

/**
 * Moves the replica of a group out of its data directory, and makes an empty one. The former has forgotten votes, so
 * the new one has another incarnation.
 */
export const setAsideReplica = async (directory: string, group: number, owner: Identity): Promise<SetAside> => {
  const replica = replicasAmong(await readdir(groupsDirectory(directory))).get(group)?.replica ?? 1
  const [former, next] = [replicaDirectory(directory, group, replica), replicaDirectory(directory, group, replica + 1)]
  const incarnation = replicaIn(owner.incarnation, replica)
  // The new one comes first: after a crash, no replica begins under the old name.
  await rm(`${next}.new`, { recursive: true, force: true })
  await lastValueFrom(makeDirectory(`${next}.new`, { ...owner, ...(group > 0 && { group }), incarnation }, noMembers, nodeFileSystem))
  await rename(`${next}.new`, next)
  await syncDirectory(groupsDirectory(directory))
  if (group === 0 && replica === 1) await gatherFirst(directory, former)
  return { kept: await setAside(directory, former, `damaged-${group}-${replica}`), incarnation }
}

/**
 * The first replica of group 0 is the data directory itself. An empty state says that the keys are kept on the disk.
 */
const gatherFirst = async (directory: string, folder: string): Promise<void> => {
  await mkdir(folder, { mode: 0o700 })
  for (const name of (await readdir(directory)).filter(isOfFirstReplica)) await rename(join(directory, name), join(folder, name))
  if (!existsSync(stateDirectory(directory))) return
  await rename(stateDirectory(directory), stateDirectory(folder))
  await mkdir(stateDirectory(directory), { mode: 0o700 })
}
