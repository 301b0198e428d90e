import { type Base, sweepsFromBytes, type Writes } from '../base.js'
import type { Revision } from '../ids.js'
import { contains, type Key, type KeyRange } from '../../service/key.js'
import { type KeyChange, deleteAt, type KeyValue } from '../keyValue.js'
import type { Pages, TimeSliced } from '../../../timeSlices.js'
import { pairsPerTimeSlice, TimeSlicedMap } from '../tree.js'
import type { Break, Rest, SortedMap, Visit } from '../../service/sortedMap.js'
import type { RecordReader } from './block.js'
import type { Records } from './records.js'
import type { Segment } from './segment.js'

/**
 * The keys and the history of a store in memory, in buffers. As objects they would be ten for each version, and a full
 * collection of millions stops a server for longer than an election timeout. The changes of each key form a chain, from
 * the newest back. A past version is the one that the first later change has replaced.
 */
export class PackedStore implements Base {
  readonly sweepsFromBytes = sweepsFromBytes

  constructor(
    readonly revision: Revision,
    /** The number of keys right after `revision`. */
    readonly size: number,
    /** The store's own estimate of its keys and history at that time. */
    readonly estimatedBytes: number,
    readonly records: Records,
    readonly segments: ReadonlyArray<Segment>,
  ) {}

  keysAt(at: Revision): SortedMap<Key, KeyValue> {
    if (at >= this.revision) return new KeysBefore(this, Infinity, this.size)
    const { segment, row } = this.rowOf(at + 1)
    return new KeysBefore(this, segment.starts[row]!, segment.sizes[row]!)
  }

  changesAt(r: Revision, range: KeyRange): Pages<KeyChange> {
    return this.pagesAt(r, (reader): KeyChange | null => {
      if (!contains(range, reader.changed)) return null
      const [kv, prevKv] = [reader.version(), reader.version()]
      return kv === null ? deleteAt(r, prevKv!) : { _tag: 'Put', revision: r, key: kv.key, kv, prevKv }
    }).pages
  }

  writesAt(r: Revision): Writes {
    return this.pagesAt(r, (reader) => ({ key: reader.changed, kv: reader.version(true) }))
  }

  pastBytesBefore(r: Revision): number {
    const { segment, row } = this.rowOf(r)
    return segment.pastBytes[row]!
  }

  /** The version of a key before the change with the number `first`. `last` is the last record of that key. */
  versionBefore(first: number, last: number): KeyValue | undefined {
    if (last < first) return this.records.read(last).version() ?? undefined
    for (let change = last; ;) {
      const segment = lastWhere(this.segments, ({ firstChange }) => firstChange <= change)
      const outside = segment.previousOutside[change - segment.firstChange]!
      const earlier = outside >= first ? outside : segment.previous[change - segment.firstChange]!
      if (earlier >= first) change = earlier
      else {
        const reader = this.records.read(change)
        reader.version(true)
        return reader.version() ?? undefined
      }
    }
  }

  private rowOf(r: number): { readonly segment: Segment; readonly row: number } {
    const segment = lastWhere(this.segments, ({ firstRevision }) => firstRevision <= r)
    return { segment, row: r - segment.firstRevision }
  }

  private pagesAt<T>(r: Revision, read: (reader: RecordReader) => T | null): { readonly count: number; readonly pages: Pages<T> } {
    const { segment, row } = this.rowOf(r)
    const [first, end] = [segment.starts[row]!, segment.starts[row + 1]!]
    const pageFrom = (start: number): ReadonlyArray<T> => {
      const page: T[] = []
      for (let change = start; change < Math.min(end, start + pairsPerTimeSlice); change++) {
        const one = read(this.records.read(change))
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

/** The last of some values that fit, which come first. By binary search. */
const lastWhere = <T>(all: ReadonlyArray<T>, fits: (one: T) => boolean): T => {
  let [low, high] = [0, all.length - 1]
  while (low < high) {
    const middle = (low + high + 1) >> 1
    if (fits(all[middle]!)) low = middle
    else high = middle - 1
  }
  return all[low]!
}

/** The work of a time slice, in records that are only looked at. A lookup in a chain counts as many of them. */
const workPerTimeSlice = 65_536
const workOfLookup = 128

/** The keys as they were before the change with the number `first`. */
class KeysBefore extends TimeSlicedMap<Key, KeyValue> {
  constructor(
    private readonly store: PackedStore,
    private readonly first: number,
    readonly size: number,
  ) {
    super()
  }

  get(key: Key): KeyValue | undefined {
    const last = this.store.records.lastOf(key)
    return last === undefined ? undefined : this.store.versionBefore(this.first, last)
  }

  walk(low: Key, high: Key, visit: Visit<Key, KeyValue>, rest: Rest<Key>): number {
    const { store, first } = this
    const { records } = store
    let [visited, work] = [0, 0]
    for (let position = records.search(low), end = records.search(high); position < end; position++) {
      const last = records.index[position]!
      let ended: Break | undefined
      if (work >= workPerTimeSlice) [work, ended] = [0, rest(records.read(last).changed)]
      if (ended !== undefined) return ended.break
      work += last < first ? 1 : workOfLookup
      const kv = last < first && records.isDelete(last) ? undefined : store.versionBefore(first, last)
      if (kv === undefined) continue
      visited++
      ended = visit(kv.key, kv)
      if (ended !== undefined) return ended.break
    }
    return visited
  }

  *counting(low: Key, high: Key): TimeSliced<number> {
    const { store, first } = this
    const { records } = store
    let [count, work] = [0, 0]
    for (let position = records.search(low), end = records.search(high); position < end; position++) {
      const last = records.index[position]!
      if (last < first ? !records.isDelete(last) : store.versionBefore(first, last) !== undefined) count++
      if ((work += last < first ? 1 : workOfLookup) < workPerTimeSlice) continue
      work = 0
      yield
    }
    return count
  }
}
