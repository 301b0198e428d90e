import * as t from 'io-ts'
import type { Shards } from '../json/shards.js'
import type { Note } from './event.js'

const Durations = t.strict({
  count: t.number,
  sumMs: t.number,
  atMost: t.readonlyArray(t.strict({ ms: t.number, count: t.number })),
})

/** The metrics of a server that the dashboard shows: a part of its `/v1/status`. */
export const StatusMetrics = t.exact(
  t.intersection([
    t.type({
      role: t.keyof({ Follower: null, PreCandidate: null, Candidate: null, Leader: null }),
      term: t.number,
      leader: t.union([t.string, t.null]),
      commitIndex: t.number,
      lastApplied: t.number,
      snapshotIndex: t.number,
      snapshotsTaken: t.number,
      snapshotsInstalled: t.number,
      storageBytes: t.number,
      revision: t.number,
      keys: t.number,
      sessions: t.number,
      watches: t.number,
      alarms: t.readonlyArray(t.string),
      commit: Durations,
      write: Durations,
      followers: t.readonlyArray(t.strict({ id: t.string, behind: t.number })),
    }),
    // Older releases have none.
    t.partial({ hashAlarms: t.readonlyArray(t.strict({ message: t.string })) }),
  ]),
)
export interface StatusMetrics extends t.TypeOf<typeof StatusMetrics> {}

export interface Member {
  readonly id: string
  /** Where it answers clients. */
  readonly url: string | null
  /** False for learners, and for a server that is not in the cluster yet or no more. */
  readonly votes: boolean
  /** Null if it did not answer. */
  readonly figures: StatusMetrics | null
}

/** The contents of the dashboard, as one server sees the cluster. */
export interface Dashboard {
  /** The server that reports it. */
  readonly server: string
  /** When it last asked the members: milliseconds since the Unix epoch. */
  readonly at: number
  /** By name. */
  readonly members: ReadonlyArray<Member>
  /** The last events of this server, oldest first. */
  readonly notes: ReadonlyArray<Note>
  /** The map of a sharded store. Null without shards, and until it is known. */
  readonly shards: Shards | null
}
