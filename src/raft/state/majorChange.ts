import { leaderOf, type Server } from './server.js'

/**
 * True for a step that concerns background work. Most steps only append, commit or apply commands, and are not
 * major changes. A new snapshot is one, so a subscriber that keeps the last state keeps no dropped log in memory.
 */
export const isMajorChange = (before: Server, after: Server): boolean =>
  before.currentTerm !== after.currentTerm ||
  before.lastRuns !== after.lastRuns ||
  (before.role !== after.role && changesLeader(before, after)) ||
  (before.log !== after.log && (before.log.base !== after.log.base || before.log.configuration !== after.log.configuration)) ||
  (before.commitIndex !== after.commitIndex && mayCommitConfiguration(before, after)) ||
  (before.lastApplied !== after.lastApplied && before.log.termAt(before.lastApplied) !== after.log.termAt(after.lastApplied))

const changesLeader = (before: Server, after: Server): boolean =>
  before.role._tag === 'Leader' && after.role._tag === 'Leader'
    ? before.role.transfer !== after.role.transfer
    : before.role._tag !== after.role._tag || leaderOf(before) !== leaderOf(after)

/** The first commit confirms the first configuration, which has no entry. */
const mayCommitConfiguration = ({ commitIndex }: Server, { log }: Server): boolean =>
  commitIndex === 0 || commitIndex < log.configurationIndex
