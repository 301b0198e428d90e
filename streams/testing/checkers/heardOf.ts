/** The number of answered operations that are remembered. No operation takes longer than so many others. */
const keptTimes = 65_536

/** The highest index or revision that any client had heard of, by time. What was heard of must be seen ever after. */
export class HeardOf {
  private records: { readonly at: number; readonly index: number }[] = [{ at: Number.NEGATIVE_INFINITY, index: 0 }]

  /** The highest one that a client had heard of before `at`. */
  before(at: number): number {
    let low = 0
    let high = this.records.length - 1
    while (low < high) {
      const middle = (low + high + 1) >> 1
      if (this.records[middle]!.at < at) low = middle
      else high = middle - 1
    }
    return this.records[low]!.index
  }

  /** The highest one so far. */
  get last(): number {
    return this.records[this.records.length - 1]!.index
  }

  /** A client hears of `index`. Times never decrease. */
  record(at: number, index: number): void {
    const last = this.records[this.records.length - 1]!
    if (index <= last.index) return
    if (last.at === at) this.records[this.records.length - 1] = { at, index }
    else this.records.push({ at, index })
    if (this.records.length > 2 * keptTimes) this.records = this.records.slice(-keptTimes)
  }
}
