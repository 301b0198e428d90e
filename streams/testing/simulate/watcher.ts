import { WatchInOrder } from '../checkers/watchInOrder.js'
import type { SimulationContext } from './context.js'
import { oneOf } from './random.js'
import type { SimulatedServer } from './simulatedServer.js'

const retryMs = 20

/** Follows the applied commands at one server. When that server stops, it goes on at another. */
export class Watcher {
  private readonly watch: WatchInOrder

  /** `candidates` are the servers that it can follow now. */
  constructor(
    private readonly context: SimulationContext,
    private readonly candidates: () => ReadonlyArray<SimulatedServer>,
    private readonly random: () => number,
  ) {
    this.watch = new WatchInOrder(context.observer.checks.record)
    this.follow()
  }

  private follow(): void {
    const candidates = this.candidates()
    if (candidates.length === 0) return this.later()
    this.followAt(oneOf(this.random, candidates))
  }

  /** It skips only what it has from a former server, and the commands for which it gets a `State`. */
  private followAt(server: SimulatedServer): void {
    const { observer } = this.context
    const { raft, id } = server
    const first = this.watch.next
    raft!.apply$.subscribe({
      next: ({ _tag, index }) => {
        if (_tag === 'State') return this.watch.skip(index)
        const wrong = index < first ? null : this.watch.see(index)
        if (wrong !== null) observer.fail(this.watch.name, `at ${id}: ${wrong}`)
      },
      error: (error: unknown) => observer.fail(this.watch.name, `at ${id}: ${String(error)}`),
      complete: () => observer.attempt(() => this.later()),
    })
  }

  private later(): void {
    this.context.scheduler.schedule(() => this.follow(), retryMs)
  }
}
