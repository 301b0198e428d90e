import { afterEach, beforeEach, jest } from '@jest/globals'
import { setTimeout as sleep } from 'node:timers/promises'
import { config, noop } from 'rxjs'

/** Collects what RxJS reports in each test, which would end a process. The function returns it. */
export const watchUnhandled = (): (() => Promise<unknown[]>) => {
  const errors: unknown[] = []
  // RxJS reports in a timer, and timers of equal length run in order.
  const take = () => sleep(1).then(() => errors.splice(0))
  beforeEach(() => void (config.onUnhandledError = (error) => errors.push(error)))
  afterEach(() => take().then(() => void (config.onUnhandledError = null)))
  return take
}

/** Keeps the console quiet in each test. The function tells whether a warning has matched. */
export const watchWarnings = (): ((pattern: RegExp) => boolean) => {
  beforeEach(() => void jest.spyOn(console, 'warn').mockImplementation(noop))
  afterEach(() => void jest.restoreAllMocks())
  return (pattern) => jest.mocked(console.warn).mock.calls.some(([line]) => pattern.test(String(line)))
}
