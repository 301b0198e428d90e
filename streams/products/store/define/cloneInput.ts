import type { WithCloneInput } from '../../../../src/values/tableInternals.js'

/** Replaces the global `structuredClone` during one synchronous run. The engine offers no other hook for a proxy. */
export const withCloneInput: WithCloneInput = (prepare, run) => {
  const clone = structuredClone
  Reflect.set(globalThis, 'structuredClone', (value: unknown, options?: object) => clone(prepare(value), options))
  try {
    return run()
  } finally {
    Reflect.set(globalThis, 'structuredClone', clone)
  }
}
