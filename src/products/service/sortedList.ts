import type { EmptyTree, SortedTree } from './sortedMap.js'

/**
 * An ordered map in two arrays. It is as fast as a tree up to some ten thousand pairs, and its code is short, which
 * counts where pages load it.
 */
class SortedList<K, V> implements SortedTree<K, V> {
  constructor(
    private readonly compare: (a: K, b: K) => number,
    private readonly keys: K[] = [],
    private readonly items: V[] = [],
  ) {}

  get size(): number {
    return this.keys.length
  }

  get(key: K): V | undefined {
    const position = this.positionOf(key)
    return this.isAt(position, key) ? this.items[position] : undefined
  }

  minKey(): K | undefined {
    return this.keys[0]
  }

  set(key: K, value: V): boolean {
    const position = this.positionOf(key)
    const isNew = !this.isAt(position, key)
    if (isNew) this.keys.splice(position, 0, key)
    this.items.splice(position, isNew ? 0 : 1, value)
    return isNew
  }

  delete(key: K): boolean {
    const position = this.positionOf(key)
    if (!this.isAt(position, key)) return false
    this.keys.splice(position, 1)
    this.items.splice(position, 1)
    return true
  }

  forRange(low: K, high: K, includeHigh: boolean, visit?: (key: K, value: V) => { readonly break: number } | undefined): number {
    const first = this.positionOf(low)
    const end = this.positionOf(high)
    const last = includeHigh && this.isAt(end, high) ? end + 1 : end
    for (let position = first; position < last; position++) {
      const ended = visit?.(this.keys[position]!, this.items[position]!)
      if (ended !== undefined) return ended.break
    }
    return last - first
  }

  *entries(from?: K): Generator<[K, V]> {
    for (let position = from === undefined ? 0 : this.positionOf(from); position < this.size; position++)
      yield [this.keys[position]!, this.items[position]!]
  }

  values(): IterableIterator<V> {
    return this.items.values()
  }

  clone(): SortedTree<K, V> {
    return new SortedList(this.compare, this.keys.slice(), this.items.slice())
  }

  /** The position of the first key that is not below `key`. */
  private positionOf(key: K): number {
    let low = 0
    let high = this.keys.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.compare(this.keys[middle]!, key) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  private isAt(position: number, key: K): boolean {
    return position < this.keys.length && this.compare(this.keys[position]!, key) === 0
  }
}

/** An empty map in the order of `compare`, for some ten thousand pairs at most. */
export const emptyList: EmptyTree = <K, V>(compare: (a: K, b: K) => number) => new SortedList<K, V>(compare)
