import type { Notify } from '../../../storage/disk/notice.js'
import type { UntilSpace } from './fullDisk.js'

/** The services that a server gives an open state during its lifetime. */
export interface Lifetime {
  readonly untilSpace: UntilSpace
  /** Begins long work. Returns a callback for its progress, which notifies the operator now and then. */
  readonly progress: (work: string) => (reached: string) => void
  /** Notifies the operator of something that failed, and stops nothing. */
  readonly warn: Notify
  /** Stops the server. */
  readonly stop: (reason: unknown) => void
}
