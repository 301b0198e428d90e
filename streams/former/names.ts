/**
 * The names that the root entry had in the first release, for programs that import them there. Each stands in the entry
 * that its note names. New names never come here.
 */
export {
  /** @deprecated Import it from `rxraft/core`. */ AppendEntries,
  /** @deprecated Import it from `rxraft/core`. */ AppendEntriesReply,
  /** @deprecated Import it from `rxraft/core`. */ type Apply,
  /** @deprecated Import it from `rxraft/core`. */ Candidate,
  /** @deprecated Import it from `rxraft/core`. */ checkedStep,
  /** @deprecated Import it from `rxraft/core`. */ commandEntry,
  /** @deprecated Import it from `rxraft/core`. */ commonPrefix,
  /** @deprecated Import it from `rxraft/core`. */ configurationBytes,
  /** @deprecated Import it from `rxraft/core`. */ configurationEntry,
  /** @deprecated Import it from `rxraft/core`. */ configurationOf,
  /** @deprecated Import it from `rxraft/core`. */ Conflict,
  /** @deprecated Import it from `rxraft/core`. */ Counters,
  /** @deprecated Import it from `rxraft/core`. */ defaultSettings,
  /** @deprecated Import it from `rxraft/core`. */ type DiscardSnapshots,
  /** @deprecated Import it from `rxraft/core`. */ type Entry,
  /** @deprecated Import it from `rxraft/core`. */ type EntryKind,
  /** @deprecated Import it from `rxraft/core`. */ Follower,
  /** @deprecated Import it from `rxraft/core`. */ fresh,
  /** @deprecated Import it from `rxraft/core`. */ type HardState,
  /** @deprecated Import it from `rxraft/core`. */ type HeldSnapshot,
  /** @deprecated Import it from `rxraft/core`. */ type IncarnationBrand,
  /** @deprecated Import it from `rxraft/core`. */ type Inflight,
  /** @deprecated Import it from `rxraft/core`. */ InstallSnapshot,
  /** @deprecated Import it from `rxraft/core`. */ InstallSnapshotReply,
  /** @deprecated Import it from `rxraft/core`. */ type Invariant,
  /** @deprecated Import it from `rxraft/core`. */ invariants,
  /** @deprecated Import it from `rxraft/core`. */ isQuorum,
  /** @deprecated Import it from `rxraft/core`. */ isVoter,
  /** @deprecated Import it from `rxraft/core`. */ Joint,
  /** @deprecated Import it from `rxraft/core`. */ Leader,
  /** @deprecated Import it from `rxraft/core`. */ leaderOf,
  /** @deprecated Import it from `rxraft/core`. */ type LimitName,
  /** @deprecated Import it from `rxraft/core`. */ type Log,
  /** @deprecated Import it from `rxraft/core`. */ logAfter,
  /** @deprecated Import it from `rxraft/core`. */ type LogBase,
  /** @deprecated Import it from `rxraft/core`. */ logFrom,
  /** @deprecated Import it from `rxraft/core`. */ type LogIndexBrand,
  /** @deprecated Import it from `rxraft/core`. */ maxTerm,
  /** @deprecated Import it from `rxraft/core`. */ Member,
  /** @deprecated Import it from `rxraft/core`. */ members,
  /** @deprecated Import it from `rxraft/core`. */ MessageSeq,
  /** @deprecated Import it from `rxraft/core`. */ messageSeq,
  /** @deprecated Import it from `rxraft/core`. */ type MessageSeqBrand,
  /** @deprecated Import it from `rxraft/core`. */ nodeId,
  /** @deprecated Import it from `rxraft/core`. */ type NodeIdBrand,
  /** @deprecated Import it from `rxraft/core`. */ noopEntry,
  /** @deprecated Import it from `rxraft/core`. */ printEffect,
  /** @deprecated Import it from `rxraft/core`. */ printEvent,
  /** @deprecated Import it from `rxraft/core`. */ printMessage,
  /** @deprecated Import it from `rxraft/core`. */ printRole,
  /** @deprecated Import it from `rxraft/core`. */ printServer,
  /** @deprecated Import it from `rxraft/core`. */ printStep,
  /** @deprecated Import it from `rxraft/core`. */ printWrite,
  /** @deprecated Import it from `rxraft/core`. */ Progress,
  /** @deprecated Import it from `rxraft/core`. */ quorumValue,
  /** @deprecated Import it from `rxraft/core`. */ type ReadChunk,
  /** @deprecated Import it from `rxraft/core`. */ type ReadLimit,
  /** @deprecated Import it from `rxraft/core`. */ type Receiving,
  /** @deprecated Import it from `rxraft/core`. */ type RequestId,
  /** @deprecated Import it from `rxraft/core`. */ RequestVote,
  /** @deprecated Import it from `rxraft/core`. */ RequestVoteReply,
  /** @deprecated Import it from `rxraft/core`. */ restart,
  /** @deprecated Import it from `rxraft/core`. */ type Restore,
  /** @deprecated Import it from `rxraft/core`. */ type Role,
  /** @deprecated Import it from `rxraft/core`. */ type Send,
  /** @deprecated Import it from `rxraft/core`. */ Simple,
  /** @deprecated Import it from `rxraft/core`. */ type SnapshotPointer,
  /** @deprecated Import it from `rxraft/core`. */ SnapshotRef,
  /** @deprecated Import it from `rxraft/core`. */ snapshotRef,
  /** @deprecated Import it from `rxraft/core`. */ type SnapshotRefBrand,
  /** @deprecated Import it from `rxraft/core`. */ Snapshots,
  /** @deprecated Import it from `rxraft/core`. */ step,
  /** @deprecated Import it from `rxraft/core`. */ type Step,
  /** @deprecated Import it from `rxraft/core`. */ type StoredSnapshot,
  /** @deprecated Import it from `rxraft/core`. */ term,
  /** @deprecated Import it from `rxraft/core`. */ type TermBrand,
  /** @deprecated Import it from `rxraft/core`. */ voterSets,
  /** @deprecated Import it from `rxraft/core`. */ votersOnly,
  /** @deprecated Import it from `rxraft/core`. */ WriteSeq,
  /** @deprecated Import it from `rxraft/core`. */ writeSeq,
  /** @deprecated Import it from `rxraft/core`. */ type WriteSeqBrand,
} from '../core.js'
export type {
  /** @deprecated Import it from `rxraft/kv`. */ CallOptions,
  /** @deprecated Import it from `rxraft/kv`. */ Changes,
  /** @deprecated Import it from `rxraft/kv`. */ Client,
  /** @deprecated Import it from `rxraft/kv`. */ ClientFailure,
  /** @deprecated Import it from `rxraft/kv`. */ ClientOptions,
  /** @deprecated Import it from `rxraft/kv`. */ ClientTuning,
  /** @deprecated Import it from `rxraft/kv`. */ CompactionPolicy,
  /** @deprecated Import it from `rxraft/kv`. */ Delivery,
  /** @deprecated Import it from `rxraft/kv`. */ KvChanges,
  /** @deprecated Import it from `rxraft/kv`. */ KvEntry,
  /** @deprecated Import it from `rxraft/kv`. */ KvEvent,
  /** @deprecated Import it from `rxraft/kv`. */ KvFailure,
  /** @deprecated Import it from `rxraft/kv`. */ KvItem,
  /** @deprecated Import it from `rxraft/kv`. */ KvPage,
  /** @deprecated Import it from `rxraft/kv`. */ KvReply,
  /** @deprecated Import it from `rxraft/kv`. */ KvServer,
  /** @deprecated Import it from `rxraft/kv`. */ KvServerOptions,
  /** @deprecated Import it from `rxraft/kv`. */ KvStateMachine,
  /** @deprecated Import it from `rxraft/kv`. */ KvStateMachineOptions,
  /** @deprecated Import it from `rxraft/kv`. */ KvWritten,
  /** @deprecated Import it from `rxraft/kv`. */ LoadOptions,
  /** @deprecated Import it from `rxraft/kv`. */ LoadProgress,
  /** @deprecated Import it from `rxraft/kv`. */ MemoryTransportOptions,
  /** @deprecated Import it from `rxraft/kv`. */ Outcome,
  /** @deprecated Import it from `rxraft/kv`. */ Transport,
  /** @deprecated Import it from `rxraft/kv`. */ WatchEnd,
  /** @deprecated Import it from `rxraft/kv`. */ WatchEvent,
  /** @deprecated Import it from `rxraft/kv`. */ WatchMessage,
  /** @deprecated Import it from `rxraft/kv`. */ WatchOptions,
} from '../kv.js'
// These come from their own files, so that the root entry does not load all of `rxraft/kv`.
export {
  /** @deprecated Import it from `rxraft/kv`. */ ClientError,
} from '../kv/client/outcome.js'
export {
  /** @deprecated Import it from `rxraft/kv`. */ createClient,
} from '../kv/client/createClient.js'
export {
  /** @deprecated Import it from `rxraft/kv`. */ createKvServer,
} from '../kv/server/kvServer.js'
export {
  /** @deprecated Import it from `rxraft/kv`. */ isDone,
  /** @deprecated Import it from `rxraft/kv`. */ replyMessage,
} from '../kv/reply.js'
export {
  /** @deprecated Import it from `rxraft/kv`. */ kvStateMachine,
} from '../kv/server/stateMachine.js'
export {
  /** @deprecated Import it from `rxraft/kv`. */ memoryTransport,
} from '../kv/memoryTransport.js'
export {
  /** @deprecated Import it from `rxraft/kv`. */ WatchError,
} from '../kv/watchError.js'
export {
  /** @deprecated Import it from `rxraft/kv`. */ watchStore,
} from '../kv/server/watch.js'
/** @deprecated Import it from `rxraft/kv`. */
export * as kv from '../../src/kv/index.js'
export {
  /** @deprecated Import it from `rxraft/sinks`. */ electionTimer,
  /** @deprecated Import it from `rxraft/sinks`. */ type ElectionTimerOptions,
  /** @deprecated Import it from `rxraft/sinks`. */ heartbeat,
  /** @deprecated Import it from `rxraft/sinks`. */ ofTag,
  /** @deprecated Import it from `rxraft/sinks`. */ outbound,
  /** @deprecated Import it from `rxraft/sinks`. */ type Persisted,
  /** @deprecated Import it from `rxraft/sinks`. */ raft,
  /** @deprecated Import it from `rxraft/sinks`. */ type RaftSinks,
  /** @deprecated Import it from `rxraft/sinks`. */ run,
  /** @deprecated Import it from `rxraft/sinks`. */ type RunOptions,
  /** @deprecated Import it from `rxraft/sinks`. */ type Sink,
  /** @deprecated Import it from `rxraft/sinks`. */ type SnapshotEffect,
} from '../sinks.js'
export {
  applied,
  type AppliedOptions,
  compaction,
  type CompactionOptions,
  proposals,
  type ProposalsOptions,
  type RestoreOptions,
} from './sinks.js'
export {
  /** @deprecated `rxraft/core` has its type, `WriteProgress`. */ WriteProgress as Durable,
} from '../../src/raft/state/writeProgress.js'
export { /** @deprecated `rxraft/core` has it as `Sending`. */ Sending as Transfer } from '../core.js'
export {
  /** @deprecated `rxraft/sinks` has it as `groupCommit`. */ groupCommit as durably,
  /** @deprecated `rxraft/sinks` has it as `GroupCommitOptions`. */ type GroupCommitOptions as DurablyOptions,
  /** @deprecated `rxraft/sinks` has it as `snapshotStore`. */ snapshotStore as snapshots,
} from '../sinks.js'
