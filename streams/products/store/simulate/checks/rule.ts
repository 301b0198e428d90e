import { messageOf } from '../../../../testing/runtime/story.js'

export interface Breach {
  readonly why: string
  readonly cause?: unknown
}

/** How a rule of the application is broken; null if it holds. */
export const breach = (rule: () => unknown): Breach | null => {
  try {
    const result = rule()
    if (typeof (result as Partial<Promise<unknown>> | null | undefined)?.then === 'function') {
      Promise.resolve(result).catch(() => undefined)
      return { why: 'returns a promise. A rule judges one state, so it cannot be async.' }
    }
    return result === undefined || Boolean(result) ? null : { why: `returns ${JSON.stringify(result)}.` }
  } catch (cause) {
    return { why: `throws: ${messageOf(cause)}`, cause }
  }
}
