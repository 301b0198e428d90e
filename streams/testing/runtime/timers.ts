import { AsyncLocalStorage } from 'node:async_hooks'
import nodeTimers from 'node:timers'
import { isPromise } from 'node:util/types'
import { Subscription } from 'rxjs'
import type { Process } from './process.js'
import { type ReplacedCall, type Callback, replace, type Undo } from './replace.js'

const maxDelayMs = 2 ** 31 - 1

/** As in Node, any other delay is one millisecond. */
export const delayOf = (ms: unknown): number => (Number(ms) >= 1 && Number(ms) <= maxDelayMs ? Math.trunc(Number(ms)) : 1)

/** The timers whose numbers a process has asked for. */
const numbered = new WeakMap<Process, Timer[]>()

/** Node's `Timeout`, on the clock of a simulated process. */
export class Timer {
  private action = Subscription.EMPTY
  private isClosed = false
  private number: number | undefined
  /** Runs a function with the values that each `AsyncLocalStorage` had when the timer was made. */
  private readonly inContext = AsyncLocalStorage.snapshot()

  constructor(
    private readonly owner: Process,
    private readonly ring: () => unknown,
    private readonly ms: number,
    private readonly repeats = false,
  ) {
    this.refresh()
  }

  static of(owner: Process, handle: unknown): Timer | undefined {
    return handle instanceof Timer ? handle : typeof handle === 'number' ? numbered.get(owner)?.[handle - 1] : undefined
  }

  refresh(): this {
    if (this.isClosed) return this
    this.action.unsubscribe()
    this.action = this.owner.clock.schedule(() => {
      if (this.repeats) this.refresh()
      const returned = this.inContext(this.ring)
      if (isPromise(returned)) returned.catch(this.owner.threw)
    }, this.ms)
    return this
  }

  close(): this {
    this.isClosed = true
    this.action.unsubscribe()
    return this
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }

  hasRef(): boolean {
    return true
  }

  [Symbol.dispose](): void {
    this.close()
  }

  [Symbol.toPrimitive](): number {
    if (!numbered.has(this.owner)) numbered.set(this.owner, [])
    return (this.number ??= numbered.get(this.owner)!.push(this))
  }
}

/** `AbortSignal.timeout`. */
const timeoutSignal = ({ caller }: ReplacedCall, ms: number): AbortSignal => {
  const controller = new AbortController()
  caller.clock.schedule(() => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')), ms)
  return controller.signal
}

const clear =
  (name: 'clearTimeout' | 'clearInterval' | 'clearImmediate') =>
  ({ caller }: ReplacedCall, handle: unknown): void => {
    const timer = Timer.of(caller, handle)
    if (timer !== undefined) timer.close()
    else if (typeof handle === 'object') (nodeTimers[name] as Callback)(handle) // One that `adopt.ts` has taken over.
  }

/** The global timers run on the clock of the simulated process that calls them. */
export const timers = (): ReadonlyArray<Undo> => [
  ...['setTimeout', 'setInterval'].map((name) =>
    replace(globalThis, name, ({ caller }, ring: Callback, ms: unknown, ...args: unknown[]) => {
      return new Timer(caller, () => ring(...args), delayOf(ms), name === 'setInterval')
    }),
  ),
  replace(globalThis, 'setImmediate', ({ caller }, ring: Callback, ...args: unknown[]) => new Timer(caller, () => ring(...args), 0)),
  ...(['clearTimeout', 'clearInterval', 'clearImmediate'] as const).map((name) => replace(globalThis, name, clear(name))),
  replace(AbortSignal, 'timeout', timeoutSignal),
]
