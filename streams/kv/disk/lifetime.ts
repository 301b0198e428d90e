import type { UntilSpace } from './fullDisk.js'

/** What an open state needs of its server. */
export interface Life {
  readonly untilSpace: UntilSpace
  /** Begins long work. Gives a function that hears how far it is, and tells the operator now and then. */
  readonly progress: (work: string) => (reached: string) => void
  /** Stops the server. */
  readonly stop: (reason: unknown) => void
}
