import { contains, from, type Key, type KeyRange } from '../service/key.js'
import type { KeyValue } from './keyValue.js'
import { byString } from '../service/order.js'
import { type TimeSliced, valuesIn } from '../../timeSlices.js'
import { afterEveryKey, counting, emptyTree, pagesOf, TimeSlicedMap, walk } from './tree.js'
import type { Break, Rest, SortedMap, SortedTree, Visit } from '../service/sortedMap.js'

/** A layer's entry for a key. */
interface Changed {
  /** Null: there is no such key. */
  readonly kv: KeyValue | null
  /** True if the map below has the key. */
  readonly isBelow: boolean
}

/** An ordered map of keys that has only the changes, over another one that stays as it is. */
export class Layer extends TimeSlicedMap<Key, KeyValue> implements SortedTree<Key, KeyValue> {
  /** The key that was last looked up. A write comes right after the read of the same key. */
  private last: { readonly key: Key; readonly entry: Changed } | null = null

  constructor(
    private readonly below: SortedMap<Key, KeyValue>,
    private readonly changed: SortedTree<Key, Changed> = emptyTree<Key, Changed>(byString),
    /** The number of keys that it has more than the map below. */
    private growth = 0,
    /** The ranges in which the map below does not count. */
    private readonly swept: ReadonlyArray<KeyRange> = [],
  ) {
    super()
  }

  /** The same changes over another map, which must have the same pairs as the one below. */
  over(same: SortedMap<Key, KeyValue>): Layer {
    return new Layer(same, this.changed.clone(), this.growth, this.swept)
  }

  /** A copy without the keys of a range, of which there are `count`. It needs no memory for those below. */
  without(range: KeyRange, count: number): Layer {
    const changed = this.changed.clone()
    this.changed.forRange(range.start, endOf(range), false, (key) => void changed.delete(key))
    const swept = [...this.swept, range].sort((a, b) => byString(a.start, b.start))
    return new Layer(this.below, changed, this.growth - count, swept)
  }

  clone(): Layer {
    return this.over(this.below)
  }

  get size(): number {
    return this.below.size + this.growth
  }

  get(key: Key): KeyValue | undefined {
    return this.entryOf(key).kv ?? undefined
  }

  set(key: Key, kv: KeyValue): boolean {
    return !this.change(key, kv)
  }

  delete(key: Key): boolean {
    return this.change(key, null)
  }

  minKey(): Key | undefined {
    for (const [key] of this.entries()) return key
    return undefined
  }

  *counting(low: Key, high: Key): TimeSliced<number> {
    let count = 0
    for (const [start, end] of this.unswept(low, high)) count += yield* counting(this.below, start, end)
    this.changed.forRange(low, high, false, (_, { kv, isBelow }) => {
      count += (kv === null ? 0 : 1) - (isBelow ? 1 : 0)
      return undefined
    })
    return count
  }

  *entries(first: Key = '' as Key): Generator<[Key, KeyValue], void> {
    for (const kv of valuesIn(pagesOf(this, from(first)))) yield [kv.key, kv]
  }

  *values(): Generator<KeyValue, void> {
    for (const [, kv] of this.entries()) yield kv
  }

  /** The keys that it has changed, also by `without`; null for a deleted one. */
  *changes(): Generator<readonly [Key, KeyValue | null], void> {
    for (const [key, { kv }] of this.changed.entries()) yield [key, kv]
    for (const range of this.swept)
      for (const { key } of valuesIn(pagesOf(this.below, range))) if (this.changed.get(key) === undefined) yield [key, null]
  }

  private entryOf(key: Key): Changed {
    if (this.last?.key !== key) this.last = { key, entry: this.changed.get(key) ?? this.entryBelow(key) }
    return this.last.entry
  }

  private entryBelow(key: Key): Changed {
    const kv = this.swept.some((range) => contains(range, key)) ? undefined : this.below.get(key)
    return { kv: kv ?? null, isBelow: kv !== undefined }
  }

  /** Returns true if the key was there. */
  private change(key: Key, kv: KeyValue | null): boolean {
    const { kv: former, isBelow } = this.entryOf(key)
    const wasThere = former !== null
    this.last = null
    if (kv !== null || isBelow) this.changed.set(key, { kv, isBelow })
    else this.changed.delete(key)
    this.growth += (kv === null ? 0 : 1) - (wasThere ? 1 : 0)
    return wasThere
  }

  /** The parts of a range in which the map below counts, in order. */
  private unswept(low: Key, high: Key): ReadonlyArray<readonly [Key, Key]> {
    const parts: [Key, Key][] = []
    let start = low
    for (const range of this.swept) {
      parts.push([start, range.start < high ? range.start : high])
      if (endOf(range) > start) start = endOf(range)
    }
    return [...parts, [start, high] as const].filter(([first, end]) => first < end)
  }

  /** Merges both maps. */
  walk(low: Key, end: Key, visit: Visit<Key, KeyValue>, rest: Rest<Key>): number {
    const changes = this.changed.entries(low)
    let change = changes.next()
    let visited = 0
    let ended: Break | undefined
    const see = (key: Key, kv: KeyValue | null): typeof ended => {
      if (kv === null) return undefined
      visited++
      return (ended = visit(key, kv))
    }
    const seeChangesBefore = (to: Key): typeof ended => {
      for (; ended === undefined && change.done !== true && change.value[0] < to; change = changes.next())
        see(change.value[0], change.value[1].kv)
      return ended
    }
    const seeBelow: Visit<Key, KeyValue> = (key, kv) => {
      if (seeChangesBefore(key) !== undefined) return ended
      if (change.done === true || change.value[0] !== key) return see(key, kv)
      const newer = change.value[1].kv
      change = changes.next()
      return see(key, newer)
    }
    const restBelow: Rest<Key> = (next) => seeChangesBefore(next) ?? (ended = rest(next))
    for (const [start, high] of this.unswept(low, end)) if (ended === undefined) walk(this.below, start, high, seeBelow, restBelow)
    return seeChangesBefore(end)?.break ?? visited
  }
}

const endOf = ({ end }: KeyRange): Key => end ?? (afterEveryKey as Key)
