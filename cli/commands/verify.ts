import { either } from 'fp-ts'
import { stat } from 'node:fs/promises'
import { lastValueFrom } from 'rxjs'
import { checkStates, type StateBesideLog } from '../../streams/products/kv/disk/checkBeside.js'
import { diskStorage } from '../../streams/storage/disk/diskStorage.js'
import { readHoldings, readOtherGroups } from '../../streams/storage/disk/holdings.js'
import { checkBackup, openBackup } from '../client/backupFile.js'
import { isReplicaBackup } from '../../streams/replica/backup/format.js'
import { clusterOf } from '../server/clusterOf.js'
import { verifyReplicaBackup } from '../server/replicaBackup.js'
import { backupDetails, backupText } from '../client/backupText.js'
import { type Scratch, withScratch } from '../client/scratch.js'
import { checkingStore } from '../client/progress.js'
import type { Command } from '../command.js'
import { refusedAtDirectory, refusedBy } from '../commandError.js'
import type { Io } from '../io.js'
import { done, type CliOutcome } from '../outcome.js'
import { count } from '../view/format.js'
import { groupText, directoryDetails, directoryText } from '../view/directory.js'

/** `rxraft verify`: reads and checks all of a data directory or of a backup, and reports what it holds. */
export const verify: Command = async ({ args: [path = ''], io }) => {
  const isFile = await stat(path).then(
    (found) => found.isFile(),
    () => false,
  )
  return isFile ? withScratch(io, (scratch) => verifyBackup(path, scratch)) : verifyDirectory(path, io)
}

const verifyDirectory = async (path: string, io: Io): Promise<CliOutcome> => {
  try {
    const notices: string[] = []
    const storage = diskStorage(path, { notify: ({ message }) => notices.push(message) })
    const found = await lastValueFrom(readHoldings(storage))
    const holdings = { ...found, clusterId: await clusterOf(path, found) }
    const groups = await lastValueFrom(readOtherGroups(storage))
    const states = await lastValueFrom(checkStates(storage, checkingStore(io)))
    const damaged = states.map(({ found }) => found).find(either.isLeft)
    if (damaged !== undefined) return refusedBy(damaged.left)
    const lines = [directoryText(path, holdings), ...groups.map(groupText), ...states.flatMap(stateText), ...notices]
    const text = [...lines, 'Every checksum is right.', ''].join('\n')
    const others = groups.length === 0 ? {} : { groups: groups.map((one) => ({ group: one.group ?? 0, ...directoryDetails(one) })) }
    return done({ ...directoryDetails(holdings), ...others, notices }, text)
  } catch (error) {
    return refusedAtDirectory(error)
  }
}

/** Says how far a store on the disk is. One in memory has no line. */
const stateText = ({ group, found }: StateBesideLog): ReadonlyArray<string> => {
  if (either.isLeft(found) || found.right === null) return []
  const { index, revision } = found.right
  return [
    `${group === 0 ? 'Its store' : `The store of group ${group}`} is on the disk, up to entry ${count(index)} and revision ${count(revision)}.`,
  ]
}

const verifyBackup = async (path: string, scratch: Scratch): Promise<CliOutcome> => {
  const file = await openBackup(path, scratch)
  if (either.isLeft(file)) return file.left
  if (isReplicaBackup(file.right)) return verifyReplicaBackup(path, file.right)
  const backup = await checkBackup(path, file.right, scratch, 'outline')
  if (either.isLeft(backup)) return backup.left
  return done(
    backupDetails(backup.right),
    `${backupText(path, backup.right)}\n${backup.right.groups.length === 1 ? 'Its checksum is' : 'Their checksums are'} right.\n`,
  )
}
