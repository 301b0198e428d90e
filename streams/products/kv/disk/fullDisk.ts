import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { defer, lastValueFrom, type Observable, type SchedulerLike, timer } from 'rxjs'
import type { Notify } from '../../../storage/disk/notice.js'
import { waitingForSpace, writeAgainMs } from '../../../storage/disk/freeSpace.js'

/** Does some work. If the disk has no space for it, does it again, as a whole, until there is space. */
export type UntilSpace = <A>(work: () => Promise<A>) => Promise<A>

export interface FullDiskOptions {
  readonly notify: Notify
  readonly scheduler: SchedulerLike
  /** Ends the wait. */
  readonly closing$: Observable<unknown>
}

/** How the state in a directory waits on a full disk: like the log beside it. */
export const untilSpaceIn = (directory: string, { notify, scheduler, closing$ }: FullDiskOptions): UntilSpace => {
  const waitForSpace = waitingForSpace(notify, () => timer(writeAgainMs, scheduler), closing$)
  return (work) => {
    let wasFull = false
    const attempt = async (): ReturnType<typeof work> => {
      if (wasFull) await probeSpace(directory)
      try {
        return await work()
      } catch {
        // The engine reports a full disk as it does a broken one.
        wasFull = true
        await probeSpace(directory)
        return work()
      }
    }
    return lastValueFrom(defer(attempt).pipe(waitForSpace(directory, meanwhile)))
  }
}

const meanwhile = 'new changes stay in its log and in memory, up to 64 MiB'

export const probeFile = (directory: string): string => join(directory, 'probe')
const probeBytes = 1 << 20

/** Fails with the reason if the disk has no space. */
const probeSpace = async (directory: string): Promise<void> => {
  const probe = probeFile(directory)
  try {
    await writeFile(probe, Buffer.alloc(probeBytes, 1), { mode: 0o600, flush: true })
  } finally {
    await rm(probe, { force: true })
  }
}
