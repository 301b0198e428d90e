import { type Contents, entriesOfLine, type IndexDefinition } from '../../../values/rows/contents.js'
import { type Difference, difference } from '../../../values/rows/difference.js'
import type { Lines } from '../../../values/rows/lines.js'
import { headOfLine, keyOfHead } from '../../../values/rows/order.js'
import type { RowChange } from '../../../values/tableInternals.js'
import { frozenRowOfLine } from './rowText.js'

/** The changes from one table to another. Each form of them is made when it is first asked for. */
export class TableChanges {
  #rowChanges: ReadonlyArray<RowChange> | undefined
  readonly #entries = new Map<string, ReadonlyArray<string>>()

  constructor(private readonly lines: Difference) {}

  get rows(): ReadonlyArray<RowChange> {
    return (this.#rowChanges ??= rowChangesOf(this.lines))
  }

  /** The lines that the changed rows had or have in an index. Null: in the table itself. */
  linesIn(index: IndexDefinition | null): ReadonlyArray<string> {
    const name = JSON.stringify(index?.fields ?? [])
    const { removed, added } = this.lines
    const lines = this.#entries.get(name) ?? [...removed, ...added].flatMap((line) => (index === null ? line : entriesOfLine(index, line)))
    this.#entries.set(name, lines)
    return lines
  }
}

/** Null: more than `maxLeaves` leaves would have to be read. */
export const changesBetween = (before: Contents, after: Contents, maxLeaves: number): TableChanges | null => {
  const lines = difference(before.rows, after.rows, maxLeaves)
  return lines && new TableChanges(lines)
}

/** This many leaves are read in some 20 ms. Two tables share none after a snapshot or a migration. */
const maxChangedLeaves = 8_192

/** Their readers parse the changed lines in one turn. After a migration these may be all. */
const maxChangedLines = 10_000
const maxChangedCharacters = 8 << 20

const fewChangesBetween = (before: Contents, after: Contents): TableChanges | null => {
  const lines = difference(before.rows, after.rows, maxChangedLeaves)
  if (lines === null || lines.removed.length + lines.added.length > maxChangedLines) return null
  const characters = [...lines.removed, ...lines.added].reduce((sum, { length }) => sum + length, 0)
  return characters > maxChangedCharacters ? null : new TableChanges(lines)
}

/** By the later tree, and then by the earlier one. So no tree keeps another one in the memory. */
const cache = new WeakMap<Lines, WeakMap<Lines, TableChanges | null>>()

/** The same with a cache, since selectors, views and due work ask for the same changes. Null: there are too many. */
export const sharedChangesBetween = (before: Contents, after: Contents): TableChanges | null => {
  const known = cache.get(after.rows) ?? new WeakMap<Lines, TableChanges | null>()
  if (!known.has(before.rows)) cache.set(after.rows, known.set(before.rows, fewChangesBetween(before, after)))
  return known.get(before.rows) ?? null
}

const rowChangesOf = ({ removed, added }: Difference): ReadonlyArray<RowChange> => {
  const former = byHead(removed)
  const next = byHead(added)
  const rowOf = (line: string | undefined): unknown => (line === undefined ? undefined : frozenRowOfLine(line))
  const heads = [...new Set([...former.keys(), ...next.keys()])].sort()
  return heads.map((head) => ({ key: keyOfHead(head), before: rowOf(former.get(head)), after: rowOf(next.get(head)) }))
}

const byHead = (lines: ReadonlyArray<string>): ReadonlyMap<string, string> => new Map(lines.map((line) => [headOfLine(line), line]))
