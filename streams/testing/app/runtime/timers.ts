import { isPromise } from 'node:util/types'
import { Subscription } from 'rxjs'
import type { Process } from './process.js'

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
      const returned = this.ring()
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

  [Symbol.toPrimitive](): number {
    if (!numbered.has(this.owner)) numbered.set(this.owner, [])
    return (this.number ??= numbered.get(this.owner)!.push(this))
  }
}

/** `setTimeout` of `node:timers/promises`. */
export const sleep = (owner: Process, ms: unknown, value?: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const ring = (): void => {
      signal?.removeEventListener('abort', abort)
      resolve(value)
    }
    const abort = (): void => {
      timer.close()
      reject(Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), { name: 'AbortError', code: 'ABORT_ERR' }))
    }
    const timer = new Timer(owner, ring, delayOf(ms))
    if (signal?.aborted === true) abort()
    else signal?.addEventListener('abort', abort, { once: true })
  })

/** `AbortSignal.timeout`. */
export const timeoutSignal = (owner: Process, ms: number): AbortSignal => {
  const controller = new AbortController()
  owner.clock.schedule(() => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')), ms)
  return controller.signal
}
