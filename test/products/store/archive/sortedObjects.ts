import { crc32 } from '../../../../src/crc32.js'
import { formatName, type ListedObject } from '../../../../src/products/store/archive/names.js'

/** The contents of each made-up object. Retention checks only their length and their checksum. */
export const filler = Uint8Array.of(1)
const stored = { bytes: filler.length, crc: crc32(filler) }

export const baseName = (history: string, index: number, timeMs: number): string =>
  formatName({ _tag: 'Base', history, index, version: 1, timeMs }, stored, 'a')

export const segmentName = (history: string, index: number, timeMs: number, after = index - 1): string =>
  formatName({ _tag: 'Segment', history, index, version: 1, timeMs, after, fromMs: timeMs, commands: 1, checksum: stored.crc }, stored, 'a')

/** The names that steady writes leave: a segment for each entry after the first, and a base after each chain. */
export function* steadyNames(
  history: string,
  entries: number,
  timeOf: (index: number) => number,
  chainLength = 1_000,
): Generator<string, void> {
  for (let index = 1; index <= entries; index++) {
    if (index > 1) yield segmentName(history, index, timeOf(index))
    if (index % chainLength === 1) yield baseName(history, index, timeOf(index))
  }
}

/** The objects of a bucket. As in a real one, the cost of a page does not depend on their number. */
export class SortedObjects {
  private sorted: string[] = []
  /** Deleted names leave `sorted` together, because each removal would move a million others. */
  private readonly deletedPlaces = new Set<number>()
  private readonly contents = new Map<string, Uint8Array>()

  get names(): string[] {
    if (this.deletedPlaces.size > 0) this.sorted = this.sorted.filter((_, at) => !this.deletedPlaces.has(at))
    this.deletedPlaces.clear()
    return this.sorted
  }

  fill(names: Iterable<string>): this {
    this.sorted = [...this.names, ...names].sort()
    return this
  }

  put(name: string, bytes: Uint8Array): void {
    if (!this.has(name)) this.names.splice(this.countUpTo(name), 0, name)
    this.contents.set(name, bytes)
  }

  has(name: string): boolean {
    const at = this.countUpTo(name) - 1
    return this.sorted[at] === name && !this.deletedPlaces.has(at)
  }

  get(name: string): Uint8Array {
    return this.contents.get(name) ?? filler
  }

  delete(name: string): void {
    if (this.has(name)) this.deletedPlaces.add(this.countUpTo(name) - 1)
    this.contents.delete(name)
  }

  list(prefix: string, after: string, limit = Infinity): ListedObject[] {
    const { names } = this
    const start = this.countUpTo(after > prefix ? after : prefix)
    return names.slice(start, Math.min(start + limit, this.countUpTo(`${prefix}~`))).map((name) => ({ name, bytes: this.get(name).length }))
  }

  private countUpTo(name: string): number {
    let low = 0
    for (let high = this.sorted.length; low < high;) {
      const middle = (low + high) >>> 1
      if (this.sorted[middle]! <= name) low = middle + 1
      else high = middle
    }
    return low
  }
}
