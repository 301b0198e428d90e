import { PersistentTree } from './persistentTree.js'
import { byNumber } from './order.js'
import type { EmptyTree, SortedTree } from './sortedMap.js'

/** An entry of a table that knows when each was last used. */
export interface Used<V> {
  /** The log index of its last use; no two entries of a table have the same (see `usedAtCodec`). */
  readonly usedAt: number
  /** Its part of the table's total bytes. */
  readonly bytes: number
  readonly value: V
}

/**
 * Entries by name and by last use, so that the longest unused is found at once. The log decides the order of use, so it
 * is the same on all servers.
 */
export class UsedTable<K, V> {
  private constructor(
    private byName: PersistentTree<K, Used<V>>,
    private byUse: PersistentTree<number, K>,
    private sum: number,
  ) {}

  static empty<K, V>(compare: (a: K, b: K) => number, emptyTree: EmptyTree): UsedTable<K, V> {
    return new UsedTable<K, V>(PersistentTree.empty(compare, emptyTree), PersistentTree.empty(byNumber, emptyTree), 0)
  }

  /** A separate table with the same entries. This one must be sealed. */
  fork(): UsedTable<K, V> {
    return new UsedTable(this.byName, this.byUse, this.sum)
  }

  /** From now on this table never changes. Only its forks can. */
  seal(): void {
    this.byName.seal()
    this.byUse.seal()
  }

  get size(): number {
    return this.byName.size
  }

  get bytes(): number {
    return this.sum
  }

  get(name: K): Used<V> | undefined {
    return this.byName.get(name)
  }

  /** The longest unused entry, and its last use. */
  oldest(): { readonly name: K; readonly usedAt: number } | null {
    const usedAt = this.byUse.minKey()
    const name = usedAt === undefined ? undefined : this.byUse.get(usedAt)
    return usedAt === undefined || name === undefined ? null : { name, usedAt }
  }

  /** The names of the entries that were used after `index`, in that order. */
  usedAfter(index: number): ReadonlyArray<K> {
    const names: K[] = []
    this.byUse.forRange(index, Infinity, false, (usedAt, name) => void (usedAt > index && names.push(name)))
    return names
  }

  /** These entries, one by one. */
  entriesAfter(index: number): Generator<readonly [name: K, used: Used<V>], void> {
    return inOrder(this.byUse.copy(), this.byName.copy(), index)
  }

  /** All entries, the longest unused first. You may visit them slowly. */
  inOrderOfUse(): { readonly size: number; readonly entries: Iterable<readonly [name: K, used: Used<V>]> } {
    return { size: this.size, entries: inOrder(this.byUse.copy(), this.byName.copy(), -Infinity) }
  }

  /** A separate tree with the entries by name. */
  copy(): SortedTree<K, Used<V>> {
    return this.byName.copy()
  }

  set(name: K, used: Used<V>): void {
    const former = this.byName.get(name)
    this.byName = this.byName.edit()
    this.byName.set(name, used, former)
    this.sum += used.bytes - (former?.bytes ?? 0)
    if (former?.usedAt === used.usedAt) return
    this.byUse = this.byUse.edit()
    if (former !== undefined) this.byUse.delete(former.usedAt, name)
    this.byUse.set(used.usedAt, name, undefined)
  }

  drop(name: K): void {
    const former = this.byName.get(name)
    if (former === undefined) return
    this.byName = this.byName.edit()
    this.byUse = this.byUse.edit()
    this.byName.delete(name, former)
    this.byUse.delete(former.usedAt, name)
    this.sum -= former.bytes
  }
}

function* inOrder<K, V>(
  byUse: SortedTree<number, K>,
  byName: SortedTree<K, Used<V>>,
  after: number,
): Generator<readonly [K, Used<V>], void> {
  for (const [usedAt, name] of byUse.entries(after)) if (usedAt > after) yield [name, byName.get(name)!]
}
