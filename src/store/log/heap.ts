import type { TimeSliced } from '../../service/timeSlices.js'
import type { LoggedIndexes } from './entry.js'
import { inMiB } from '../values/size.js'
import { CannotApply } from './cannotApply.js'
import { measuring } from '../values/measure.js'
import { areCounted, withCounted } from '../table/counted.js'

/** The memory that the engine gives to objects. Only `openStore` knows it, so no web page loads this file. */
export interface Heap {
  /** The size of the largest state that surely fits. */
  readonly maxStateBytes: number
  /** The warning for a larger state. */
  readonly warningAt: (stateBytes: number) => string
  /** No limit has seen the indexes that the log does not name yet. Throws `CannotApply` if they could fill the heap. */
  readonly checkingRoom: (indexes: LoggedIndexes, state: Readonly<Record<string, unknown>>) => TimeSliced<void>
}

/** A state may take twice its size. */
const leastHeapPerByte = 2

/** While a snapshot replaces the state, there are two. */
const heapPerByte = 6

export const heapOf = (heapBytes: number): Heap => ({
  maxStateBytes: Math.floor(heapBytes / heapPerByte),
  warningAt: (stateBytes) =>
    `The state has ${inMiB(stateBytes)}, and this process has a heap of ${inMiB(heapBytes)}. ` +
    `Give it ${heapPerByte} times maxStateBytes, with Node's --max-old-space-size.`,
  *checkingRoom(indexes, state) {
    if (heapBytes === Infinity || areCounted(indexes, state)) return
    const before = yield* measuring(state)
    const { bytes } = yield* measuring(yield* withCounted(indexes, state))
    if (bytes <= before.bytes || bytes * leastHeapPerByte <= heapBytes) return
    throw new CannotApply(
      `With the new indexes of this code the state has ${inMiB(bytes)}, and this process has a heap of ${inMiB(heapBytes)}. ` +
        "Remove an index, or raise Node's --max-old-space-size. Nothing is lost.",
    )
  },
})
