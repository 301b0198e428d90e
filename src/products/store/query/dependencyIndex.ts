import { hasSameItems } from '../../../hasSameItems.js'
import { type AnyRecord, shapeOf } from '../../../values/diff.js'
import { gapsBetween } from '../../../values/gaps.js'
import type { IndexDefinition } from '../../../values/rows/contents.js'
import { sharedChangesBetween, type TableChanges } from '../table/changes.js'
import { type AnyTable, internals, isTable } from '../../../values/tableInternals.js'
import { valuesAt } from '../table/lookup.js'
import { type Dependency, marks } from './tracking.js'

/**
 * Finds the computations that a change of the state invalidates. It is a trie of `Dependency` paths, so it has the
 * shape of the state. Each node holds the dependents whose path ends there.
 */
export class DependencyIndex<Dependent> {
  private readonly dependents = new Set<Dependent>()
  private readonly children = new Map<unknown, DependencyIndex<Dependent>>()

  add(read: Dependency, dependent: Dependent, depth = 0): void {
    if (depth === read.length) return void this.dependents.add(dependent)
    if (!this.children.has(read[depth])) this.children.set(read[depth], new DependencyIndex())
    this.children.get(read[depth])!.add(read, dependent, depth + 1)
  }

  delete(read: Dependency, dependent: Dependent, depth = 0): void {
    if (depth === read.length) return void this.dependents.delete(dependent)
    const next = this.children.get(read[depth])
    next?.delete(read, dependent, depth + 1)
    if (next?.dependents.size === 0 && next.children.size === 0) this.children.delete(read[depth])
  }

  /**
   * The dependents of all that differs between two values. It descends only into parts that were read and have changed.
   */
  findAffected(before: unknown, after: unknown, found = new Set<Dependent>()): Set<Dependent> {
    if (before === after) return found
    if (shapeOf(before) !== shapeOf(after) || shapeOf(after) === 'leaf') return this.collectAll(found)
    for (const dependent of this.dependents) found.add(dependent)
    if (isTable(after)) return this.findAffectedByRows(before as AnyTable, after, found)
    const former = before as AnyRecord
    const next = after as AnyRecord
    for (const [key, child] of this.children) {
      if (typeof key === 'string') child.findAffected(own(former, key), own(next, key), found)
      else if (key === marks.keys && !hasSameKeys(former, next)) child.collectAll(found)
      else if (key === marks.lookup) child.collectLookups(changedItems(former, next), found)
    }
    return found
  }

  private findAffectedByRows(before: AnyTable, after: AnyTable, found: Set<Dependent>): Set<Dependent> {
    const changes = sharedChangesBetween(before[internals].contents, after[internals].contents)
    if (changes === null) return this.collectAll(found)
    for (const { key } of changes.rows) this.children.get(key)?.collectAll(found)
    const rows = changes.rows.flatMap((change) => [change.before, change.after])
    this.children.get(marks.lookup)?.collectLookups(rows, found)
    this.children.get(marks.range)?.collectRanges(changes, found)
    return found
  }

  /** The dependents of the ranges in which a changed row had or has a line. */
  private collectRanges(changes: TableChanges, found: Set<Dependent>): void {
    for (const [index, { children: lengths }] of this.children) {
      for (const line of changes.linesIn(JSON.parse(index as string) as IndexDefinition | null))
        for (const [length, { children }] of lengths) children.get(line.slice(0, length as number))?.collectRangesWith(line, found)
    }
  }

  /** The dependents of the ranges that contain this line. The next two levels are the lower and the upper bound. */
  private collectRangesWith(line: string, found: Set<Dependent>): void {
    for (const [low, { children }] of this.children as Bounds<Dependent>)
      if (low === null || low <= line)
        for (const [high, child] of children as Bounds<Dependent>) if (high === null || line < high) child.collectAll(found)
  }

  /** The dependents of the lookups that find one of these items. */
  private collectLookups(items: ReadonlyArray<unknown>, found: Set<Dependent>): void {
    for (const [field, { children }] of this.children)
      for (const value of new Set(items.flatMap((item) => valuesAt(item, field as string)))) children.get(value)?.collectAll(found)
  }

  private collectAll(found: Set<Dependent>): Set<Dependent> {
    for (const dependent of this.dependents) found.add(dependent)
    for (const child of this.children.values()) child.collectAll(found)
    return found
  }
}

type Bounds<Dependent> = Map<string | null, DependencyIndex<Dependent>>

const hasSameKeys = (a: AnyRecord, b: AnyRecord): boolean => hasSameItems(Object.keys(a), Object.keys(b))

const own = (parts: AnyRecord, key: string): unknown => (Object.hasOwn(parts, key) ? parts[key] : undefined)

/** The items of a collection that came, went, moved or changed: as they were, and as they are. */
const changedItems = (before: AnyRecord, after: AnyRecord): ReadonlyArray<unknown> => {
  const inGaps = <T>(former: ReadonlyArray<T>, next: ReadonlyArray<T>): T[] =>
    gapsBetween(former, next).flatMap(({ removed, added }) => [...removed, ...added])
  if (Array.isArray(before) && Array.isArray(after)) return inGaps<unknown>(before, after)
  const keys = Object.keys(after)
  const changed = [...inGaps(Object.keys(before), keys), ...keys.filter((key) => before[key] !== after[key])]
  return changed.flatMap((key) => [own(before, key), own(after, key)])
}
