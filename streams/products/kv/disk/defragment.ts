import { statfs } from 'node:fs/promises'
import { messageOf } from '../../../storage/disk/errors.js'
import { syncDirectory, syncFile } from '../../../storage/disk/sync.js'
import { damageInRead } from './damage.js'
import { type EngineFile, openEngineFile } from './engineFile.js'
import type { UntilSpace } from './fullDisk.js'
import { LiveCopy } from './liveCopy.js'
import { fileOf, removeDatabase, type StateFile, unfinishedFile } from './stateFiles.js'
import { rename } from '../../../storage/disk/rename.js'

export interface Defragmenting {
  readonly directory: string
  readonly file: Omit<StateFile, 'state'>
  readonly untilSpace: UntilSpace
  /** Hears how much is copied, from 0 to 1. What it throws ends the work. */
  readonly onProgress: (part: number) => void
}

/** The disk must have this much more than the copy takes, because the log goes on. */
const spareBytes = 1 << 20

/**
 * Moves a database into a file without free pages, which has the next number. Gives null then, and the former file may
 * be removed. If no copy can be made, it says why, and nothing has changed. It fails if the state must stop.
 *
 *   copy    cccccccs-cs-R     c: a chunk; s: a sync; R: it gets its name, and counts
 *   writes  -w--w--w-----w    they wait for the last chunk, and while they outrun the copy
 *
 * A crash before R leaves a file that the next start removes. At R both files have the same rows.
 */
export const defragment = async (work: Defragmenting): Promise<string | null> => {
  const { directory, file, untilSpace } = work
  const [unfinished, next] = [unfinishedFile(directory), fileOf(directory, file.number + 1)]
  let refusal: string | null = null
  const refuse = (error: unknown): false => {
    const damage = damageInRead(error)
    if (damage !== null) throw damage
    refusal = messageOf(error)
    return false
  }
  const swap = async (finish: () => Promise<void>): Promise<EngineFile | null> => {
    if (!(await finish().then(() => true, refuse))) return null
    await untilSpace(() => rename(unfinished, next))
    await syncDirectory(directory)
    return untilSpace(() => openEngineFile(next))
  }
  let target: EngineFile | undefined
  let copy: LiveCopy | undefined
  const close = async (): Promise<void> => {
    const open = target
    target = undefined
    await open?.close()
  }
  const step = async (): Promise<boolean> => {
    const goesOn = await copy!.step()
    if (goesOn) work.onProgress(Math.min(1, target!.size().rows / file.database.size().rows))
    return goesOn
  }
  const gainOnWrites = async (): Promise<void> => {
    for (let goesOn = true; goesOn && copy!.isBehind();) goesOn = await step()
  }
  const begin = async (): Promise<true> => {
    await mustFit(directory, file.database.size().usedBytes)
    await removeDatabase(unfinished)
    target = await openEngineFile(unfinished, { noSync: true })
    copy = new LiveCopy(file.database, target)
    while (await step()) if (copy.isBehind()) await file.database.holdWrites(gainOnWrites)
    await syncFile(unfinished)
    await copy.step()
    return true
  }
  const finish = async (): Promise<void> => {
    await copy!.finish()
    await close()
    await syncFile(unfinished)
  }
  try {
    if (await begin().catch(refuse)) await file.database.moveTo(() => swap(finish))
    return refusal
  } finally {
    copy?.end()
    await close()
    await removeDatabase(unfinished).catch(() => undefined)
  }
}

const mustFit = async (directory: string, usedBytes: number): Promise<void> => {
  const { bavail, bsize } = await statfs(directory)
  const [needed, free] = [usedBytes + spareBytes, bavail * bsize]
  if (free < needed) throw new Error(`its copy needs ${Math.ceil(needed / 1e6)} MB, and the disk has ${Math.floor(free / 1e6)} MB free`)
}
