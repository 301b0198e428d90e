import { maxClockSkewMs } from '../lead/clockVerdict.js'
import { type ArchiveObject, type Base, isBase, isSegment, type ListedObject, parseName } from './names.js'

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

/**
 * The oldest base that must stay; undefined if no older one can go. `listed` is ordered by index. The search ends at
 * the first base within the window, so that a later one from a slow clock cannot expire it.
 */
export const findOldestKept = (listed: ReadonlyArray<Base>, { fromMs, toMs }: RetentionWindow): Base | undefined => {
  const bases = listed.filter(({ timeMs }) => timeMs <= toMs)
  const within = bases.findIndex(({ timeMs }) => timeMs >= fromMs)
  const kept = bases[(within < 0 ? bases.length : within) - 1]
  return kept?.index === listed[0]?.index ? undefined : kept
}

/**
 * The objects that only moments before `kept` need, including uploads that broke off. The newest comes first: then a
 * deletion that is interrupted leaves whole chains, and the oldest base makes the next run continue it. Nothing
 * expires while one of them has a change of the window, because then `kept` has its time from a slow clock.
 */
export const findExpired = (
  listing: ReadonlyArray<ListedObject>,
  kept: Base,
  { fromMs, toMs }: RetentionWindow,
): ReadonlyArray<ArchiveObject> => {
  const older = listing
    .flatMap(({ name }) => parseName(name) ?? [])
    .filter((object) => (isBase(object) ? object.index < kept.index : object.index <= kept.index))
  const hasRecentChange = older.filter(isSegment).some(({ commands, timeMs }) => commands > 0 && fromMs <= timeMs && timeMs <= toMs)
  return hasRecentChange ? [] : older.sort((a, b) => b.index - a.index)
}
