import { maxTermStep } from '../src/raft/ids.js'

/** The least number of elections between two terms. Each one adds a random step, so only 0 is exact. */
export const electionsBetween = (before: number, after: number): number => Math.ceil((after - before) / maxTermStep)
