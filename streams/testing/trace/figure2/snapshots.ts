import type { TraceEventOf, TraceLine, TraceMessage, TraceMessageOf } from '../line.js'
import { type LogChange, configurationAt, lastIndex, termAt } from './log.js'
import { type Done, done, type ModelServer, type Storing } from './model.js'
import { must } from './must.js'
import { heard, hearLeader } from './rpcs.js'

/*
 * §7 and Figure 13. To this model, the contents of a snapshot are bytes. It checks that they are stored whole and in
 * order, and that a log forgets only committed entries, for a snapshot that is on the disk. A server is free to take a
 * snapshot or not, and to want a chunk or not.
 */

const storing = (server: ModelServer, ref: number, snapshot: Storing): void => {
  server.storing = new Map([...server.storing, [ref, snapshot]])
}

/** "Each server takes snapshots independently, covering just the committed entries in its log." */
export const snapshotTaken = (server: ModelServer, { store }: TraceLine, { index, data }: TraceEventOf<'SnapshotTaken'>): Done => {
  const { log, applyingIndex } = server
  for (const piece of store) {
    must(
      index <= applyingIndex && index > log.baseIndex,
      `it takes a snapshot of ${index}, which its state machine has not applied or its log does not hold`,
    )
    must(piece.index === index && piece.term === termAt(log, index), 'it stores a snapshot of something else')
    must(piece.offset === 0 && piece.last && piece.data === data, 'it does not store all of its snapshot')
    storing(server, piece.ref, { index, term: piece.term, configuration: configurationAt(log, index), from: null, bytes: data.length / 2 })
  }
  return done()
}

/** InstallSnapshot RPC, from the side of the receiver. */
export const installSnapshot = (server: ModelServer, rpc: TraceMessageOf<'InstallSnapshot'>, line: TraceLine): Done => {
  const { lastIncludedIndex: index, lastIncludedTerm: term, configuration, offset, data, from } = rpc
  // 1. "Reply immediately if term < currentTerm."
  if (rpc.term < server.currentTerm) return done([], null, askFor(server, from, rpc.seq, 0))
  must(server.role !== 'Leader', 'two lead in one term')
  server.role = 'Follower'
  hearLeader(server, rpc, line.at)
  if (isHeld(server, index, term, answer(line)?.matchIndex !== index))
    return installed(server, { index, term, configuration, from, bytes: 0 }, rpc.seq, false)

  // 2. "Create new snapshot file if first chunk." 3. "Write data into snapshot file at given offset."
  for (const piece of line.store) {
    const known = server.storing.get(piece.ref)
    must(known === undefined || (known.from === from && known.index === index), 'it puts chunks of two snapshots together')
    must(piece.offset === (known?.bytes ?? 0), `it stores byte ${piece.offset} where byte ${known?.bytes ?? 0} comes next`)
    must(
      piece.offset === offset && piece.data === data && piece.last === rpc.done && piece.index === index && piece.term === term,
      'it stores something else than what came',
    )
    storing(server, piece.ref, { index, term, configuration, from, bytes: offset + data.length / 2 })
  }
  const said = answer(line)
  return done([], null, said === null ? null : askFor(server, from, rpc.seq, said.offset))
}

/** 4. "Reply and wait for more data chunks if done is false." */
export const chunkStored = (server: ModelServer, line: TraceLine, { ref, offset }: TraceEventOf<'ChunkStored'>): Done => {
  const said = answer(line)
  const known = server.storing.get(ref)
  if (said === null) return done()
  must(typeof known?.from === 'string' && offset <= known.bytes, 'it answers for a chunk that no leader sent')
  return done([], null, askFor(server, known.from, said.re, offset))
}

/** A large state goes to the disk past the core, which has only a placeholder of this length. */
export const placeholderBytes = 71

