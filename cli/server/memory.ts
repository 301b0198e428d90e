import { totalmem } from 'node:os'
import process from 'node:process'
import { getHeapStatistics } from 'node:v8'

const MiB = 2 ** 20

/** The bytes that a process may take. */
export interface Memory {
  /** For objects that stay. Keys are there, and small values. */
  readonly heap: number
  /** For everything: the memory of the machine, or of its container. */
  readonly total: number
}

export const memoryHere = (): Memory => ({
  heap: oldSpaceOf(getHeapStatistics().heap_size_limit, [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv]),
  // Without a limit it is 0 or undefined, or larger than any machine.
  total: Math.min(totalmem(), process.constrainedMemory() || Infinity),
})

/** V8's limit includes up to 192 MiB for new objects, which hold no data. The last of Node's flags counts. */
export const oldSpaceOf = (heapLimit: number, flags: ReadonlyArray<string>): number => {
  const asked = Number([...flags.join(' ').matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? 0) * MiB
  return asked > 0 ? Math.min(asked, heapLimit) : Math.max(heapLimit - 192 * MiB, heapLimit / 2)
}

/** The part of one of several that share it. */
export const shareOf = ({ heap, total }: Memory, count: number): Memory => ({ heap: heap / count, total: total / count })
