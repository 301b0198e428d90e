import { share } from '../../../src/platform.js'

/*
 * RxJS has no channel from a consumer back to its source. But a value passes `map`, `filter` and their kind within one
 * call. So a source that can pause names its valve during that call, and a consumer further down can close it.
 */

/** Pauses a source. It goes on when every pause has ended. */
export interface Valve {
  /** Returns the function that ends this pause. Call that once. */
  readonly pause: () => () => void
}

/** The source and its consumer may come from two copies of this package. */
const emitting = /* @__PURE__ */ share<{ valve: Valve | null }>('rxraft.emitting', { valve: null })

/** The valve of the source whose value is being delivered now. Null if that source cannot pause. */
export const currentValve = (): Valve | null => emitting.valve

/** Delivers a value, and lets its consumers find the valve. */
export const emitWithValve = <T>(valve: Valve | null, observer: { next(value: T): void }, value: T): void => {
  const outer = emitting.valve
  emitting.valve = valve
  try {
    observer.next(value)
  } finally {
    emitting.valve = outer
  }
}
