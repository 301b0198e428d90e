import { oldSpaceHere, totalMemoryHere } from '../../streams/base/heapLimit.js'

/** The bytes that a process may take. */
export interface Memory {
  /** For objects that stay. Keys are there, and small values. */
  readonly heap: number
  /** For everything: the memory of the machine, or of its container. */
  readonly total: number
}

export const memoryHere = (): Memory => ({ heap: oldSpaceHere(), total: totalMemoryHere() })

/** The part of one of several that share it. */
export const shareOf = ({ heap, total }: Memory, count: number): Memory => ({ heap: heap / count, total: total / count })
