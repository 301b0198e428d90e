/** Reads a field of an open row, without marking the row as used. */
export type Peek = (field: string) => unknown

/**
 * A search looks again at this many loose rows. Of more it takes the newest few, or a long import would be quadratic.
 */
const maxRows = 1_000
const newestRows = 16

/** The searches of a run may look at suspects this often. */
const maxLooks = 5_000_000

/** The rows whose change a search may have missed in an earlier run. They go by serials, since keys may be random. */
export class Suspects {
  /** By the number of a search: the rows that were found changed after it. Most changed only then. */
  readonly at = new Map<number, Set<number>>()
  /** The rows that had changed before that search. Every search looks at them. */
  readonly always = new Set<number>()

  constructor(readonly onMiss: () => void) {}
}

interface Loose {
  readonly head: string
  readonly serial: number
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
  readonly #rows = new Map<string, Loose>()
  /** The same in the order in which they were last written, with former ones in between. */
  readonly #newest: Loose[] = []
  /** The heads by their serials. */
  readonly #heads: string[] = []
  /** The searches that have not looked at all rows. */
  #partialSearches = 0
  #looks = 0

  constructor(
    private readonly fields: ReadonlyArray<string>,
    private readonly table: string,
    private readonly runs: { suspectsIn(table: string): Suspects },
  ) {}

  /** Notes that a row was written. Null: it is not loose. */
  written(head: string, peek: Peek | null): void {
    if (peek === null || this.fields.length === 0) return void this.#rows.delete(head)
    const serial = this.#rows.get(head)?.serial ?? this.#heads.push(head) - 1
    const loose = { head, serial, peek, values: this.#valuesOf(peek), searchesBefore: this.#partialSearches }
    this.#rows.set(head, loose)
    if (this.#newest.push(loose) > newestRows) this.#newest.shift()
  }

  /** The heads of the rows that a search must write again. */
  changed(): ReadonlyArray<string> {
    const isPartial = this.#rows.size > maxRows
    if (!isPartial) this.checkAll()
    const rows = isPartial ? this.#pickRows() : [...this.#rows.values()]
    for (const loose of rows) loose.searchesBefore = this.#partialSearches
    return rows.filter((loose) => this.#hasChanged(loose)).map(({ head }) => head)
  }

  /** Asks for another run if a search may have missed a change of this row. */
  check(head: string): void {
    const loose = this.#rows.get(head)
    if (loose === undefined || !this.#wasMissed(loose)) return
    const { at, onMiss } = this.runs.suspectsIn(this.table)
    at.set(this.#partialSearches, (at.get(this.#partialSearches) ?? new Set<number>()).add(loose.serial))
    onMiss()
  }

  checkAll(): void {
    if (this.#partialSearches > 0) for (const head of this.#rows.keys()) this.check(head)
  }

  /** Begins a search that cannot look at all rows. */
  #pickRows(): ReadonlyArray<Loose> {
    const { at, always, onMiss } = this.runs.suspectsIn(this.table)
    if ((this.#looks += always.size) > maxLooks)
      throw new Error(`A search may have missed a change in ${this.table}. In a large import, call \`get\` for each change.`)
    const serials = [...this.#newest.map(({ serial }) => serial), ...always, ...(at.get(this.#partialSearches + 1) ?? [])]
    const rows = serials.map((serial) => this.#rows.get(this.#heads[serial] ?? '')).filter((loose) => loose !== undefined)
    for (const { serial } of rows.filter((loose) => this.#wasMissed(loose))) {
      always.add(serial)
      onMiss()
    }
    this.#partialSearches++
    return rows
  }

  /** Looks at a row that the last search has skipped. True if it has changed. */
  #wasMissed(loose: Loose): boolean {
    const wasSkipped = loose.searchesBefore < this.#partialSearches
    loose.searchesBefore = this.#partialSearches
    return wasSkipped && this.#hasChanged(loose)
  }

  #hasChanged({ peek, values }: Loose): boolean {
    const now = this.#valuesOf(peek)
    return now.length !== values.length || now.some((value, i) => !Object.is(value, values[i]))
  }

  #valuesOf(peek: Peek): ReadonlyArray<unknown> {
    const values: unknown[] = []
    for (const field of this.fields) {
      const value = peek(field)
      if (!Array.isArray(value)) values.push(value)
      else for (const item of [value.length, ...(value as unknown[])]) values.push(item)
    }
    return values
  }
}
