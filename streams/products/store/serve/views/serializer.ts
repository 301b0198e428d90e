import { shared, type TimeSliced } from '../../../../../src/timeSlices.js'
import { isQueryKey } from '../../../../../src/products/store/query/results.js'
import { partAt, type State, tablesOfSlice, withPartAt } from '../../../../../src/values/state.js'
import { sharedChangesBetween } from '../../../../../src/products/store/table/changes.js'
import { internals, isTable } from '../../../../../src/values/tableInternals.js'
import { diff } from '../../../../../src/values/diff.js'
import { escapeKey, joinIntoChunks, toJsonChunks } from '../../../../../src/values/json.js'
import { sliceText, type SliceText } from '../feed.js'

interface CacheEntry {
  readonly name: string
  readonly before: unknown
  readonly work: () => TimeSliced<unknown>
}

/** Stands for `before` where a part is written whole. */
const whole = Symbol('whole')

/** The depth of the rows in a result, or of the items in a slice. Serialization can pause between them. */
const depthOf = (name: string): number => (isQueryKey(name) ? 4 : 3)

/**
 * Serializes slices and query results in time slices. Pages that need the same JSON share the work, until `clear`.
 */
export class Serializer {
  /** By the value after the change. */
  private readonly cache = new Map<unknown, CacheEntry[]>()

  clear(): void {
    this.cache.clear()
  }

  /** The JSON of a state, in pieces. */
  *serializeState(state: State): TimeSliced<ReadonlyArray<string>> {
    let pieces = ['{']
    for (const [name, part] of Object.entries(state)) {
      const texts = yield* this.memoize(name, whole, part, () => toJsonChunks(part, depthOf(name)))
      pieces = [...pieces, `${pieces.length > 1 ? ',' : ''}${JSON.stringify(escapeKey(name))}:`, ...texts]
    }
    return [...joinIntoChunks([...pieces, '}'])]
  }

  /** The patches from one state to another. */
  *serializeDiff(before: State, after: State): TimeSliced<ReadonlyArray<SliceText>> {
    const slices: SliceText[] = []
    for (const name of Object.keys({ ...before, ...after }))
      if (before[name] !== after[name])
        slices.push(yield* this.memoize(name, before[name], after[name], () => serializePatches(name, before, after[name])))
    return slices.filter(({ text }) => text !== '')
  }

  private memoize<T>(name: string, before: unknown, after: unknown, write: () => TimeSliced<T>): TimeSliced<T> {
    const known = this.cache.get(after) ?? []
    let entry = known.find((one) => one.name === name && one.before === before)
    if (entry === undefined) known.push((entry = { name, before, work: shared(write()) }))
    this.cache.set(after, known)
    return entry.work() as TimeSliced<T>
  }
}

function* serializePatches(name: string, state: State, after: unknown): TimeSliced<SliceText> {
  // A table with too many changes for one turn is replaced.
  const before = tablesOfSlice(name, after).reduce((rest, { path, table }) => {
    const former = partAt(rest, path)
    const isNear = !isTable(former) || sharedChangesBetween(former[internals].contents, table[internals].contents) !== null
    return isNear ? rest : withPartAt(rest, path, null)
  }, state)
  const patches = diff(before[name], after, [name])
  const pieces = yield* toJsonChunks(patches, patches.length > 1 ? 1 : depthOf(name) + 2)
  return sliceText(name, pieces.join(''))
}
