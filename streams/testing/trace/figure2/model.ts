import type { TraceConfiguration, TraceEntry, TraceMessage, TraceRun } from '../line.js'
import type { Disk } from './disk.js'
import type { LogChange, ModelLog } from './log.js'

/* Figure 2, "State", of all servers, and the facts that only a reader of the whole trace knows. */

export interface ModelServer {
  readonly id: string
  /** The name of its disk; null if disks have no names. */
  readonly incarnation: string | null
  // "Persistent state on all servers", as it is in memory; `disk` has the state on stable storage.
  currentTerm: number
  votedFor: string | null
  log: ModelLog
  // "Volatile state on all servers"
  commitIndex: number
  applyingIndex: number
  lastApplied: number
  role: 'Follower' | 'PreCandidate' | 'Candidate' | 'Leader'
  /** For a candidate: true if its leader has asked it to stand (thesis §3.10). */
  isAskedToStand: boolean
  /** For a candidate: the servers that granted it their vote, each with the name of its disk. */
  votes: ReadonlyMap<string, string | null>
  /** "Volatile state on leaders": "index of highest log entry known to be replicated on server". */
  matchIndex: ReadonlyMap<string, number>
  /** The disks that answered, for followers that the configuration knows only by their names. */
  disks: ReadonlyMap<string, string>
  /** The last known run of each other server, with the name of its disk. */
  lastRuns: ReadonlyMap<string, { readonly disk: string; readonly run: TraceRun }>
  /** The answers to the question before an election (thesis §9.6), each with its disk; null while it asks nothing. */
  preVotes: ReadonlyMap<string, string | null> | null
  /** When it last heard a leader, and as a leader each follower; at its election: all of them. */
  heardLeaderAt: number | null
  /** The leader that it heard in this term; then the time at which the process ended for which it waited. */
  heardLeader: string | null
  leaderEndedAt: number | null
  heardAt: ReadonlyMap<string, number>
  readonly settings: ThesisSettings
  /** Busy event loops lengthen the shortest timeout by three times this, and the longest by six times. */
  lagMs?: number
  /** True while it must not stand. */
  isHeld?: boolean
  /** For a candidate: the lowest cluster version that one of its voters knows. */
  votersVersion?: number
  disk: Disk
  /** Snapshots on their way to the disk, by their number there. */
  storing: ReadonlyMap<number, Storing>
  /** Messages that wait for a write. */
  waiting: ReadonlyArray<{ readonly message: TraceMessage; readonly after: number }>
  /** Reads without an answer, by their numbers, each with the highest committed index when it came. */
  reads: ReadonlyMap<number, number>
}

/** The features beyond Figure 2 that it has, and the election timeouts, in milliseconds. */
export interface ThesisSettings {
  readonly preVote: boolean
  readonly checkQuorum: boolean
  readonly leases: boolean
  readonly min: number
  readonly max: number
  readonly diskStallMs: number
  /** The version of commands that its state machine knows. */
  readonly stateMachineVersion: number
  readonly holdsVersion: boolean
  readonly oneWayCommits: boolean
  readonly tolerateSlowness: boolean
  /** True if it expects copies of disks and of machines. */
  readonly drawsTerms: boolean
}

/**
 * A snapshot of which `bytes` bytes were given to the disk. `from` is the leader that sent it; the server's own has
 * none.
 */
export interface Storing {
  readonly index: number
  readonly term: number
  readonly configuration: TraceConfiguration
  readonly from: string | null
  readonly bytes: number
}

export interface Model {
  readonly servers: Map<string, ModelServer>
  /** All messages that were ever sent. They may arrive in any order, again and again, or never. */
  readonly sent: Set<string>
  /** The forwarded proposals that a leader has answered. */
  readonly proposed: Set<string>
  /** The leader that was elected in each term. */
  readonly elected: Map<number, string>
  /** Every entry that any log ever held, by index and term, with the term of the one before it (Log Matching). */
  readonly entries: Map<string, { readonly entry: TraceEntry; readonly prevTerm: number | null }>
  /** The entries that any server ever knew to be committed, by index. */
  readonly committed: Map<number, TraceEntry>
  /** The greatest commitIndex that any server ever had. */
  committedUpTo: number
}

export const newModel = (): Model => ({
  servers: new Map(),
  sent: new Set(),
  proposed: new Set(),
  elected: new Map(),
  entries: new Map(),
  committed: new Map(),
  committedUpTo: 0,
})

/** The result of a rule. */
export interface Done {
  /** The actions in the words of raft.tla, as far as the rule itself goes. */
  readonly actions: ReadonlyArray<string>
  readonly change: LogChange | null
  /** The answer that Figure 2 demands. */
  readonly reply: TraceMessage | null
}

export const done = (actions: ReadonlyArray<string> = [], change: LogChange | null = null, reply: TraceMessage | null = null): Done => ({
  actions,
  change,
  reply,
})

/** A text for a message. The order of its fields does not matter. */
export const keyOf = (message: TraceMessage): string => JSON.stringify(Object.entries(message).sort(([a], [b]) => (a < b ? -1 : 1)))
