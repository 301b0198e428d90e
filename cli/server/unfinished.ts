import { randomBytes } from 'node:crypto'
import { mkdir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { lastValueFrom } from 'rxjs'
import { isBesideData, segmentFile, voteFile } from '../../streams/storage/disk/layout.js'
import { headerOrigin } from '../../streams/storage/disk/replay.js'
import { readRecord, recordHeaderBytes } from '../../streams/storage/disk/record.js'
import { ownerOf } from '../../streams/storage/disk/repairIdentity.js'
import { readSlots } from '../../streams/storage/disk/vote.js'
import { rename } from '../../streams/storage/disk/rename.js'

/** The files that `init` writes before the identity, last first. */
const firstFiles = ['identity.json.new', 'vote', '0000000001.log']

/**
 * Moves what an interrupted `init` has left into a folder of `directory`, which has no identity. It changes nothing if
 * there is any other file, an entry or a vote: then a server has run here, and has lost its identity.
 */
export const setAsideUnfinished = async (directory: string): Promise<void> => {
  const names = (await readdir(directory).catch(() => [])).filter((name) => !isBesideData(name))
  const left = firstFiles.filter((name) => names.includes(name))
  if (left.length < names.length || !names.includes('0000000001.log') || !(await hasNeverRun(directory, names.includes('vote')))) return
  const folder = join(directory, `unfinished-${randomBytes(4).toString('hex')}`)
  await mkdir(folder, { mode: 0o700 })
  for (const name of left) await rename(join(directory, name), join(folder, name))
}

/** The header of the log is complete before the vote file is made. */
const hasNeverRun = async (directory: string, hasVoteFile: boolean): Promise<boolean> => {
  const log = await readFile(segmentFile(directory, 1))
  const header = readRecord(log, 0, headerOrigin)
  if (header === null) return !hasVoteFile
  if (log.length > recordHeaderBytes + header.payload.length) return false
  const slot = hasVoteFile ? readSlots(await readFile(voteFile(directory)), await lastValueFrom(ownerOf(directory))) : null
  return slot === null || slot.hardState.currentTerm === 0
}
