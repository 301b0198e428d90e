import type { LogPosition } from '../../../../src/products/store/page/messages.js'

interface Item<Change> {
  readonly place: LogPosition
  readonly change: Change
  readonly bytes: number
}

/**
 * A ring buffer of the last changes of the whole state. All pages read from it, so a page that is behind needs no queue
 * of its own. A position is the number of changes before it.
 *
 *   changes    0 1 2 3 4 5 6
 *   kept             3 4 5 6     `first` is 3, `end` is 7
 */
export class Ring<Change> {
  private items: Item<Change>[] = []
  private first = 0
  private bytes = 0

  /** @param before the index and term of the change before the first that is kept */
  constructor(
    readonly maxBytes: number,
    private before: LogPosition | null = null,
  ) {}

  get end(): number {
    return this.first + this.items.length
  }

  /** The index and term of the last change; null if it is not known. */
  get place(): LogPosition | null {
    return this.items.at(-1)?.place ?? this.before
  }

  /** At the bound the oldest changes go, an eighth of the bound at a time. */
  add(place: LogPosition, change: Change, bytes: number): void {
    this.items.push({ place, change, bytes })
    this.bytes += bytes
    if (this.bytes <= this.maxBytes) return
    let gone = 0
    while (this.bytes > (this.maxBytes / 8) * 7) this.bytes -= this.items[gone++]!.bytes
    this.before = this.items[gone - 1]!.place
    this.first += gone
    this.items.splice(0, gone)
  }

  /** The state became another one, and no change leads to it. */
  restart(): void {
    this.first = this.end + 1
    this.before = null
    this.items = []
    this.bytes = 0
  }

  has(position: number): boolean {
    return position >= this.first
  }

  /** The changes from a position on, some of them: at least one, if there is one. */
  from(position: number, maxBytes: number): ReadonlyArray<Change> {
    const changes: Change[] = []
    let bytes = 0
    for (let i = position - this.first; i < this.items.length && bytes < maxBytes; i++) {
      const item = this.items[i]!
      changes.push(item.change)
      bytes += item.bytes
    }
    return changes
  }

  /** The position after the change with this index and term; null if it is not known. */
  after({ index, term }: LogPosition): number | null {
    const isThere = (place: LogPosition | null): boolean => place !== null && place.index === index && place.term === term
    if (isThere(this.before)) return this.first
    const found = this.items.findLastIndex(({ place }) => isThere(place))
    return found === -1 ? null : this.first + found + 1
  }
}
