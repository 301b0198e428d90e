import type { RaftEvent } from '../../../src/raft/event.js'

/*
 * The events of one server as bytes, small enough to keep all of them. An event is
 *
 *   tag u8 | milliseconds since the event before it | fields
 *
 * A number has seven bits in each byte, the lowest first; the eighth bit says that more follow. Messages have the
 * layout of the wire, but commands and pieces of snapshots are kept as their lengths. Names are written once, and then
 * stand for their position in that list.
 */

/** An event, and the time of the server's clock at which it was taken up. */
export interface TimedEvent {
  readonly at: number
  readonly event: RaftEvent
}

/** The first byte of each event. */
export const tags = {
  Other: 0,
  HeartbeatDue: 1,
  Flush: 2,
  Persisted: 3,
  Applied: 4,
  Proposed: 5,
  ReadRequested: 6,
  Received: 7,
  Resent: 8,
} as const

export const decodeAscii = (bytes: Uint8Array): string => Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