/** All of a snapshot is on the disk. Only now may the log drop its entries. */
export const snapshotStored = (server: ModelServer, line: TraceLine, { ref, size }: TraceEventOf<'SnapshotStored'>): Done => {
  const stored = server.storing.get(ref)
  if (stored === undefined) return done()
  must(
    stored.bytes === size || (stored.from === null && stored.bytes === placeholderBytes),
    `the disk holds ${size} bytes of a snapshot of ${stored.bytes}`,
  )
  server.storing = new Map([...server.storing].filter(([other]) => other !== ref))
  const { index, from } = stored
  if (from !== null) {
    const said = answer(line)
    return said === null ? done() : installed(server, stored, said.re, line.after.base.index === index)
  }
  const forgets = line.after.base.index === index && index > server.log.baseIndex
  return forgets ? done([], { _tag: 'Snapshot', ...stored, keepsSuffix: true, kept: Number.POSITIVE_INFINITY }) : done()
}

/**
 * Not in the paper (docs/inside/divergences.md): the state machine refuses a leader's snapshot that it cannot begin
 * with.
 */
export const snapshotRefused = (server: ModelServer, { ref }: TraceEventOf<'SnapshotRefused'>): Done => {
  must(server.storing.get(ref)?.from !== null, 'it refuses a snapshot of its own')
  server.storing = new Map([...server.storing].filter(([other]) => other !== ref))
  return done()
}

/**
 * 6. "If existing log entry has same index and term as snapshot's last included entry": or if that entry is committed
 *    here. Not in the paper: a server that draws its terms may want the snapshot although the terms are the same.
 */
const isHeld = ({ log, commitIndex, settings }: ModelServer, index: number, term: number, isWanted: boolean): boolean =>
  index <= commitIndex || (termAt(log, index) === term && !(settings.drawsTerms && isWanted))

const installed = (server: ModelServer, { index, term, configuration, from }: Storing, re: number, isWanted: boolean): Done => {
  const { id, currentTerm, commitIndex } = server
  const reply: TraceMessage = { _tag: 'InstallSnapshotReply', from: id, to: from!, re, term: currentTerm, offset: 0, matchIndex: index }
  // 7. "Discard the entire log." The snapshot includes everything that is committed here.
  const discards: LogChange = {
    _tag: 'Snapshot',
    index,
    term,
    configuration,
    keepsSuffix: termAt(server.log, index) === term,
    kept: commitIndex,
  }
  const held = isHeld(server, index, term, isWanted)
  server.commitIndex = Math.max(commitIndex, index)
  return done([], held ? null : discards, reply)
}

/** Only a leader sends a chunk (sends.ts). */
export const chunkRead = ({ role }: ModelServer, { send }: TraceLine): Done => {
  must(send.length === 0 || role === 'Leader', 'it sends a snapshot and does not lead')
  return done()
}

/**
 * A server that has installed a snapshot has all its entries. The leader believes it if that is the snapshot that it
 * sent.
 */
export const installSnapshotReply = (
  server: ModelServer,
  reply: TraceMessageOf<'InstallSnapshotReply'>,
  { after, at }: TraceLine,
): Done => {
  const { role, currentTerm, log, matchIndex } = server
  if (reply.term < currentTerm) return done(['DropStaleResponse'])
  heard(server, reply, at)
  const known = matchIndex.get(reply.from) ?? 0
  const said = after.followers[reply.from]?.matchIndex
  if (role === 'Leader' && said === reply.matchIndex && said > known && said <= lastIndex(log))
    server.matchIndex = new Map([...matchIndex, [reply.from, said]])
  return done()
}

const answer = ({ send }: TraceLine): TraceMessageOf<'InstallSnapshotReply'> | null =>
  send.flatMap(({ message }) => (message._tag === 'InstallSnapshotReply' ? [message] : []))[0] ?? null

const askFor = ({ id, currentTerm }: ModelServer, to: string, re: number, offset: number): TraceMessage => ({
  _tag: 'InstallSnapshotReply',
  from: id,
  to,
  re,
  term: currentTerm,
  offset,
  matchIndex: 0,
})
