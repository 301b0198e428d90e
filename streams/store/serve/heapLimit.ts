import process from 'node:process'
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'
import { resourceLimits } from 'node:worker_threads'

const MiB = 2 ** 20

/** The bytes that this thread may take for objects that stay. */
export const oldSpaceHere = (): number =>
  oldSpaceOf(
    getHeapStatistics().heap_size_limit,
    [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv],
    resourceLimits.maxOldGenerationSizeMb,
  )

/** V8 collects garbage at the latest halfway to its limit. So with nine tenths in use, about eight are live. */
export const isOldSpaceFull = (): boolean => {
  const max = 0.9 * oldSpaceHere()
  if (getHeapStatistics().used_heap_size < max) return false
  const spaces = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith('new_'))
  return spaces.reduce((sum, space) => sum + space.space_used_size, 0) >= max
}

/**
 * V8's limit includes up to 192 MiB for new objects, which hold no data. The last of Node's flags counts, and without
 * one the limit of a worker thread.
 */
export const oldSpaceOf = (heapLimit: number, flags: ReadonlyArray<string>, workerMiB = 0): number => {
  const asked = Number([...flags.join(' ').matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? workerMiB) * MiB
  return asked > 0 ? Math.min(asked, heapLimit) : Math.max(heapLimit - 192 * MiB, heapLimit / 2)
}
