import type { MonoTypeOperatorFunction } from 'rxjs'
import type { OpenStorage } from './storage.js'

export const givingUp = /* @__PURE__ */ Symbol.for('rxraft.givingUp')

/**
 * A storage that repeats a write until the disk has space or the process has a file descriptor. That may never be, and
 * `close` comes only after the write. So a closing server first passes its write in flight through this operator, which
 * ends all such waits. The result completes when the write is done or given up. A wrapper of a storage must pass it on,
 * as a spread does.
 */
export interface RetryingStorage {
  readonly [givingUp]?: MonoTypeOperatorFunction<unknown> | undefined
}

/** An open storage, as a server keeps it while it runs. */
export type RunningStorage = Omit<OpenStorage, 'recovered'> & RetryingStorage

/**
 * Drops the log that the server began with, because the server goes on with a newer one. Class instances stay whole.
 */
export const withoutRecovered = (storage: OpenStorage): RunningStorage => {
  if (Object.getPrototypeOf(storage) !== Object.prototype) return storage
  const { recovered: _, ...kept } = storage
  return kept
}
