import { annotate, noBytes } from '../raft/annotated.js'
import * as Kind from '../raft/annotatedKinds.js'
import { after, maxIndex } from '../raft/ids.js'
import { admissible } from '../raft/rules/leaders.js'
import type { LeaderDraft } from '../raft/state/server.js'

/*
 * A short command may change much of the state, which its proposer cannot know. So the leader waits for commits and
 * snapshots where Raft's limits on bytes would make the command `Overloaded`.
 */

const maxWindowBytes = 16 << 20

/** Entries of older terms are not counted: without `leaderNoop`, only a further entry commits them. */
const bytesInFlight = ({ log, commitIndex, currentTerm }: LeaderDraft): number =>
  log.bytesFrom(maxIndex(after(commitIndex), log.firstIndexOf(currentTerm)))

/** The bytes that the leader may append now. Half of `maxUncommittedBytes` stays free for the next leader. */
export const roomOf = (leader: LeaderDraft): number => {
  const { log, commitIndex, settings } = leader
  const uncommitted = log.bytesFrom(after(commitIndex))
  return Math.min(Math.min(maxWindowBytes, settings.maxUncommittedBytes / 2) - uncommitted, settings.maxLogBytes - log.bytes)
}

/** An entry that changes nothing. */
export const emptyPiece = annotate(Kind.FirstPiece, noBytes)

/**
 * When an entry can be appended. `Later` is after a commit or a snapshot. `AfterNoop` is after an `emptyPiece`, which
 * commits the entries of older terms that are in its way.
 */
export const whenFits = (
  leader: LeaderDraft,
  entry: Uint8Array,
  isPiece: boolean,
  maxEntryBytes: number,
): 'Now' | 'Later' | 'AfterNoop' | 'Never' => {
  const { log, commitIndex, currentTerm } = leader
  if (entry.length > roomOf(leader) && bytesInFlight(leader) > 0) return 'Later'
  const { limit } = admissible(leader, [entry])
  if (limit === null) return 'Now'
  const willCommit = commitIndex === log.lastIndex || log.lastTerm === currentTerm
  const isOurs = isPiece || limit === 'maxUncommittedBytes' || limit === 'maxLogBytes'
  if (!isOurs || entry.length > maxEntryBytes) return 'Never'
  if (willCommit) return 'Later'
  return admissible(leader, [emptyPiece]).count === 1 ? 'AfterNoop' : 'Never'
}
