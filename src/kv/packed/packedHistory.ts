import type { Base, Writes } from '../base.js'
import type { Revision } from '../ids.js'
import { contains, type Key, type KeyRange } from '../key.js'
import { type Change, deleteAt, type KeyValue } from '../keyValue.js'
import type { Pages, TimeSliced } from '../timeSlices.js'
import { type Break, pairsPerTimeSlice, type Rest, scanning, type SortedMap, type SortedTree, TimeSlicedMap, type Visit } from '../tree.js'
import { ChangeReader, type Segment } from './segment.js'

/**
 * The older history of a store in memory, in buffers. As objects it would be ten for each version, and a full
 * collection of millions stops a server for longer than an election timeout. The changes of each key form a chain, from
 * the newest back. A past version is the one that the first later change has replaced.
 */
export class PackedHistory implements Base {
  readonly sweepsFromBytes = Infinity

  constructor(
    readonly revision: Revision,
    /** The keys right after `revision`. */
    readonly keys: SortedTree<Key, KeyValue>,
    /** The number of the last change of each key that has one in the segments. */
    readonly lastChanges: SortedTree<Key, number>,
    readonly segments: ReadonlyArray<Segment>,
    /** The number of keys before each revision of each segment, and after its last. */
    readonly sizes: ReadonlyArray<Uint32Array>,
    /** The first revision that it has completely. */
    readonly first: Revision,
  ) {}

  keysAt(at: Revision): SortedMap<Key, KeyValue> {
    const { position, row } = this.rowOf(at + 1)
    return new PastKeys(this, this.segments[position]!.starts[row]!, this.sizes[position]![row]!)
  }

  changesAt(r: Revision, range: KeyRange): Pages<Change> {
    return this.pagesAt(r, (reader): Change | null => {
      if (!contains(range, reader.changed)) return null
      const [kv, prevKv] = [reader.version(), reader.version()]
      return kv === null ? deleteAt(r, prevKv!) : { _tag: 'Put', revision: r, key: kv.key, kv, prevKv }
    }).pages
  }

  writesAt(r: Revision): Writes {
    return this.pagesAt(r, (reader) => ({ key: reader.changed, kv: reader.version(true) }))
  }

  pastBytesBefore(r: Revision): number {
    const { position, row } = this.rowOf(r)
    return this.segments[position]!.pastBytes[row]!
  }

  /** The version of a key before the change with the number `first`. `last` is the last change of that key. */
  versionBefore(first: number, last: number): KeyValue | undefined {
    for (let change = last; ;) {
      const segment = this.segments[lastWhere(this.segments, ({ firstChange }) => firstChange <= change)]!
      const outside = segment.previousOutside[change - segment.firstChange]!
      const earlier = outside >= first ? outside : segment.previous[change - segment.firstChange]!
      if (earlier >= first) change = earlier
      else {
        const reader = new ChangeReader(segment, change)
        reader.version(true)
        return reader.version() ?? undefined
      }
    }
  }

  private rowOf(r: number): { readonly position: number; readonly row: number } {
    const position = lastWhere(this.segments, ({ firstRevision }) => firstRevision <= r)
    return { position, row: r - this.segments[position]!.firstRevision }
  }

  private pagesAt<T>(r: Revision, read: (reader: ChangeReader) => T | null): { readonly count: number; readonly pages: Pages<T> } {
    const { position, row } = this.rowOf(r)
    const segment = this.segments[position]!
    const [first, end] = [segment.starts[row]!, segment.starts[row + 1]!]
    const pageFrom = (start: number): ReadonlyArray<T> => {
      const page: T[] = []
      for (let change = start; change < Math.min(end, start + pairsPerTimeSlice); change++) {
        const one = read(new ChangeReader(segment, change))
        if (one !== null) page.push(one)
      }
      return page
    }
    function* pages(): Pages<T> {
      for (let start = first; start < end; start += pairsPerTimeSlice) yield pageFrom(start)
    }
    return { count: end - first, pages: end - first <= pairsPerTimeSlice ? [pageFrom(first)] : pages() }
  }
}

/** The position of the last of some values that fit, which come first. By binary search. */
const lastWhere = <T>(all: ReadonlyArray<T>, fits: (one: T) => boolean): number => {
  let [low, high] = [0, all.length - 1]
  while (low < high) {
    const middle = (low + high + 1) >> 1
    if (fits(all[middle]!)) low = middle
    else high = middle - 1
  }
  return low
}

/** The keys that are looked up in their chains before a walk rests. */
const lookupsPerTimeSlice = 512

/** The keys as they were before the change with the number `first`. */
class PastKeys extends TimeSlicedMap<Key, KeyValue> {
  constructor(
    private readonly history: PackedHistory,
    private readonly first: number,
    readonly size: number,
  ) {
    super()
  }

  get(key: Key): KeyValue | undefined {
    const { history, first } = this
    const last = history.lastChanges.get(key) ?? -1
    return last < first ? history.keys.get(key) : history.versionBefore(first, last)
  }

  /** Merges the present keys with those that have changes, among which are the deleted ones. */
  walk(low: Key, high: Key, visit: Visit<Key, KeyValue>, rest: Rest<Key>): number {
    const { history, first } = this
    const [present, changed] = [history.keys.entries(low), history.lastChanges.entries(low)]
    let [one, other] = [nextOf(present), nextOf(changed)]
    for (let [visited, work] = [0, 0]; ;) {
      const key = one === undefined || (other !== undefined && other[0] < one[0]) ? other?.[0] : one[0]
      if (key === undefined || key >= high) return visited
      const last = other?.[0] === key ? other[1] : -1
      let kv = one?.[0] === key ? one[1] : undefined
      let ended: Break | undefined
      if ((last >= first || kv === undefined) && ++work % lookupsPerTimeSlice === 0) ended = rest(key)
      if (ended !== undefined) return ended.break
      if (one?.[0] === key) one = nextOf(present)
      if (other?.[0] === key) other = nextOf(changed)
      if (last >= first) kv = history.versionBefore(first, last)
      if (kv === undefined) continue
      visited++
      ended = visit(key, kv)
      if (ended !== undefined) return ended.break
    }
  }

  *counting(low: Key, high: Key): TimeSliced<number> {
    let count = 0
    yield* scanning<Key, KeyValue>(this, { start: low, end: high }, () => ++count > 0)
    return count
  }
}

const nextOf = <T>(all: Iterator<T>): T | undefined => {
  const next = all.next()
  return next.done === true ? undefined : next.value
}
