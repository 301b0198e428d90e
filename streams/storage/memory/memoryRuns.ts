import type { LastRun, Run } from '../../../src/raft/state/runs.js'

/** The runs of a storage in memory, and the runs of other servers that it remembers. */
export class MemoryRuns {
  /** The last runs of the other servers. */
  lastRuns: ReadonlyArray<LastRun> = []
  private last: Run = { number: 0, nonce: nonceOf(0), found: 0, written: 0 }
  private written = 0

  /** `nonces` is shared with all copies, so each run gets a nonce of its own. */
  constructor(private readonly nonces = { given: 0 }) {}

  /** The present run. It is made when someone asks, because there are many writes for each question. */
  get now(): Run {
    const { last, written } = this
    // Each field by name: a spread costs many times as much.
    if (last.written !== written) this.last = { number: last.number, nonce: last.nonce, found: last.found, written }
    return this.last
  }

  begin(): void {
    const { last, written } = this
    this.last = { number: last.number + 1, nonce: nonceOf(++this.nonces.given), found: written, written }
  }

  wrote(): void {
    this.written++
  }

  copy(): MemoryRuns {
    const copy = new MemoryRuns(this.nonces)
    copy.lastRuns = this.lastRuns
    copy.last = this.now
    copy.written = this.written
    return copy
  }
}

const nonceOf = (given: number): string => given.toString(16).padStart(32, '0')
