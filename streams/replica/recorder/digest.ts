import type { Server } from '../../../src/raft/state/server.js'

/**
 * A checksum of a server's state. Two states with the same terms, votes, roles and indexes have the same. A
 * recording keeps it now and then, so that a replay notices a build whose rules do something else.
 */
export const digestOf = ({
  currentTerm,
  votedFor,
  role,
  log,
  commitIndex,
  applyingIndex,
  lastApplied,
  writeProgress,
  counters,
}: Server): number => {
  const parts = [
    currentTerm,
    votedFor === null ? 0 : votedFor.length,
    role._tag.length,
    log.base.index,
    log.lastIndex,
    log.lastTerm,
    commitIndex,
    applyingIndex,
    lastApplied,
    writeProgress.index,
    writeProgress.written,
    counters.messages,
  ]
  return parts.reduce((hash, part) => Math.imul(hash ^ (part % 2 ** 32), 0x01000193) >>> 0, 0x811c9dc5)
}
