import type { TimeSliced } from '../../timeSlices.js'
import type { EmptyTree, Rest, SortedMap, SortedTree, Visit } from './sortedMap.js'

/**
 * After so many edits a version gets a tree of its own. That ends the chain of edits on which older versions depend.
 * A dead version in the old generation of the heap keeps the rest of its chain alive, so chains are short.
 */
const editsPerCopy = 2_048
const bytesPerEdit = 128

/** The value of a key before an edit, undefined if it had none, and then the edit before that one. */
interface Undo<K, V> {
  readonly key: K
  readonly former: V | undefined
  readonly next: Undo<K, V> | null
}

/**
 * An ordered map as a persistent value. It is fastest if only the newest version is in use. Guarantees:
 *
 *  1. a sealed version never changes;
 *  2. editing the newest version changes one tree in place, without copies;
 *  3. an older version costs nothing until it is read. Then it takes a copy-on-write clone of the newest tree and
 *     undoes the later edits, at most some thousands;
 *  4. data that only older versions need can be collected as soon as these are not held.
 *
 * This is Baker's "shallow binding" (as in Conchon and Filliâtre, "A persistent union-find data structure", 2007) over
 * a B+ tree. A clone for each command would copy a path of nodes each time, which costs three times as much.
 */
export class PersistentTree<K, V> implements SortedMap<K, V> {
  private newer: PersistentTree<K, V> | null = null
  /** The edits that lead from `newer` back to this version, the last one first. */
  private undo: Undo<K, V> | null = null
  /** The version that this one was made from, if that depends on it. Set while this version is open. */
  private older: PersistentTree<K, V> | null = null

  private constructor(
    private tree: SortedTree<K, V> | null,
    private edits: number,
    private open: boolean,
  ) {}

  /** An open version without pairs, in the order of `compare`. */
  static empty<K, V>(compare: (a: K, b: K) => number, emptyTree: EmptyTree): PersistentTree<K, V> {
    return new PersistentTree<K, V>(emptyTree(compare), 0, true)
  }

  /** A version with the pairs of `tree`, which belongs to it from now on. */
  static of<K, V>(tree: SortedTree<K, V>, isOpen = false): PersistentTree<K, V> {
    return new PersistentTree<K, V>(tree, 0, isOpen)
  }

  /** This version if it is open, otherwise a new open one with the same pairs. */
  edit(): PersistentTree<K, V> {
    if (this.open) return this
    const tree = this.current()
    if (this.edits >= editsPerCopy) return new PersistentTree(tree.clone(), 0, true)
    const next = new PersistentTree<K, V>(tree, this.edits, true)
    this.tree = this.undo = null
    this.newer = next
    next.older = this
    return next
  }

  /** Ends the dependence of the version before this one, so that it can be read while this one takes many edits. */
  part(): void {
    this.older?.current()
    this.older = null
  }

  /** Counts a large value as many edits. Older versions keep the values of their chain alive, so it must end sooner. */
  weigh(bytes: number): void {
    this.edits += Math.floor(bytes / bytesPerEdit)
  }

  seal(): void {
    this.open = false
    this.older = null
  }

  /** A separate tree with the pairs of this version. You may change it, or visit it slowly. */
  copy(): SortedTree<K, V> {
    return this.current().clone()
  }

  get size(): number {
    return this.current().size
  }

  get(key: K): V | undefined {
    return this.current().get(key)
  }

  minKey(): K | undefined {
    return this.current().minKey()
  }

  forRange(low: K, high: K, includeHigh: boolean, visit?: Visit<K, V>): number {
    return this.current().forRange(low, high, includeHigh, visit)
  }

  walk(low: K, high: K, visit: Visit<K, V>, rest: Rest<K>): number {
    const tree = this.current()
    return tree.walk?.(low, high, visit, rest) ?? tree.forRange(low, high, false, visit)
  }

  /** Between two time slices this version may take edits. So a tree that counts in time slices is copied. */
  *counting(low: K, high: K): TimeSliced<number> {
    const tree = this.current()
    return tree.counting === undefined ? tree.forRange(low, high, false) : yield* tree.clone().counting!(low, high)
  }

  /** @param former the result of `get(key)`, which callers have already */
  set(key: K, value: V, former: V | undefined): void {
    this.note(key, former)
    this.current().set(key, value)
  }

  delete(key: K, former: V): void {
    this.note(key, former)
    this.current().delete(key)
  }

  private note(key: K, former: V | undefined): void {
    if (!this.open) throw new TypeError('a sealed version was about to change')
    this.edits++
    if (this.older !== null) this.older.undo = { key, former, next: this.older.undo }
  }

  private current(): SortedTree<K, V> {
    if (this.tree !== null) return this.tree
    const versions: PersistentTree<K, V>[] = [this]
    let newest = this.newer as PersistentTree<K, V>
    while (newest.tree === null) {
      versions.push(newest)
      newest = newest.newer as PersistentTree<K, V>
    }
    const tree = newest.tree.clone()
    for (const version of versions.reverse()) {
      for (let edit = version.undo; edit !== null; edit = edit.next) {
        if (edit.former === undefined) tree.delete(edit.key)
        else tree.set(edit.key, edit.former)
      }
    }
    this.tree = tree
    this.newer = this.undo = null
    this.edits = 0
    return tree
  }
}
