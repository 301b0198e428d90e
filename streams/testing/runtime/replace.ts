import { define, type Undo } from '../patches.js'
import { type Process, running } from './process.js'

export type { Undo }
export type Callback = (...args: ReadonlyArray<unknown>) => unknown

/** A call of a replaced function by a simulated process. */
export interface ReplacedCall {
  readonly caller: Process
  /** Calls the real function, with the same `this`. */
  readonly real: Callback
}

/** Replaces a function for simulated callers. A test environment such as jsdom lacks some, and so do some releases. */
export const replace = (object: object | undefined, name: string, simulated: (call: ReplacedCall, ...args: never) => unknown): Undo => {
  if (object === undefined || typeof Reflect.get(object, name) !== 'function') return () => undefined
  const apply = (target: Callback, self: unknown, args: ReadonlyArray<unknown>): unknown => {
    const caller = running.getStore()
    if (caller === undefined) return Reflect.apply(target, self, args)
    const real: Callback = (...given) => Reflect.apply(target, self, given)
    return Reflect.apply(simulated, undefined, [{ caller, real }, ...args])
  }
  return define(object, name, { writable: true, value: new Proxy(Reflect.get(object, name) as Callback, { apply }) })
}

/** The same for a property. `simulated` gives undefined where the real value counts. */
export const replaceValue = (object: object, name: PropertyKey, simulated: (caller: Process) => unknown): Undo => {
  const real: unknown = Reflect.get(object, name)
  const get = (): unknown => {
    const caller = running.getStore()
    return (caller && simulated(caller)) ?? real
  }
  return define(object, name, { get })
}
