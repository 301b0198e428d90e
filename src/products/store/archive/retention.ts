import * as shape from '../format/shape.js'
import { maxClockSkewMs } from '../lead/clockVerdict.js'
import { type ArchiveObject, type Base, isBase, isSegment } from './names.js'

/* Retention keeps the newest base before the window, and all after it. So each moment of the window stays reachable. */

/** The times that must stay reachable. An object that is later than `toMs` has its time from a wrong clock. */
export interface RetentionWindow {
  readonly fromMs: number
  readonly toMs: number
}

/** A reading of the wall clock at the monotonic time `at`. It has not jumped for `steadyMs`. */
export interface ClockReading {
  readonly wallMs: number
  readonly at: number
  readonly steadyMs: number
}

export const trackClock = (before: ClockReading, wallMs: number, at: number): ClockReading => {
  const passedMs = at - before.at
  const hasJumped = Math.abs(wallMs - before.wallMs - passedMs) > maxClockSkewMs
  return { wallMs, at, steadyMs: hasJumped ? 0 : before.steadyMs + passedMs }
}

/**
 * A single voter cannot tell a jump of its clock from a pause between two bases. So its window is longer by the longest
 * pause, until its clock has been steady for a whole window.
 */
export const findWindow = (
  bases: ReadonlyArray<Base>,
  keepMs: number,
  { wallMs, steadyMs }: ClockReading,
  hasOneVoter: boolean,
): RetentionWindow => {
  const marginMs = hasOneVoter && steadyMs < keepMs ? findLongestPause(bases, keepMs, wallMs) : 0
  return { fromMs: wallMs - keepMs - marginMs, toMs: wallMs + maxClockSkewMs }
}

/** Goes back from the present, until the other pauses add up to `keepMs`. */
const findLongestPause = (bases: ReadonlyArray<Base>, keepMs: number, wallMs: number): number => {
  const ages = bases.map(({ timeMs }) => Math.max(0, wallMs - timeMs)).sort((a, b) => a - b)
  let longestMs = 0
  for (const [at, ageMs] of ages.entries()) {
    longestMs = Math.max(longestMs, ageMs - (ages[at - 1] ?? 0))
    if (ageMs - longestMs >= keepMs) break
  }
  return longestMs
}

/** The time for which a replica has run since it first listed each base. No wall clock can make that time too long. */
export const ProvenAges = shape.readonlyArray(shape.type({ name: shape.string, ageMs: shape.number }))
export type ProvenAges = shape.TypeOf<typeof ProvenAges>

/** The first base of a history replaces nothing, so it needs no age. Ages stop at `keepMs`, so an idle store rests. */
export const advanceAges = (ages: ProvenAges, bases: ReadonlyArray<Base>, ranMs: number, keepMs: number): ProvenAges => {
  const advanced = new Map(ages.map(({ name, ageMs }) => [name, Math.min(keepMs, Math.floor(ageMs + ranMs))]))
  const counted = bases.filter(({ name }, at) => at > 0 || advanced.has(name))
  return counted.map(({ name }) => ({ name, ageMs: advanced.get(name) ?? 0 }))
}

/** Shortens a single voter's window, so that it begins after the last base that is certainly older than `keepMs`. */
export const narrowWindow = (window: RetentionWindow, bases: ReadonlyArray<Base>, ages: ProvenAges, keepMs: number): RetentionWindow => {
  const proven = new Set(ages.filter(({ ageMs }) => ageMs >= keepMs).map(({ name }) => name))
  const at = bases.findLastIndex(({ name }) => proven.has(name))
  const last = bases[at]
  if (last === undefined) return window
  // A wrong clock may have dated either base, so the next base and the last `keepMs` stay within the window.
  const fromMs = Math.min(last.timeMs + 1, bases[at + 1]?.timeMs ?? Infinity, window.toMs - maxClockSkewMs - keepMs)
  return { ...window, fromMs: Math.max(window.fromMs, fromMs) }
}

/**
 * The newest base before the window, which replaces all older objects. `listed` is ordered by index. The search ends at
 * the first base within the window, so that a later one from a slow clock cannot expire it.
 */
export const findOldestKept = (listed: ReadonlyArray<Base>, { fromMs, toMs }: RetentionWindow): Base | undefined => {
  const bases = listed.filter(({ timeMs }) => timeMs <= toMs)
  const within = bases.findIndex(({ timeMs }) => timeMs >= fromMs)
  return bases[(within < 0 ? bases.length : within) - 1]
}

/** True if only moments before `kept` need the object, which may be an upload that broke off. */
export const isReplacedBy = (kept: Base, object: ArchiveObject): boolean =>
  object.history === kept.history && (isBase(object) ? object.index < kept.index : object.index <= kept.index)

/** Nothing expires while a replaced object has a change of the window, because then the base's clock was slow. */
export const hasRecentChange = (object: ArchiveObject, { fromMs, toMs }: RetentionWindow): boolean =>
  isSegment(object) && object.commands > 0 && fromMs <= object.timeMs && object.timeMs <= toMs
