import * as t from '../format/shape.js'

/*
 * A deleted value has copies: in the log, in the last snapshot, and in the replies that are kept for retries. A sweep
 * is the entry that limits their age (docs/erasure.md). It dates the changes since the previous sweep, and expires the
 * replies that an earlier sweep has dated. Each replica then replaces its log and its snapshot.
 *
 *   changes   -a-b---------------------------
 *   sweeps    -----1--------------------2----     1 dates a and b, and 2 expires their replies. Then the store rests.
 *                  └── forgetAfterMs ───┘
 *
 * The times are replicated, so neither a restart nor an election postpones a sweep.
 */

/** `wallMs` is the leader's checked time. The replies of all entries before `expiresBefore` expire. */
export const SweepEntry = t.type({ _tag: t.literal('Sweep'), wallMs: t.number, expiresBefore: t.number })
export type SweepEntry = t.TypeOf<typeof SweepEntry>

const Sweep = t.type({ index: t.number, wallMs: t.number })

export const Sweeps = t.type({
  last: Sweep,
  /** The sweeps that have dated changes whose replies are still kept, the oldest first. */
  unexpired: t.readonlyArray(Sweep),
  /** The time of the first change since the last sweep. Null if there was none. */
  changedAt: t.nullable(t.number),
})
export type Sweeps = t.TypeOf<typeof Sweeps>

export const noSweeps: Sweeps = { last: { index: 0, wallMs: 0 }, unexpired: [], changedAt: null }

/** Three weeks. */
export const defaultForgetAfterMs = 21 * 86_400_000

/** The shortest time between two sweeps, which is a day by default. So about 21 sweeps are unexpired at most. */
export const sweepIntervalOf = (forgetAfterMs: number): number => Math.ceil(forgetAfterMs / 21)

/** Notes an entry that may hold or delete a value. An entry without a time counts as old. */
export const noteChange = (sweeps: Sweeps, wallMs = 0): Sweeps => ({ ...sweeps, changedAt: sweeps.changedAt ?? wallMs })

/** The sweep that is due at this time, or null. A time in the future came from a wrong clock, and is not awaited. */
export const nextSweep = (sweeps: Sweeps, wallMs: number, forgetAfterMs: number): SweepEntry | null => {
  const { last, unexpired, changedAt } = sweeps
  const isFar = (timeMs: number): boolean => Math.abs(wallMs - timeMs) >= sweepIntervalOf(forgetAfterMs)
  const expired = unexpired.findLast((sweep) => wallMs - sweep.wallMs >= forgetAfterMs)
  const needsDate = (changedAt !== null && isFar(changedAt)) || unexpired.some((sweep) => sweep.wallMs > wallMs)
  const isDue = isFar(last.wallMs) && (needsDate || expired !== undefined)
  return isDue ? { _tag: 'Sweep', wallMs, expiresBefore: expired?.index ?? 0 } : null
}

export const recordSweep = (sweeps: Sweeps, index: number, { wallMs, expiresBefore }: SweepEntry): Sweeps => {
  const last = { index, wallMs }
  const kept = sweeps.unexpired
    .filter((sweep) => sweep.index > expiresBefore)
    .map((sweep) => ({ ...sweep, wallMs: Math.min(sweep.wallMs, wallMs) }))
  return { last, unexpired: sweeps.changedAt === null ? kept : [...kept, last], changedAt: null }
}
