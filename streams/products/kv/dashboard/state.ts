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
    // A member without an alarm leaves this out.
    t.partial({ hashAlarms: t.readonlyArray(t.strict({ message: t.string })) }),
  ]),
)
export interface StatusMetrics extends t.TypeOf<typeof StatusMetrics> {}

/** The metrics that are kept for the members of every group. */
export type Vitals = Pick<StatusMetrics, 'role' | 'term' | 'leader' | 'commitIndex' | 'storageBytes' | 'keys' | 'alarms' | 'hashAlarms'>

export interface Member<Metrics = StatusMetrics> {
  readonly id: string
  /** Where it answers clients. In the last state before a server closes, it is null for a member that answers none. */
  readonly url: string | null
  /** False for learners, and for a server that is not in the cluster yet or no more. */
  readonly votes: boolean
  /** Null if it did not answer. */
  readonly figures: Metrics | null
}

/** A group of a sharded store. */
export interface Group {
  readonly group: number
  readonly members: ReadonlyArray<Member<Vitals>>
}

/** A machine of a sharded store. */
export interface MachineView {
  readonly id: string
  readonly url: string | null
  readonly answers: boolean
  /** It does not take the token or the certificate, so the state of some of its replicas is unknown. */
  readonly refuses: boolean
}

/** The contents of the dashboard, as one server sees the cluster. */
export interface Dashboard {
  /** The name of the cluster, if the server was given it. */
  readonly cluster: string | null
  /** The server that reports it. */
  readonly server: string
  /** When it last asked the members: milliseconds since the Unix epoch. */
  readonly at: number
  /** By name. In a sharded store they are those of the group in the path, or of group 0. */
  readonly members: ReadonlyArray<Member>
  /** The last events of this server, oldest first. */
  readonly notes: ReadonlyArray<Note>
  /** The map of a sharded store. Null without shards, and until it is known. */
  readonly shards: Shards | null
  /** All groups and machines of that map, as they answer now. */
  readonly groups: ReadonlyArray<Group>
  readonly machines: ReadonlyArray<MachineView>
}
