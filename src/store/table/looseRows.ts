/** Reads a field of an open row, without marking the row as used. */
export type Peek = (field: string) => unknown

/**
 * A search looks again at this many loose rows. Of more it takes the newest few, or a long import would be quadratic.
 */
const maxRows = 1_000
const newestRows = 16

interface Loose {
  readonly head: string
  readonly peek: Peek
  readonly values: ReadonlyArray<unknown>
  /** The count of `partialSearches` when it was last written or looked at. */
  searchesBefore: number
}

/**
 * The rows that a reducer can change unnoticed: through an object that it gave to `set`, or an array that it took out.
 * It keeps their indexed values as they were written, and a search compares these.
 */
export class LooseRows {
  private readonly rows = new Map<string, Loose>()
  /** The same in the order in which they were last written, with former ones in between. */
  private readonly newest: Loose[] = []
  /** The searches that have not looked at all rows. */
  private partialSearches = 0

  constructor(private readonly fields: ReadonlyArray<string>) {}

  /** Notes that a row was written. Null: it is not loose. */
  written(head: string, peek: Peek | null): void {
    if (peek === null || this.fields.length === 0) return void this.rows.delete(head)
    const loose = { head, peek, values: this.valuesOf(peek), searchesBefore: this.partialSearches }
    this.rows.set(head, loose)
    if (this.newest.push(loose) > newestRows) this.newest.shift()
  }

  /** The heads of the rows that a search must write again. */
  changed(): ReadonlyArray<string> {
    const isPartial = this.rows.size > maxRows
    if (isPartial) this.partialSearches++
    const rows = isPartial ? this.newest.filter((loose) => this.rows.get(loose.head) === loose) : [...this.rows.values()]
    for (const loose of rows) loose.searchesBefore = this.partialSearches
    return rows.filter((loose) => this.hasChanged(loose)).map(({ head }) => head)
  }

  /** True if a search may have missed a change of this row, which is about to be written. */
  wasMissed(head: string): boolean {
    const loose = this.rows.get(head)
    return loose !== undefined && loose.searchesBefore < this.partialSearches && this.hasChanged(loose)
  }

  clear(): void {
    this.rows.clear()
  }

  private hasChanged({ peek, values }: Loose): boolean {
    const now = this.valuesOf(peek)
    return now.length !== values.length || now.some((value, i) => !Object.is(value, values[i]))
  }

  private valuesOf(peek: Peek): ReadonlyArray<unknown> {
    const values: unknown[] = []
    for (const field of this.fields) {
      const value = peek(field)
      if (!Array.isArray(value)) values.push(value)
      else for (const item of [value.length, ...(value as unknown[])]) values.push(item)
    }
    return values
  }
}
