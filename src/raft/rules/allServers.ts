import type { Decisions } from '../decision.js'
import type { Apply, Restore } from '../effect.js'
import type { Entry } from '../state/entry.js'
import { after, type LogIndex, logIndex, messageSeq, minIndex, type NodeId, type Term } from '../ids.js'
import type { Message } from '../messages.js'
import type { Log } from '../state/log.js'
import type { ServerDraft } from '../state/server.js'
import { becomeFollower } from './followers.js'
import { mustBeKnown, versionsMustBeKnown } from './unknownEntries.js'

/** Rules for Servers, "All Servers": the term rule, and the rule that applies committed entries. */

/** "If RPC request or response contains term T > currentTerm: set currentTerm = T, convert to follower (§5.1)." */
export const observeTerm = (server: ServerDraft, T: Term): Decisions => {
  if (T <= server.currentTerm) return []
  enterTerm(server, T, null)
  return becomeFollower(server, null)
}

/**
 * True if a message names a term that its sender has not entered (thesis §9.6). The receiver does not enter it either.
 */
export const isOfNextTerm = (message: Message): boolean =>
  message._tag === 'PreVote' || (message._tag === 'PreVoteReply' && message.voteGranted)

/** The new term came from another server, or from this server's own election. */
export const enterTerm = (server: ServerDraft, term: Term, votedFor: NodeId | null): void => {
  server.currentTerm = term
  server.votedFor = votedFor
  if (server.counters.heard > 0) server.counters = server.counters.with({ heard: messageSeq(0) })
  // The snapshot in progress came from the leader of the old term. The next leader sends its own, if it must.
  if (server.snapshots.receiving !== null) server.snapshots = server.snapshots.with({ receiving: null })
}

/** The effects for the state machine. */
type Applies = ReadonlyArray<Apply | Restore>

/**
 * "If commitIndex > lastApplied: increment lastApplied, apply log[lastApplied] to state machine (§5.3)." It applies
 * only entries that are durable here, so a state machine never knows more than its server's disk. No-ops and
 * configurations are not for the state machine: they count as applied when their turn comes. If the log begins after
 * the applied entries, its snapshot comes first (§7).
 */
export const applyCommitted = (server: ServerDraft): Applies => {
  const restore = restoreSnapshot(server)
  return restore === null ? applyEntries(server) : [restore, ...applyEntries(server)]
}

/**
 * Figure 13, 8: "Reset state machine using snapshot contents". One at a time: its bytes are needed until the state
 * machine has answered.
 */
const restoreSnapshot = (server: ServerDraft): Restore | null => {
  const { snapshots, applyingIndex, writeProgress } = server
  const { base } = server.log
  if (applyingIndex >= base.index || writeProgress.index < base.index || snapshots.current === null) return null
  if (snapshots.restoring !== null) return null
  versionsMustBeKnown(base.index, base.configuration, server.settings)
  server.applyingIndex = base.index
  server.snapshots = snapshots.with({ restoring: { ref: snapshots.current.ref, base } })
  return { _tag: 'Restore', snapshot: snapshots.current, base }
}

const applyEntries = (server: ServerDraft): Applies => {
  const { commitIndex, applyingIndex, lastApplied, settings, writeProgress, log } = server
  const upTo = minIndex(minIndex(commitIndex, writeProgress.index), logIndex(lastApplied + settings.maxApplying))
  if (upTo <= applyingIndex || applyingIndex < log.base.index) return []
  const first = after(applyingIndex)
  const entries = log.from(first, { maxEntries: upTo - applyingIndex, maxBytes: Infinity })
  mustBeKnown(log, first, entries, settings)
  const applies = runsOfCommands(first, entries)
  server.applyingIndex = upTo
  passInternal(server, log, lastApplied, upTo)
  // Entries that need no state machine were passed. That frees capacity under `maxApplying`, and no later event would
  // use it.
  return server.lastApplied > lastApplied ? [...applies, ...applyEntries(server)] : applies
}

const runsOfCommands = (first: LogIndex, entries: ReadonlyArray<Entry>): Applies => {
  const applies: Apply[] = []
  for (let start = 0; start < entries.length;) {
    let end = start
    while (end < entries.length && entries[end]!.kind === 'command') end++
    const run = start === 0 && end === entries.length ? entries : entries.slice(start, end)
    if (end > start) applies.push({ _tag: 'Apply', firstIndex: after(first, start), entries: run })
    start = end
    while (start < entries.length && entries[start]!.kind !== 'command') start++
  }
  return applies
}

/** The state machine has answered up to `index`. */
export const applied = (server: ServerDraft, index: LogIndex): Applies => {
  const { lastApplied, applyingIndex, log, snapshots } = server
  if (index <= lastApplied || index > applyingIndex) return []
  server.lastApplied = index
  if (snapshots.restoring !== null && index >= snapshots.restoring.base.index) server.snapshots = snapshots.with({ restoring: null })
  passInternal(server, log, index, applyingIndex)
  return applyCommitted(server)
}

const passInternal = (server: ServerDraft, log: Log, lastApplied: LogIndex, applyingIndex: LogIndex): void => {
  let next = after(lastApplied)
  // A snapshot replaced commands. Only the state machine's answer to the snapshot counts for them.
  while (next <= applyingIndex && next > log.base.index && log.at(next)?.kind !== 'command') next = after(next)
  if (next > lastApplied + 1) server.lastApplied = logIndex(next - 1)
}
