import { type Observable, Subscription } from 'rxjs'
import { barrierPassed, type WireResult } from '../../../../../src/products/store/query/results.js'

/** The linearizable reads of one page, by their query keys. Each waits for a ReadIndex that begins after its `Ask`. */
export class ReadBarriers {
  /** A read that has been answered is closed. */
  private readonly reads = new Map<string, Subscription>()

  constructor(
    private readonly readIndex$: Observable<unknown>,
    private readonly onPassed: () => void,
  ) {}

  get size(): number {
    return this.reads.size
  }

  add(key: string): void {
    const read = new Subscription()
    const pass = (): void => {
      read.unsubscribe()
      this.onPassed()
    }
    this.reads.set(key, read)
    read.add(this.readIndex$.subscribe(pass))
  }

  delete(key: string): void {
    this.reads.get(key)?.unsubscribe()
    this.reads.delete(key)
  }

  clear(): void {
    for (const key of this.reads.keys()) this.delete(key)
  }

  results(): Record<string, WireResult> {
    return Object.fromEntries([...this.reads].flatMap(([key, { closed }]) => (closed ? [[key, barrierPassed]] : [])))
  }
}
