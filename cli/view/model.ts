import type { Note } from '../../streams/products/kv/dashboard/event.js'

/* The contents of the live view, as a value. `reduce` makes the next view from an event, and `render` draws it. */

/** A server's last report. */
export interface Row {
  readonly server: string
  readonly role: Condition
  readonly term: number
  readonly leader: string | null
  readonly commitIndex: number
  readonly lastApplied: number
  /** The last index in the snapshot; 0 if there is none. */
  readonly snapshotIndex: number
  /** The size of the entries in memory, which follow the snapshot. */
  readonly logBytes: number
  readonly diskBytes: number
  /** The address at which it answers clients. */
  readonly endpoint: string
}

export type Condition = 'Starting' | 'Follower' | 'PreCandidate' | 'Candidate' | 'Leader' | 'Stopped'

/** The parts of the view that never change. */
interface Frame {
  readonly title: string
  /** A command to try in another terminal. */
  readonly hint: string
  /** The address of a dashboard, if there is one. */
  readonly dashboard?: string | undefined
  /** The number of servers that a digit key can stop and start. */
  readonly keys?: number
}

export interface View extends Frame {
  readonly startedAt: number
  readonly now: number
  readonly rows: ReadonlyArray<Row>
  /** Oldest first, at most `maxNotes`. */
  readonly notes: ReadonlyArray<Note>
  /** The highest commit index at the end of each second, oldest first, at most `maxSeconds`. */
  readonly commits: ReadonlyArray<number>
}

export const maxNotes = 200
export const maxSeconds = 61

export interface Beginning extends Frame {
  readonly at: number
  readonly servers: ReadonlyArray<Pick<Row, 'server' | 'endpoint'>>
}

export const initialView = ({ at, servers, ...frame }: Beginning): View => ({
  ...frame,
  startedAt: at,
  now: at,
  rows: servers.map((server) => ({
    ...server,
    role: 'Starting',
    term: 0,
    leader: null,
    commitIndex: 0,
    lastApplied: 0,
    snapshotIndex: 0,
    logBytes: 0,
    diskBytes: 0,
  })),
  notes: [],
  commits: [],
})
