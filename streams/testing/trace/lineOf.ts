import type { Send } from '../../../src/raft/effect.js'
import type { Entry } from '../../../src/raft/state/entry.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import { after } from '../../../src/raft/ids.js'
import type { Message } from '../../../src/raft/messages.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Inspection } from '../../loop/run.js'
import { checkpointOf } from '../../replica/recorder/checkpoint.js'
import { actionsOf } from './actions.js'
import type { TraceEntry, TraceEvent, TraceLine, TraceMessage, TraceRecovered, TraceState } from './line.js'

/**
 * A step as a line of a trace. Its cost grows with what the step did, not with the log; only `Started` holds the whole
 * log.
 */
export const lineOf = (inspection: Inspection): TraceLine => lineWith(hex, inspection)

/** The same without data of users: commands and pieces of snapshots are replaced by their length. */
export const lineWithLengths = (inspection: Inspection): TraceLine => lineWith(({ length }) => `${length} bytes`, inspection)

/** The line that begins a recording in the middle of a run, with the state before its first step. */
export const resumedLine = (
  server: Server,
  at: number,
  { build, wallMs }: { readonly build: string; readonly wallMs: number },
): TraceLine => ({
  id: server.id,
  at,
  event: { _tag: 'Resumed', checkpoint: checkpointOf(server), build, wallMs },
  actions: ['rxraft/Resumed'],
  write: null,
  send: [],
  store: [],
  restore: null,
  apply: [],
  confirm: [],
  after: stateLine(server),
})

/** Bytes as a text. */
type BytesLine = (bytes: Uint8Array) => string

const lineWith = (bytesLine: BytesLine, inspection: Inspection): TraceLine => {
  const { at, event, before, after, effects } = inspection
  const persist = effects.find((effect) => effect._tag === 'Persist')
  const restored = effects.find((effect) => effect._tag === 'Restore')
  return {
    id: after.id,
    at,
    event: eventLine(bytesLine, event, before),
    actions: actionsOf(inspection),
    write: persist === undefined ? null : persist.seq,
    send: effects
      .filter((effect): effect is Send => effect._tag === 'Send')
      .map((send) => ({ message: messageLine(bytesLine, send.message), after: send.after })),
    store: effects.flatMap((effect) =>
      effect._tag === 'StoreSnapshot'
        ? [
            {
              ref: effect.ref,
              index: effect.base.index,
              term: effect.base.term,
              offset: effect.offset,
              data: bytesLine(effect.data),
              last: effect.last,
            },
          ]
        : [],
    ),
    restore: restored === undefined ? null : { index: restored.base.index, term: restored.base.term },
    apply: effects.flatMap((effect) => (effect._tag === 'Apply' ? [{ firstIndex: effect.firstIndex, count: effect.entries.length }] : [])),
    confirm: effects.flatMap((effect) => (effect._tag === 'ReadConfirmed' ? [{ request: effect.request, index: effect.index }] : [])),
    after: stateLine(after),
  }
}

const hex = (bytes: Uint8Array): string => bytes.toHex()

/** The rules read configurations. */
const entryLine =
  (bytesLine: BytesLine) =>
  ({ term, kind, command }: Entry): TraceEntry => ({ term, kind, command: kind === 'configuration' ? hex(command) : bytesLine(command) })

const messageLine = (bytesLine: BytesLine, message: Message): TraceMessage => {
  switch (message._tag) {
    case 'AppendEntries':
      return { ...message, entries: message.entries.map(entryLine(bytesLine)) }
    case 'InstallSnapshot':
      return { ...message, data: bytesLine(message.data) }
    case 'Propose':
      return { ...message, commands: message.commands.map(bytesLine) }
    case 'Ask':
    case 'Answer':
      throw new Error('a trace has the messages of Raft alone')
    default:
      return message
  }
}

/** The event `Started` does not hold the disk's contents; the server before the step holds them. */
const eventLine = (bytesLine: BytesLine, event: RaftEvent, before: Server): TraceEvent => {
  switch (event._tag) {
    case 'Started':
      return {
        _tag: 'Started',
        recovered: recoveredLine(bytesLine, before),
        firstMessage: before.counters.messages,
        settings: { ...before.settings },
      }
    case 'Received':
      return {
        _tag: 'Received',
        message: messageLine(bytesLine, event.message),
        ...(event.incarnation && { incarnation: event.incarnation }),
        ...(event.run && { run: event.run }),
      }
    case 'Proposed':
      return { ...event, commands: event.commands.map(bytesLine) }
    case 'MembershipRequested':
      return { _tag: 'MembershipRequested', request: event.request, change: { ...event.change } }
    case 'SnapshotTaken':
      return { _tag: 'SnapshotTaken', index: event.index, data: bytesLine(event.data) }
    case 'ChunkRead':
      return { ...event, data: bytesLine(event.data) }
    default:
      return event
  }
}

const recoveredLine = (
  bytesLine: BytesLine,
  { incarnation, lastRuns, currentTerm, votedFor, commitIndex, log, snapshots }: Server,
): TraceRecovered => ({
  ...(incarnation !== null && { incarnation }),
  ...(lastRuns.length > 0 && { lastRuns }),
  currentTerm,
  votedFor,
  commitIndex,
  base: log.base,
  snapshot: snapshots.current === null ? null : { ref: snapshots.current.ref, size: snapshots.current.size },
  entries: log.from(after(log.base.index)).map(entryLine(bytesLine)),
})

const stateLine = ({ currentTerm, votedFor, role, commitIndex, applyingIndex, lastApplied, writeProgress, log }: Server): TraceState => ({
  currentTerm,
  votedFor,
  role: role._tag,
  commitIndex,
  applyingIndex,
  lastApplied,
  durable: writeProgress.index,
  base: { index: log.base.index, term: log.base.term },
  last: { index: log.lastIndex, term: log.lastTerm },
  followers:
    role._tag === 'Leader'
      ? Object.fromEntries(role.followers.map(({ id, nextIndex, matchIndex }) => [id, { nextIndex, matchIndex }]))
      : {},
})
