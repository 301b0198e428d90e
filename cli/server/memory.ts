import { totalmem } from 'node:os'
import process from 'node:process'
import { oldSpaceHere } from '../../streams/store/serve/heapLimit.js'

/** The bytes that a process may take. */
export interface Memory {
  /** For objects that stay. Keys are there, and small values. */
  readonly heap: number
  /** For everything: the memory of the machine, or of its container. */
  readonly total: number
}

export const memoryHere = (): Memory => ({
  heap: oldSpaceHere(),
  // Without a limit it is 0 or undefined, or larger than any machine.
  total: Math.min(totalmem(), process.constrainedMemory() || Infinity),
})

/** The part of one of several that share it. */
export const shareOf = ({ heap, total }: Memory, count: number): Memory => ({ heap: heap / count, total: total / count })
