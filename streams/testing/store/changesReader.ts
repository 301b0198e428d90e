import { take, takeUntil, timer } from 'rxjs'
import type { NodeId } from '../../../src/raft/ids.js'
import { ChangesError } from '../../raft/server/changes.js'
import type { StateChange } from '../../store/read/changes.js'
import type { Store } from '../../store/createStore.js'
import type { SimulationContext } from '../simulate/context.js'
import { oneOf, whole } from '../simulate/random.js'
import type { SimulatedMachine } from '../simulate/software.js'
import type { BrokenProperty } from '../simulate/violation.js'
import { type ChangeSummary, type StoreTruth, summaryOf } from './storeTruth.js'

const name = 'a reader of changes misses none, and gets none twice'

/**
 * A projection of the store. It keeps its position, and goes on from there at any server: after a crash of its server,
 * after some time, and after some changes, which may be in the middle of a batch.
 */
export class ChangesReader {
  private readonly seen: ChangeSummary[] = []
  private after: string | null = null
  private failure: string | null = null
  private reading: { readonly id: NodeId; readonly since: number } | null = null

  constructor(
    private readonly machines: () => ReadonlyArray<SimulatedMachine>,
    private readonly stores: ReadonlyMap<NodeId, Pick<Store<unknown>, 'changes'>>,
    private readonly scheduler: SimulationContext['scheduler'],
    private readonly random: () => number,
  ) {
    this.readLater()
  }

  /** Each start replays the log, so the pauses grow with it. */
  private readLater(): void {
    this.reading = null
    this.scheduler.schedule(() => this.read(), whole(this.random, { min: 1, max: 500 + 2 * this.seen.length }))
  }

  private read(): void {
    const { random, scheduler } = this
    const running = this.machines().filter((machine) => machine.running !== null)
    if (running.length === 0) return this.readLater()
    const { id } = oneOf(random, running)
    this.reading = { id, since: scheduler.now() }
    const changes$ = this.stores.get(id)!.changes({ after: this.after })
    changes$.pipe(take(whole(random, { min: 1, max: 50 + this.seen.length })), takeUntil(timer(3_000, scheduler))).subscribe({
      next: (change) => this.note(change),
      error: (error: unknown) => {
        const isOfServer = error instanceof ChangesError && 'message' in error.reason
        if (!isOfServer) this.failure ??= `it failed at ${id}: ${String(error)}`
        this.readLater()
      },
      complete: () => this.readLater(),
    })
  }

  private note(change: StateChange<unknown>): void {
    if (this.after !== null && change.position <= this.after) this.failure ??= `it got ${change.position} after ${this.after}`
    this.after = change.position
    this.seen.push(summaryOf(change.index, change._tag === 'Command' ? change : null, change.state))
  }

  /** `current` are the servers that have applied the whole log. */
  scan({ changes }: StoreTruth, current: ReadonlyArray<NodeId>): BrokenProperty | null {
    if (this.failure !== null) return { name, message: this.failure }
    let next = 0
    for (const one of this.seen) {
      if (one.command === null) while (next < changes.length && changes[next]!.index <= one.index) next++
      const right = one.command === null ? { ...changes[next - 1], index: one.index, command: null } : changes[next++]
      const [got, due] = [JSON.stringify(one), JSON.stringify(right)]
      // A snapshot may be older than the beginning of the state.
      if (got !== due && next > 0) return { name, message: `it got ${got}, and the log gives ${due}` }
    }
    const hadTime = this.reading !== null && current.includes(this.reading.id) && this.reading.since < this.scheduler.now()
    return hadTime && next < changes.length ? { name, message: `it never got ${JSON.stringify(changes[next])}` } : null
  }
}
