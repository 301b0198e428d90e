import type { Entry } from '../../../src/raft/state/entry.js'
import type { RaftEvent } from '../../../src/raft/event.js'
import { type Incarnation, logIndex, nodeId, term } from '../../../src/raft/ids.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import type { LogBase } from '../../../src/raft/state/log.js'
import type { Message } from '../../../src/raft/messages.js'
import { type Recovered, restart, type Server } from '../../../src/raft/state/server.js'
import { defaultSettings } from '../../../src/raft/settings.js'
import { unknownBytes } from '../../replica/recorder/masked.js'
import type { TraceEntry, TraceEvent, TraceEventOf, TraceMessage } from './line.js'

/*
 * Turns a line of a trace back into an event of the core. `fromNdjson` checked the kinds of the numbers and names when
 * it read the line; here they only get the core's types back.
 */

const bytesOf = (bytes: string): Uint8Array =>
  bytes.endsWith(' bytes')
    ? unknownBytes(Number.parseInt(bytes, 10))
    : Uint8Array.from(bytes.match(/../g) ?? [], (digits) => Number.parseInt(digits, 16))

const entryOf = ({ term: T, kind, command }: TraceEntry): Entry => {
  const bytes = bytesOf(command)
  return { term: term(T), kind, size: bytes.length, command: bytes }
}

export const messageOf = (message: TraceMessage): Message => {
  switch (message._tag) {
    case 'AppendEntries':
      return { ...message, entries: message.entries.map(entryOf) } as unknown as Message
    case 'InstallSnapshot':
      return { ...message, data: bytesOf(message.data) } as unknown as Message
    case 'Propose':
      return { ...message, commands: message.commands.map(bytesOf) } as unknown as Message
    default:
      return message as Message
  }
}

export const eventOf = (event: Exclude<TraceEvent, { readonly _tag: 'Resumed' }>): RaftEvent => {
  switch (event._tag) {
    case 'Started':
      return { _tag: 'Started' }
    case 'Received':
      return {
        _tag: 'Received',
        message: messageOf(event.message),
        ...(event.incarnation !== undefined && { incarnation: event.incarnation as Incarnation }),
        ...(event.run !== undefined && { run: event.run }),
      }
    case 'Proposed':
      return { ...event, commands: event.commands.map(bytesOf) }
    case 'SnapshotTaken':
      return { _tag: 'SnapshotTaken', index: logIndex(event.index), data: bytesOf(event.data) }
    case 'ChunkRead':
      return { ...event, data: bytesOf(event.data) } as unknown as RaftEvent
    default:
      return event as RaftEvent
  }
}

/** The server as it was before `Started`. */
export const serverOf = (id: string, { recovered, firstMessage, settings }: TraceEventOf<'Started'>): Server => {
  const { incarnation = null, lastRuns = [], currentTerm, votedFor, commitIndex, base, entries, snapshot } = recovered
  return restart(
    nodeId(id),
    { ...defaultSettings, ...settings },
    {
      incarnation: incarnation as Incarnation | null,
      currentTerm: term(currentTerm),
      votedFor: votedFor === null ? null : nodeId(votedFor),
      commitIndex: logIndex(commitIndex),
      log: logFrom(base as LogBase, entries.map(entryOf)),
      snapshot: snapshot as Recovered['snapshot'],
      lastRuns: lastRuns as Required<Recovered>['lastRuns'],
    },
    { firstMessage },
  )
}
