import type { OpenStorage } from './storage.js'

/** An open storage, as a server keeps it while it runs. */
export type RunningStorage = Omit<OpenStorage, 'recovered'>

/**
 * Drops the log that the server began with, because the server goes on with a newer one. Class instances stay whole.
 */
export const withoutRecovered = (storage: OpenStorage): RunningStorage => {
  if (Object.getPrototypeOf(storage) !== Object.prototype) return storage
  const { recovered: _, ...kept } = storage
  return kept
}
