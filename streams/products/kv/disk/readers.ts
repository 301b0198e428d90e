import { type Revision, revision } from '../../../../src/products/kv/ids.js'

export const periodMs = 5_000
/** The longest time that a reader holds up a compaction, in periods: ten minutes. */
const maxPeriods = 120
/** A reader has ended when it was silent for so long. */
const silentMs = { usually: 60_000, alarmed: 10_000 }

interface Period {
  readonly since: number
  /** The revision up to which the store was compacted when it began. No later reader needs an older one. */
  readonly compacted: Revision
  /** The lowest revision that was read in it. */
  lowest: number
}

/**
 * The revisions that are being read. A compaction spares what they need, as long as the reader reads on at least once a
 * minute, and for ten minutes at most. So a slow reader does not make the file grow without bound. During a disk alarm
 * it must read on every ten seconds, because writes wait for the pages that it holds.
 */
export class Readers {
  /** The last ones, in order. */
  private periods: ReadonlyArray<Period>

  constructor(
    private readonly now: () => number,
    /** Called for each read that fails. */
    readonly onFailure: (error: unknown) => void,
  ) {
    this.periods = [{ since: now(), compacted: revision(0), lowest: Infinity }]
  }

  note(at: Revision): void {
    const present = this.periods.at(-1)!
    if (at < present.lowest) present.lowest = at
  }

  /** Begins a period. The function that it gives ends all readers that have not read since. */
  markSilence(): () => void {
    const former = this.periods
    this.periods = [...former, { since: this.now(), compacted: former.at(-1)!.compacted, lowest: Infinity }].slice(-maxPeriods)
    return () => {
      for (const period of former) period.lowest = Infinity
    }
  }

  /** The revision up to which a compaction to `to` may go now. */
  spared(to: Revision, when: keyof typeof silentMs): Revision {
    const now = this.now()
    if (now - this.periods.at(-1)!.since >= periodMs)
      this.periods = [...this.periods, { since: now, compacted: to, lowest: Infinity }].slice(-maxPeriods)
    const { periods } = this
    const recent = periods.filter((_, i) => now - (periods[i + 1]?.since ?? now) < silentMs[when])
    const lowest = Math.min(...recent.map((period) => period.lowest))
    const oldest = periods.length === maxPeriods ? periods[0]!.compacted : 0
    return revision(Math.min(to, Math.max(lowest + 1, oldest)))
  }
}
