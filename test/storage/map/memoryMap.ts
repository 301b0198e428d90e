import { map, type SchedulerLike, share, timer } from 'rxjs'
import { type Awaitable, type MapBatch, type OrderedMap, storageOver, type StorageOverOptions } from '../../../streams/index.js'

/** A database in memory, which gives its rows in the order of their writes, newest first. */
export class MemoryMap {
  rows = new Map<string, Uint8Array>()
  run = ''
  connections = 0
  /** The error of the next commit. */
  failure: Error | null = null

  /** With a scheduler, each call takes a millisecond, and goes on if its caller leaves. */
  constructor(private readonly scheduler?: SchedulerLike) {}

  storage(options: Partial<StorageOverOptions> = {}) {
    return storageOver({ name: 'db', open: () => this.open(), scheduler: this.scheduler, ...options })
  }

  open(): OrderedMap {
    this.connections++
    const within = ({ from, to }: { from: string; to: string }) => [...this.rows].filter(([key]) => from <= key && key < to)
    return {
      read: (range) =>
        this.later(() =>
          within(range)
            .map(([key, value]) => ({ key, value }))
            .reverse(),
        ),
      commit: (batch) => this.later(() => this.commit(batch)),
      close: () => this.connections--,
    }
  }

  commit({ expectedRun, run, remove, put }: MapBatch): boolean {
    const { failure } = this
    this.failure = null
    if (failure !== null) throw failure
    if (this.run !== expectedRun) return false
    this.run = run
    for (const { from, to } of remove) for (const key of this.rows.keys()) if (from <= key && key < to) this.rows.delete(key)
    for (const { key, value } of put) this.rows.set(key, value)
    return true
  }

  drop(): void {
    this.rows = new Map()
    this.run = ''
  }

  keys(kind: string): string[] {
    return [...this.rows.keys()].filter((key) => key.startsWith(kind)).sort()
  }

  private later<A>(act: () => A): Awaitable<A> {
    if (this.scheduler === undefined) return act()
    return timer(1, this.scheduler).pipe(map(act), share({ resetOnRefCountZero: false }))
  }
}
