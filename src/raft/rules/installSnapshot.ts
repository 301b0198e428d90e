import type { Decision, Decisions } from '../decision.js'
import { after, logIndex, maxIndex, type MessageSeq, type NodeId, type SnapshotRef } from '../ids.js'
import { logFrom } from '../state/chunkedLog.js'
import { contradictsBase } from '../state/contradiction.js'
import type { LogBase } from '../state/log.js'
import type { InstallSnapshot } from '../messages.js'
import { leads, type ServerDraft } from '../state/server.js'
import type { Receiving } from '../state/snapshots.js'
import { applyCommitted } from './allServers.js'
import { becomeFollower } from './followers.js'
import { refuseLeader } from './otherHistory.js'
import { hearLeader } from './shared.js'

/** InstallSnapshot RPC (Figure 13) — "invoked by leader to send chunks of a snapshot to a follower". */
export const receiveInstallSnapshot = (server: ServerDraft, rpc: InstallSnapshot, at: number): Decisions => {
  // 1. Reply immediately if term < currentTerm.
  if (rpc.term < server.currentTerm) return [askFor(server, rpc.from, rpc.seq, 0)]
  if (leads(server)) return [] // As with AppendEntries.
  becomeFollower(server, rpc.leaderId)
  const armed = hearLeader(server, rpc.seq, at)
  const base = baseOf(rpc)
  // As with AppendEntries: another history.
  if (contradictsBase(server, base)) return [armed, ...refuseLeader(server, rpc.leaderId)]
  return [armed, ...receiveChunk(server, rpc, base)]
}

const baseOf = ({ lastIncludedIndex: index, lastIncludedTerm: term, configuration, starts }: InstallSnapshot): LogBase => ({
  index,
  term,
  configuration,
  ...(starts && { starts }),
})

const receiveChunk = (server: ServerDraft, rpc: InstallSnapshot, base: LogBase): Decisions => {
  const { from, seq: re, offset, data, done: last } = rpc
  if (holds(server, base)) return alreadyHeld(server, { from, re, base })

  const { snapshots } = server
  const known = snapshots.receiving !== null && isOf(snapshots.receiving, rpc) ? snapshots.receiving : null
  // The chunk came again while its first copy is being stored. The answer will be for this copy.
  if (known?.storing === true) {
    if (known.re !== re) server.snapshots = snapshots.with({ receiving: { ...known, re } })
    return []
  }
  // 2. Create new snapshot file if first chunk (offset is 0).
  const receiving: Receiving = known ?? { ref: snapshots.nextRef, base, from, re, offset: 0, storing: false }
  // "Leaders always send chunks in order". If a chunk is out of order, an earlier chunk or its answer was lost.
  if (offset !== receiving.offset) return [askFor(server, from, re, receiving.offset)]
  // 3. Write data into snapshot file at given offset.
  server.snapshots = snapshots.with({
    receiving: { ...receiving, re, storing: true },
    lastRef: known === null ? receiving.ref : snapshots.lastRef,
  })
  return [{ _tag: 'StoreSnapshot', from, ref: receiving.ref, base, offset, data, last }]
}

/**
 * In one term, a leader has only one snapshot of an index. Another leader's snapshot has other bytes, so a new term
 * drops the chunks of the old one.
 */
const isOf = ({ base }: Receiving, rpc: InstallSnapshot): boolean => base.index === rpc.lastIncludedIndex

/** 4. Reply and wait for more data chunks if done is false. */
export const chunkStored = (server: ServerDraft, ref: SnapshotRef, offset: number): Decisions => {
  const { receiving } = server.snapshots
  if (receiving?.ref !== ref || !receiving.storing) return []
  server.snapshots = server.snapshots.with({ receiving: { ...receiving, offset, storing: false } })
  return [askFor(server, receiving.from, receiving.re, offset)]
}

/** 5. Save snapshot file, discard any existing or partial snapshot with a smaller index. */
export const snapshotInstalled = (server: ServerDraft, receiving: Receiving, size: number): Decisions => {
  const { ref, base, from, re } = receiving
  if (holds(server, base)) return alreadyHeld(server, receiving)
  const { snapshots, commitIndex, writeProgress, log } = server
  // The server's own snapshot in progress is older: it covers committed entries, and those end before this snapshot's
  // last.
  server.snapshots = snapshots.with({ current: { ref, size }, receiving: null, taking: null })
  // 7. Discard the entire log. A server in doubt gets here even if it has the last included entry. It keeps the later
  // entries (6), because they may have counted for a majority.
  server.log = logFrom(base, log.termAt(base.index) === base.term ? log.from(after(base.index)) : [])
  server.isInDoubt = undefined
  server.writeProgress = writeProgress.truncate(commitIndex)
  server.commitIndex = base.index
  // 8. Reset state machine using snapshot contents, once the write that points to the snapshot is on disk.
  return [installed(server, from, re, base), ...applyCommitted(server)]
}

/** The server drops the refused snapshot. The state machine goes on with its own state. */
export const snapshotRefused = (server: ServerDraft, ref: SnapshotRef): Decisions => {
  const { receiving } = server.snapshots
  if (receiving?.ref !== ref) return []
  server.snapshots = server.snapshots.with({ receiving: null })
  return [{ _tag: 'Ignored', from: receiving.from, why: 'UnreadableSnapshot' }]
}

/**
 * True if the log has the snapshot's last included entry, or if a snapshot has already replaced it. A server in doubt
 * cannot compare its entries with a snapshot, so it takes the leader's state (otherHistory.ts).
 */
const holds = ({ commitIndex, log, isInDoubt }: ServerDraft, { index, term }: LogBase): boolean =>
  index <= commitIndex || (log.termAt(index) === term && isInDoubt !== true)

/**
 * 6. "If existing log entry has same index and term as snapshot's last included entry, retain log entries following it
 *    and reply." The entries before it stay too: they are equal, and the state machine goes on with them. An own
 *    snapshot replaces them later.
 */
const alreadyHeld = (
  server: ServerDraft,
  { from, re, base }: { readonly from: NodeId; readonly re: MessageSeq; readonly base: LogBase },
): Decisions => {
  if (server.snapshots.receiving !== null) server.snapshots = server.snapshots.with({ receiving: null })
  server.commitIndex = maxIndex(server.commitIndex, base.index)
  server.isInDoubt = undefined
  return [installed(server, from, re, base), ...applyCommitted(server)]
}

/** Asks for the bytes from `offset` on. The answer promises nothing, so it does not wait for the disk. */
const askFor = ({ id: from, currentTerm: term }: ServerDraft, to: NodeId, re: MessageSeq, offset: number): Decision => ({
  _tag: 'Send',
  message: { _tag: 'InstallSnapshotReply', from, to, re, term, offset, matchIndex: logIndex(0) },
  after: null,
})

/** Confirms everything up to the last included index, once it is on the disk. */
const installed = ({ id: from, currentTerm: term }: ServerDraft, to: NodeId, re: MessageSeq, { index }: LogBase): Decision => ({
  _tag: 'Send',
  message: { _tag: 'InstallSnapshotReply', from, to, re, term, offset: 0, matchIndex: index },
  after: 'thisWrite',
})
