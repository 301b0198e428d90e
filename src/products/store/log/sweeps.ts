import * as shape from '../format/shape.js'

/*
 * A deleted value has copies: in the log, in the last snapshot, and in the replies that are kept for retries. A sweep
 * is the entry that limits their age (docs/backups.md#erase-a-customer). It dates the changes since the previous sweep,
 * and expires the replies that an earlier sweep has dated. Three intervals later, each replica replaces its log up to
 * that sweep.
 *
 *   changes   -a-b---------------------------
 *   sweeps    -----1--------------------2----     1 dates a and b, and 2 expires their replies. Then the store rests.
 *                  └── forgetAfterMs ───┘
 *
 * The times are replicated, so neither a restart nor an election postpones a sweep.
 */

export const SweepEntry = shape.type({
  _tag: shape.literal('Sweep'),
  /** The leader's checked time. */
  wallMs: shape.number,
  /** The replies of all entries before this index expire. */
  expiresBefore: shape.number,
  /** Replicas spread their snapshots over this time. A replica of 0.6.0 keeps its log only for this time. */
  graceMs: shape.number,
})
export type SweepEntry = shape.TypeOf<typeof SweepEntry>

const Sweep = shape.type({ index: shape.number, wallMs: shape.number })
type Sweep = shape.TypeOf<typeof Sweep>

export const Sweeps = shape.type({
  last: shape.type({ ...Sweep.props, graceMs: shape.number }),
  /** The sweeps that have dated changes whose replies are still kept, the oldest first. */
  unexpired: shape.readonlyArray(Sweep),
  /** The time of the first change since the last sweep. Null if there was none. */
  changedAt: shape.nullable(shape.number),
  lastChangedAt: shape.number,
})
export type Sweeps = shape.TypeOf<typeof Sweeps>

export const noSweeps: Sweeps = {
  last: { index: 0, wallMs: 0, graceMs: 0 },
  unexpired: [],
  changedAt: null,
  lastChangedAt: 0,
}

/** Three weeks. */
export const defaultForgetAfterMs = 21 * 86_400_000

/** The shortest time between two sweeps, which is a day by default. So about 21 sweeps are unexpired at most. */
export const sweepIntervalOf = (forgetAfterMs: number): number => Math.ceil(forgetAfterMs / 21)

/** The log before a sweep stays for this many intervals, so a nightly reader of `changes()` may even miss a night. */
const keptIntervals = 3

/**
 * The time since the log before this sweep was due to go, which is negative until then. A sweep far in the future shows
 * a wrong clock, which must not postpone an erasure.
 */
const overdueMs = ({ wallMs }: Sweep, nowMs: number, forgetAfterMs: number): number => {
  const intervalMs = sweepIntervalOf(forgetAfterMs)
  return wallMs - nowMs > intervalMs / 2 ? wallMs - nowMs : nowMs - wallMs - keptIntervals * intervalMs
}

/**
 * The same for the last sweep. If the store then rests, the log has no command for a reader, and goes at once.
 * Otherwise a follower that returns meanwhile would append to its old log file, which no later sweep would remove.
 */
export const lastOverdueMs = ({ last, unexpired }: Sweeps, nowMs: number, forgetAfterMs: number): number =>
  unexpired.length === 0 ? Math.abs(nowMs - last.wallMs) : overdueMs(last, nowMs, forgetAfterMs)

/**
 * True if a snapshot is a whole interval late, as after an outage. The next sweep must then wait: a snapshot ends the
 * present log file, and only the snapshot of a later sweep removes that file.
 */
export const isCompactionLate = ({ unexpired, last }: Sweeps, baseIndex: number, nowMs: number, forgetAfterMs: number): boolean =>
  [...unexpired, last].some((sweep) => sweep.index > baseIndex && overdueMs(sweep, nowMs, forgetAfterMs) >= sweepIntervalOf(forgetAfterMs))

/** Notes an entry that may hold or delete a value. An entry without a time counts as old. */
export const noteChange = (sweeps: Sweeps, wallMs = 0): Sweeps => ({
  ...sweeps,
  changedAt: sweeps.changedAt ?? wallMs,
  lastChangedAt: wallMs,
})

/** The grace is three hours by default. A store that has been idle for that long needs none. */
const graceAt = ({ lastChangedAt }: Sweeps, wallMs: number, forgetAfterMs: number): number => {
  const graceMs = Math.ceil(sweepIntervalOf(forgetAfterMs) / 8)
  return wallMs - lastChangedAt < graceMs ? graceMs : 0
}

/** The sweep that is due at this time, or null. A time in the future came from a wrong clock, and is not awaited. */
export const nextSweep = (sweeps: Sweeps, wallMs: number, forgetAfterMs: number): SweepEntry | null => {
  const { last, unexpired, changedAt } = sweeps
  const isFar = (timeMs: number): boolean => Math.abs(wallMs - timeMs) >= sweepIntervalOf(forgetAfterMs)
  const expired = unexpired.findLast((sweep) => wallMs - sweep.wallMs >= forgetAfterMs)
  const needsDate = (changedAt !== null && isFar(changedAt)) || unexpired.some((sweep) => sweep.wallMs > wallMs)
  const isDue = isFar(last.wallMs) && (needsDate || expired !== undefined)
  if (!isDue) return null
  return { _tag: 'Sweep', wallMs, expiresBefore: expired?.index ?? 0, graceMs: graceAt(sweeps, wallMs, forgetAfterMs) }
}

export const recordSweep = (sweeps: Sweeps, index: number, { wallMs, expiresBefore, graceMs }: SweepEntry): Sweeps => {
  const kept = sweeps.unexpired
    .filter((sweep) => sweep.index > expiresBefore)
    .map((sweep) => ({ ...sweep, wallMs: Math.min(sweep.wallMs, wallMs) }))
  const unexpired = sweeps.changedAt === null ? kept : [...kept, { index, wallMs }]
  return { ...sweeps, last: { index, wallMs, graceMs }, unexpired, changedAt: null }
}
