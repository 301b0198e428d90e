import { hasSameItems } from '../../../hasSameItems.js'
import type { TimeSliced } from '../../../timeSlices.js'
import type { LoggedIndexes } from '../format/versioned.js'
import { inMiB } from '../../../values/size.js'
import { CannotApply } from '../format/cannotApply.js'
import { measureSliced } from '../../../values/measure.js'
import type { Contents } from '../../../values/rows/contents.js'
import type { Lines } from '../../../values/rows/lines.js'
import { areCounted, withCountedIndexes } from '../table/counted.js'
import { type AnyTable, internals, isTable } from '../../../values/tableInternals.js'
import { partAt, type PlacedTable, type State } from '../../../values/state.js'

/* Stops a server with a clear error before new indexes would make it run out of memory. */

/** The memory that the engine gives to objects. Only `openStore` knows it, so no web page loads this file. */
export interface Heap {
  /** The size of the largest state that surely fits. */
  readonly maxStateBytes: number
  /** The warning for a larger state. */
  readonly warningAt: (stateBytes: number) => string
  /**
   * Throws `CannotApply` if building these indexes for a restored state could fill the heap. `maxStateBytes` does not
   * prevent that: the log may not count them yet, or they may have taken the state beyond `limit`.
   */
  readonly checkRoomForSnapshot: (indexes: LoggedIndexes, state: State, limit: number | null) => TimeSliced<void>
  /** The same after a command, which has added entries to the indexes of these tables. */
  readonly checkRoom: (tables: ReadonlyArray<PlacedTable>, replica: { readonly state: State; readonly stateBytes: number }) => void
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
  *checkRoomForSnapshot(indexes, state, limit) {
    if (heapBytes === Infinity) return
    const before = yield* measureSliced(state)
    const isSeenByLimit = areCounted(indexes, state) && before.bytes <= (limit ?? Infinity)
    if (isSeenByLimit) return
    const { bytes } = yield* measureSliced(yield* withCountedIndexes(indexes, state))
    if (fits(bytes, heapBytes)) return
    const isBeyondLimit = before.bytes > (limit ?? Infinity)
    const seen = isBeyondLimit ? yield* measureSliced(yield* withCountedIndexes([], state)) : before
    if (bytes > seen.bytes) throw noRoom(bytes, heapBytes)
  },
  checkRoom(tables, { state, stateBytes }) {
    const unseen = measureUncounted(tables, state)
    if (unseen > 0 && !fits(stateBytes + unseen, heapBytes)) throw noRoom(stateBytes + unseen, heapBytes)
  },
})

const fits = (stateBytes: number, heapBytes: number): boolean => stateBytes * leastHeapPerByte <= heapBytes

const noRoom = (stateBytes: number, heapBytes: number): CannotApply =>
  new CannotApply(
    `With the new indexes of this code the state has ${inMiB(stateBytes)}, and this process has a heap of ${inMiB(heapBytes)}. ` +
      "Remove an index, or raise Node's --max-old-space-size. Nothing is lost.",
  )

/** The commands of one entry are checked with the same state, and a store may have dozens of tables. */
const uncountedLengths = new WeakMap<State, { readonly tables: ReadonlyArray<PlacedTable>; readonly length: number }>()

const measureUncounted = (tables: ReadonlyArray<PlacedTable>, state: State): number => {
  const known = uncountedLengths.get(state)
  if (known?.tables === tables) return known.length
  let length = 0
  for (const { path } of tables) {
    const table = partAt(state, path)
    if (isTable(table)) length += measureTable(table)
  }
  uncountedLengths.set(state, { tables, length })
  return length
}

/** A command changes few tables, so only those are measured again. */
const measuredTables = new WeakMap<AnyTable, number>()

const measureTable = (table: AnyTable): number => {
  if (!measuredTables.has(table)) measuredTables.set(table, uncountedLengthOf(table[internals].contents))
  return measuredTables.get(table)!
}

/** The characters of the built indexes that the log does not name. */
const uncountedLengthOf = ({ indexes, counted }: Contents): number =>
  indexes.reduce((sum, { fields, entries }) => {
    const isCounted = counted.indexes.some((named) => hasSameItems(named, fields))
    return isCounted || entries === null ? sum : sum + lengthOf(entries)
  }, 0)

/** A command changes few branches, so only those are added up again. */
const lengths = new WeakMap<Lines, number>()

const lengthOf = (tree: Lines): number => {
  if (tree.children === null) return tree.text.length
  const length = lengths.get(tree) ?? tree.children.reduce((sum, child) => sum + lengthOf(child), 0)
  lengths.set(tree, length)
  return length
}
