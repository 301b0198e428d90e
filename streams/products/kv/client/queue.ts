import type { Operation } from './operation.js'
import type { ClientTuning } from './options.js'

/** Operations that wait to be sent. Retries come before first attempts. */
export class Queue {
  private readonly again = new Fifo<Operation>()
  private readonly first = new Fifo<Operation>()
  private maxBatch: number

  constructor(private readonly tuning: Pick<ClientTuning, 'maxBatch' | 'maxBatchBytes'>) {
    this.maxBatch = tuning.maxBatch
  }

  /** Operations that wait for their first attempt. */
  get length(): number {
    return this.first.length
  }

  push(operation: Operation): void {
    this.first.push(operation)
  }

  pushAgain(operation: Operation): void {
    this.again.push(operation)
  }

  /** Takes the wanted operations out. */
  remove(isWanted: (operation: Operation) => boolean): ReadonlyArray<Operation> {
    return [...this.again.remove(isWanted), ...this.first.remove(isWanted)]
  }

  /** A server refused a batch of `size` as too large: the next ones are at most half as long. */
  halve(size: number): void {
    this.maxBatch = Math.max(1, size >> 1)
  }

  /** The next batch. If `admit` refuses an operation, it waits with all those behind it. */
  take(admit: (operation: Operation) => boolean): ReadonlyArray<Operation> {
    const batch: Operation[] = []
    let bytes = 0
    while (batch.length < this.maxBatch) {
      const queue = this.again.length > 0 ? this.again : this.first
      const operation = queue.first()
      if (operation === undefined) break
      if (!operation.hasEnded) {
        bytes += operation.bytes
        if (batch.length > 0 && bytes > this.tuning.maxBatchBytes) break
        if (!admit(operation)) break
        batch.push(operation)
      }
      queue.shift()
    }
    return batch
  }
}

/** A queue that adds and removes in constant time at any length. */
class Fifo<T> {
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
