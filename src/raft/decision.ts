import type { Effect, Send } from './effect.js'
import type { Progress } from './state/progress.js'

/**
 * Stands in `after` for the write that this step makes, or for the last write before it. persistence.ts replaces it
 * by the number.
 */
export type ThisWrite = 'thisWrite'

/** An effect as a rule gives it: a rule does not know the number of the write that its step makes. */
export type Decision = Exclude<Effect, Send> | (Omit<Send, 'after'> & { readonly after: ThisWrite | null })

export type Decisions = ReadonlyArray<Decision>

/** The messages and effects for one follower, and the leader's new knowledge about it. */
export interface Sent {
  readonly progress: Progress
  readonly decisions: Decisions
}
