import { maxClockTerm } from './ids.js'

/** 1 January 2026. */
const epochMs = 1_767_225_600_000

/** So the count rises faster than the term or the revision of any cluster. */
export const countsPerMs = 64

/**
 * The wall clock as a number with which a restored or recovered cluster goes on. The former cluster has not reached
 * that number, and neither has any other copy of it. It is 0 for a clock that is plainly wrong.
 */
export const clockCount = (wallMs: number): number => {
  const count = Math.floor(wallMs - epochMs) * countsPerMs
  return count > 0 && count < maxClockTerm ? count : 0
}
