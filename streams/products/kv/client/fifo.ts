/** A queue that adds and removes in constant time at any length. */
export class Fifo<T> {
  private items: T[] = []
  private head = 0

  get length(): number {
    return this.items.length - this.head
  }

  first(): T | undefined {
    return this.items[this.head]
  }

  push(item: T): void {
    this.items.push(item)
  }

  /** Takes the wanted items out. This visits all. */
  remove(isWanted: (item: T) => boolean): ReadonlyArray<T> {
    const [removed, all]: [T[], T[]] = [[], this.items.slice(this.head)]
    this.items = []
    this.head = 0
    for (const item of all) (isWanted(item) ? removed : this.items).push(item)
    return removed
  }

  shift(): void {
    if (++this.head < 4_096 && this.head < this.items.length) return
    this.items = this.items.slice(this.head)
    this.head = 0
  }
}
