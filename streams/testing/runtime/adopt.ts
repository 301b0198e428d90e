import { clearTimeout } from 'node:timers'
import type { Process } from './process.js'
import type { Callback } from './replace.js'
import { delayOf, Timer } from './timers.js'

/*
 * Code reaches Node's real timers in many ways: `node:timers`, `node:timers/promises`, `promisify`, or a copy of a
 * global from before the run. Each of them makes one of two objects. Here a simulated timer takes over its callback.
 */

interface RealTimeout extends NodeJS.Timeout {
  readonly _onTimeout: Callback
  readonly _timerArgs?: ReadonlyArray<unknown>
  readonly _idleTimeout: number
  readonly _repeat: number | null
  /** True once it was cleared. */
  readonly _destroyed: boolean
}

interface RealImmediate {
  _onImmediate: Callback
  readonly _argv?: ReadonlyArray<unknown>
  /** True once it has run or was cleared. */
  readonly _destroyed: boolean
}

export const adoptTimeout = (owner: Process, resource: object): void => {
  const real = (resource as RealTimeout).unref()
  const { _onTimeout: callback, _timerArgs: args = [] } = real
  const ring = (): unknown => (real._destroyed ? timer.close() : callback.apply(real, [...args]))
  const timer: Timer = new Timer(owner, ring, delayOf(real._idleTimeout), real._repeat !== null)
  real.refresh = () => (timer.refresh(), real)
  real.ref = () => real
  // Node starts the real timer after this call. It is stopped before it can fire, and then looks as if it still ran.
  void Promise.resolve().then(() => {
    if (real._destroyed) return
    clearTimeout(real)
    Object.assign(real, { _onTimeout: callback, _destroyed: false })
  })
}

export const adoptImmediate = (owner: Process, resource: object): void => {
  const real = resource as RealImmediate
  const { _onImmediate: callback, _argv: args = [] } = real
  let hasRun = false
  real._onImmediate = () => (hasRun = true)
  const isCleared = (): boolean => real._destroyed && !hasRun
  new Timer(owner, () => isCleared() || callback(...args), 0)
}
