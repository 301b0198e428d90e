import type { LogIndex } from '../../src/raft/ids.js'
import { Hot } from '../base/rx/hotInternals.js'
import type { Listener } from '../base/rx/watcher.js'
import type { ApplyMsg } from '../stateMachine/stateMachine.js'

/**
 * The commands of a state machine. They wait while it is not subscribed, as when it first opens a database. The core
 * bounds them (`maxApplying`).
 *
 *   committed     -1-2-------3-
 *   subscription  -----^-------
 *   input         -----(12)--3-     in the next turn
 */
export class MachineInput<C> extends Hot<ApplyMsg<C>> {
  readonly #backlog: ApplyMsg<C>[] = []

  /** `requestTurn` asks for a call of `flush`. */
  constructor(private readonly requestTurn: () => void) {
    super()
  }

  override next(msg: ApplyMsg<C>): void {
    if (this.observed && this.#backlog.length === 0) super.next(msg)
    else this.#backlog.push(msg)
  }

  /** Delivers up to `max` waiting commands. Returns how many more it could have delivered. */
  flush(max: number): number {
    let left = max
    for (; left > 0 && this.observed && this.#backlog.length > 0; left--) super.next(this.#backlog.shift()!)
    return left
  }

  /** Forgets the commands that were answered. A state machine may take them from the server's `apply$` instead. */
  dropUpTo(index: LogIndex): void {
    while (this.#backlog.length > 0 && this.#backlog[0]!.index <= index) this.#backlog.shift()
  }

  protected override enter(subscriber: Listener<ApplyMsg<C>>): () => void {
    if (this.#backlog.length > 0) this.requestTurn()
    return super.enter(subscriber)
  }
}
