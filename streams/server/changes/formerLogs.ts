import type { LogIndex } from '../../../src/raft/ids.js'
import type { Log } from '../../../src/raft/state/log.js'

/** Beyond these bounds, even a reader that asks without a pause does not keep up. */
const maxEntries = 1 << 17
const maxBytes = 64 << 20

/**
 * The log as it was before snapshots, for a reader that has not finished it. A log is an immutable value, so readers
 * share it, and nothing is copied.
 */
export class FormerLogs {
  /** The oldest first. The entries of each are committed up to `upTo`. */
  #logs: { readonly log: Log; readonly upTo: LogIndex }[] = []

  /**
   * A snapshot has replaced the log. A reader may always finish one. If the next snapshot finds it still there, it
   * loses both, unless it `isWaiting`: then only its time slices delay it.
   */
  add(log: Log, upTo: LogIndex, next: number, isWaiting: boolean): void {
    this.dropBefore(next)
    const entries = this.#logs.reduce((sum, former) => sum + former.upTo - former.log.base.index, 0)
    const bytes = this.#logs.reduce((sum, former) => sum + former.log.bytes, 0)
    const keepsUp = this.#logs.length === 0 || (isWaiting && entries <= maxEntries && bytes <= maxBytes)
    this.#logs = keepsUp ? [...this.#logs, { log, upTo }] : []
    this.dropBefore(next)
  }

  /** The log that has the entry at `index`. */
  logAt(index: number): Log | undefined {
    return this.#logs.find(({ log, upTo }) => log.base.index < index && index <= upTo)?.log
  }

  /** Forgets the logs that a reader at `next` has finished. If it has a gap before it, it needs none. */
  dropBefore(next: number): void {
    while (this.#logs.length > 0 && (this.#logs[0]!.upTo < next || this.#logs[0]!.log.base.index >= next)) this.#logs.shift()
  }
}
