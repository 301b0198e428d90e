import { totalmem } from 'node:os'
import process from 'node:process'
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'
import { resourceLimits } from 'node:worker_threads'

const MiB = 2 ** 20

/** What decides the size of a heap. */
interface HeapSettings {
  /** The limit that V8 reports. It includes the space for new objects, which hold no data. */
  readonly heapLimit: number
  /** The bytes of the machine, or of the container. */
  readonly memory: number
  readonly flags: ReadonlyArray<string>
  /** The limit of a worker thread for objects that stay. */
  readonly workerMiB?: number | undefined
}

/** The bytes of the machine, or of the container if it has a limit. */
export const totalMemoryHere = (): number => Math.min(totalmem(), process.constrainedMemory() || Infinity)

let oldSpace: number | undefined

/** The bytes that this thread may take for objects that stay. */
export const oldSpaceHere = (): number =>
  (oldSpace ??= oldSpaceOf({
    heapLimit: getHeapStatistics().heap_size_limit,
    memory: totalMemoryHere(),
    flags: [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv],
    workerMiB: resourceLimits.maxOldGenerationSizeMb,
  }))

/** V8 collects garbage at the latest halfway to its limit. So with nine tenths in use, about eight are live. */
export const isOldSpaceFull = (): boolean => {
  const max = 0.9 * oldSpaceHere()
  if (getHeapStatistics().used_heap_size < max) return false
  const spaces = getHeapSpaceStatistics().filter((space) => !space.space_name.startsWith('new_'))
  return spaces.reduce((sum, space) => sum + space.space_used_size, 0) >= max
}

/** V8 does not report the size of the old space, so this derives it from the settings, as V8 does. */
export const oldSpaceOf = ({ heapLimit, memory, flags, workerMiB }: HeapSettings): number => {
  const asked = flagMiB(flags, 'max-old-space-size') ?? workerMiB
  if (asked !== undefined) return Math.min(asked * MiB, heapLimit)
  // New objects get three semi-spaces. Each is a 128th of the memory, up to 32 MiB, rounded up to a power of two.
  const memoryMiB = flagMiB(flags, 'max-heap-size') === undefined ? memory / MiB : (2 * heapLimit) / MiB
  const semiSpaceMiB = flagMiB(flags, 'max-semi-space-size') ?? Math.min(memoryMiB / 128, 32)
  return Math.max(heapLimit - 3 * 2 ** Math.ceil(Math.log2(semiSpaceMiB)) * MiB, heapLimit / 2)
}

/** The last mention of a flag counts, and 0 asks for the default. */
const flagMiB = (flags: ReadonlyArray<string>, name: string): number | undefined => {
  const mentions = flags
    .join(' ')
    .replaceAll('_', '-')
    .matchAll(new RegExp(`--${name}=(\\d+)`, 'g'))
  return Number([...mentions].at(-1)?.[1]) || undefined
}
