/**
 * Values by log index. It remembers only the latest `kept`, so a check can follow a cluster for months. Indexes mostly
 * rise; a skipped index, or one before all others, may follow later.
 */
export class Window<T> {
  private values: (T | undefined)[] = []
  /** The index of `values[0]`. */
  private first = 0

  constructor(private readonly kept = 1 << 20) {}

  /** The highest index with a value; 0 if there is none. */
  get last(): number {
    return this.values.length === 0 ? 0 : this.first + this.values.length - 1
  }

  /** The lowest remembered index. */
  get lowest(): number {
    return this.first
  }

  at(index: number): T | undefined {
    return this.values[index - this.first]
  }

  set(index: number, value: T): void {
    const { values } = this
    if (values.length === 0) this.first = index
    const offset = index - this.first
    if (offset < 0) {
      if (this.last - index >= this.kept) return
      this.values = [value, ...Array.from({ length: -offset - 1 }, () => undefined), ...values]
      this.first = index
      return
    }
    // A skipped index has no known value.
    while (values.length < offset) values.push(undefined)
    values[offset] = value
    if (values.length >= 2 * this.kept) {
      this.values = values.slice(values.length - this.kept)
      this.first += values.length - this.kept
    }
  }
}
