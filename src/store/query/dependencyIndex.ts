import { type Parts, shapeOf } from '../values/diff.js'
import { gapsBetween } from '../values/gaps.js'
import type { IndexDefinition } from '../rows/contents.js'
import { sharedChangesBetween, type TableChanges } from '../table/changes.js'
import { type AnyTable, inside, isTable } from '../values/tableInternals.js'
import { valuesAt } from '../table/lookup.js'
import { marks, type Read } from './tracking.js'

/** Who has read which part of the state, as a tree with the shape of the state. */
export class Readers<Reader> {
  private readonly readers = new Set<Reader>()
  private readonly below = new Map<unknown, Readers<Reader>>()

  add(read: Read, reader: Reader, depth = 0): void {
    if (depth === read.length) return void this.readers.add(reader)
    if (!this.below.has(read[depth])) this.below.set(read[depth], new Readers())
    this.below.get(read[depth])!.add(read, reader, depth + 1)
  }

  delete(read: Read, reader: Reader, depth = 0): void {
    if (depth === read.length) return void this.readers.delete(reader)
    const next = this.below.get(read[depth])
    next?.delete(read, reader, depth + 1)
    if (next?.readers.size === 0 && next.below.size === 0) this.below.delete(read[depth])
  }

  /**
   * The readers of all that differs between two values. It descends only into parts that were read and have changed.
   */
  concerned(before: unknown, after: unknown, found = new Set<Reader>()): Set<Reader> {
    if (before === after) return found
    if (shapeOf(before) !== shapeOf(after) || shapeOf(after) === 'leaf') return this.all(found)
    for (const reader of this.readers) found.add(reader)
    if (isTable(after)) return this.concernedByRows(before as AnyTable, after, found)
    const former = before as Parts
    const next = after as Parts
    for (const [key, part] of this.below) {
      if (typeof key === 'string') part.concerned(own(former, key), own(next, key), found)
      else if (key === marks.keys && !hasSameKeys(former, next)) part.all(found)
      else if (key === marks.lookup) part.finding(changedItems(former, next), found)
    }
    return found
  }

  private concernedByRows(before: AnyTable, after: AnyTable, found: Set<Reader>): Set<Reader> {
    const changes = sharedChangesBetween(before[inside].contents, after[inside].contents)
    if (changes === null) return this.all(found)
    for (const { key } of changes.rows) this.below.get(key)?.all(found)
    const rows = changes.rows.flatMap((change) => [change.before, change.after])
    this.below.get(marks.lookup)?.finding(rows, found)
    this.below.get(marks.range)?.reaching(changes, found)
    return found
  }

  /** The readers of the ranges in which a changed row had or has a line. */
  private reaching(changes: TableChanges, found: Set<Reader>): void {
    for (const [index, { below: lengths }] of this.below) {
      for (const line of changes.linesIn(JSON.parse(index as string) as IndexDefinition | null))
        for (const [length, { below }] of lengths) below.get(line.slice(0, length as number))?.around(line, found)
    }
  }

  private around(line: string, found: Set<Reader>): void {
    for (const [low, { below }] of this.below as Bounds<Reader>)
      if (low === null || low <= line) for (const [high, part] of below as Bounds<Reader>) if (high === null || line < high) part.all(found)
  }

  /** The readers of the lookups that find one of these items. */
  private finding(items: ReadonlyArray<unknown>, found: Set<Reader>): void {
    for (const [field, { below }] of this.below)
      for (const value of new Set(items.flatMap((item) => valuesAt(item, field as string)))) below.get(value)?.all(found)
  }

  private all(found: Set<Reader>): Set<Reader> {
    for (const reader of this.readers) found.add(reader)
    for (const part of this.below.values()) part.all(found)
    return found
  }
}

type Bounds<Reader> = Map<string | null, Readers<Reader>>

const hasSameKeys = (a: Parts, b: Parts): boolean => {
  const former = Object.keys(a)
  const next = Object.keys(b)
  return former.length === next.length && former.every((key, i) => key === next[i])
}

const own = (parts: Parts, key: string): unknown => (Object.hasOwn(parts, key) ? parts[key] : undefined)

/** The items of a collection that came, went, moved or changed: as they were, and as they are. */
const changedItems = (before: Parts, after: Parts): ReadonlyArray<unknown> => {
  const inGaps = <T>(former: ReadonlyArray<T>, next: ReadonlyArray<T>): T[] =>
    gapsBetween(former, next).flatMap(({ removed, added }) => [...removed, ...added])
  if (Array.isArray(before) && Array.isArray(after)) return inGaps<unknown>(before, after)
  const keys = Object.keys(after)
  const changed = [...inGaps(Object.keys(before), keys), ...keys.filter((key) => before[key] !== after[key])]
  return changed.flatMap((key) => [own(before, key), own(after, key)])
}
