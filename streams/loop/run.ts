import { Observable, type OperatorFunction, type SchedulerLike } from 'rxjs'
import type { Effect } from '../../src/raft/effect.js'
import type { RaftEvent } from '../../src/raft/event.js'
import { checkedStep } from '../../src/raft/invariants.js'
import type { Server } from '../../src/raft/state/server.js'
import type { Step } from '../../src/raft/step.js'
import { checkNames } from '../../src/options/names.js'

/**
 * A step of one server, seen from outside: the event, the time, the states before and after, and the effects.
 *
 * @example
 * server.inspect$.subscribe(({ at, before, after }: Inspection) => {
 *   if (before.role._tag !== after.role._tag) console.log(at, after.role._tag) // 412 Candidate
 * })
 */
export interface Inspection {
  readonly at: number
  readonly event: RaftEvent
  readonly before: Server
  readonly after: Server
  readonly effects: ReadonlyArray<Effect>
}

/**
 * The options of `run`.
 *
 * @example
 * const running = (initial: Server, perform: (effect: Effect) => void) => run({ initial, perform, scheduler, maxEffectsPerTurn: 1_024 })
 * const mistaken = (initial: Server, step: NonNullable<RunOptions['step']>) =>
 *   run({ initial, perform: () => undefined, scheduler, maxEffectsPerTurn: 1, step })
 */
export interface RunOptions {
  /**
   * Give a function if the first state holds a long log. It is called once per subscription, and the run then does not
   * keep that state in memory.
   */
  readonly initial: Server | (() => Server)
  /**
   * Called with each new state, before its step is emitted and before its effects are performed. Default: none.
   *
   * @example
   * const watched = (initial: Server, moved: (server: Server) => void) =>
   *   run({ initial, moved, perform: () => undefined, scheduler, maxEffectsPerTurn: 1_024 })
   */
  readonly moved?: (server: Server) => void
  /** Performs one effect. */
  readonly perform: (effect: Effect) => void
  /** The clock that gives the loop its turns. */
  readonly scheduler: SchedulerLike
  /** The most effects that are performed at a time. The others wait for the next turn of the scheduler. */
  readonly maxEffectsPerTurn: number
  /** The rules. Default `checkedStep`. A test may pass a wrong `step`, to see that the mistake is found. */
  readonly step?: typeof checkedStep
}

/**
 * The heart of the loop: a `scan` with a queue of its own. An event steps the state at once, so its sender can see the
 * result. The effects wait in this server's queue, and the outermost call performs them. So a step is never re-entered,
 * effects keep their order, and the state has moved before its effects are seen. If a listener of a step causes another
 * event, that event waits until all listeners have seen the step.
 *
 *   events   --a--------b---     1 causes c within the call
 *   effects  --(1234)---5---     a: 1 and 2; c: 3 and 4; b: 5
 *
 * @example
 * // One step, and the effects that it leads to.
 * const started = (initial: Server, perform: (effect: Effect) => void) =>
 *   of<RaftEvent>({ _tag: 'Started' }).pipe(run({ initial, perform, scheduler, maxEffectsPerTurn: 1_024 }))
 */
export const run = (options: RunOptions): OperatorFunction<RaftEvent, Inspection> => {
  checkNames(options, ['initial', 'moved', 'perform', 'scheduler', 'maxEffectsPerTurn', 'step'])
  const { initial, moved, perform, scheduler, maxEffectsPerTurn, step = checkedStep } = options
  return (event$) =>
    new Observable<Inspection>((subscriber) => {
      let server = typeof initial === 'function' ? initial() : initial
      const queue = new EffectQueue()
      let draining = true // Wait until every source is subscribed to, also the disk.
      let isNotifying = false
      const provoked: RaftEvent[] = []

      const drain = (): void => {
        draining = true
        for (let performed = 0; !queue.isEmpty && !subscriber.closed; performed++) {
          if (performed === maxEffectsPerTurn) {
            queue.compact()
            subscriber.add(scheduler.schedule(drain))
            return // `draining` stays true, because nothing may overtake the rest.
          }
          perform(queue.take())
        }
        draining = false
      }

      const take = (event: RaftEvent): void => {
        const before = server
        const at = scheduler.now()
        let stepped: Step
        try {
          stepped = step(before, event, at)
        } catch (violation) {
          return subscriber.error(violation)
        }
        server = stepped.server
        const { effects } = stepped
        queue.add(effects)
        isNotifying = true
        if (server !== before) moved?.(server)
        subscriber.next({ at, event, before, after: server, effects })
        isNotifying = false
      }

      const next = (event: RaftEvent): void => {
        if (isNotifying) return void provoked.push(event)
        take(event)
        while (provoked.length > 0 && !subscriber.closed) take(provoked.shift()!)
        if (!draining) drain()
      }

      subscriber.add(
        event$.subscribe({
          next,
          error: (error: unknown) => subscriber.error(error),
          complete: () => subscriber.complete(),
        }),
      )
      drain()
    })
}

/**
 * Effects that wait, in order. The array is used again and again: a new one for each event would be an eighth of all
 * allocation.
 */
class EffectQueue {
  #slots: (Effect | null)[] = []
  #head = 0
  #tail = 0

  get isEmpty(): boolean {
    if (this.#head < this.#tail) return false
    if (this.#tail > keptSlots) this.#slots = []
    this.#head = this.#tail = 0
    return true
  }

  add(effects: ReadonlyArray<Effect>): void {
    for (let i = 0; i < effects.length; i++) this.#slots[this.#tail++] = effects[i]!
  }

  /** Removes the effects that are done. */
  compact(): void {
    this.#slots = this.#slots.slice(this.#head, this.#tail)
    this.#tail -= this.#head
    this.#head = 0
  }

  take(): Effect {
    const effect = this.#slots[this.#head]!
    this.#slots[this.#head++] = null
    return effect
  }
}

/** The largest array that is kept for later. */
const keptSlots = 1_024
