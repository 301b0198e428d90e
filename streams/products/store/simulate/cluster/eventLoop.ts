import { Subscription } from 'rxjs'
import type { MemoryNetwork } from '../../../../network/memory/memoryNetwork.js'
import type { Gate } from '../../../../testing/simulate/gate.js'
import { whole } from '../../../../testing/simulate/random.js'
import { randomFor, type VirtualRun } from '../../../../testing/runtime/process.js'

/**
 * The event loop of a simulated host. While it is blocked, its timers, its finished writes and its messages wait.
 *
 *   loop  --####-#####-###-     long turns: each begins when all that had waited has run
 */
export class EventLoop {
  private blocking = Subscription.EMPTY
  private turnMs: number | null = null
  private readonly random: () => number

  /** @param gatesOf gives the gates of the process that runs at present. */
  constructor(
    private readonly host: string,
    private readonly around: { readonly run: VirtualRun; readonly network: MemoryNetwork },
    private readonly gatesOf: () => ReadonlyArray<Gate>,
  ) {
    this.random = randomFor(around.run.seed, `turns of ${host}`)
  }

  /** Returns a subscription that ends with the block. Does nothing during another block. */
  block(ms: number): Subscription {
    if (ms === 0 || !this.blocking.closed) return Subscription.EMPTY
    const { run, network } = this.around
    const gates = this.gatesOf()
    const blocking = (this.blocking = new Subscription())
    for (const gate of gates) gate.stopUntil(gate.now() + ms + 1)
    network.hold(this.host)
    blocking.add(run.time.application.schedule(() => this.goOn(), ms))
    blocking.add(() => gates.forEach((gate) => gate.stopUntil(0)))
    return blocking
  }

  /** Ends the present block. */
  goOn(): void {
    const { run, network } = this.around
    this.blocking.unsubscribe()
    network.release(this.host)
    if (this.turnMs !== null) run.time.application.schedule(() => this.nextTurn(), 1)
  }

  /** Each turn takes this time, give or take 30 %. Null makes the turns after the present one short again. */
  setTurnMs(ms: number | null): void {
    this.turnMs = ms
    this.nextTurn()
  }

  private nextTurn(): void {
    if (this.turnMs !== null) this.block(whole(this.random, { min: Math.ceil(0.7 * this.turnMs), max: Math.floor(1.3 * this.turnMs) }))
  }
}
