import process from 'node:process'
import { getHeapStatistics } from 'node:v8'
import { resourceLimits } from 'node:worker_threads'

const MiB = 2 ** 20

/** The bytes that this thread may take for objects that stay. */
export const oldSpaceHere = (): number =>
  oldSpaceOf(
    getHeapStatistics().heap_size_limit,
    [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv],
    resourceLimits.maxOldGenerationSizeMb,
  )

/**
 * V8's limit includes up to 192 MiB for new objects, which hold no data. The last of Node's flags counts, and without
 * one the limit of a worker thread.
 */
export const oldSpaceOf = (heapLimit: number, flags: ReadonlyArray<string>, workerMiB = 0): number => {
  const asked = Number([...flags.join(' ').matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? workerMiB) * MiB
  return asked > 0 ? Math.min(asked, heapLimit) : Math.max(heapLimit - 192 * MiB, heapLimit / 2)
}
