/**
 * rxraft: the Raft consensus protocol as a reactive library. This entry has what an application needs: a server,
 * networks, disks, codecs, schedulers, and the types of the values in its streams. It runs in Node and in browsers.
 *
 * @module rxraft
 */
// A server.
export { createRaft, type Raft } from './server/createRaft.js'
export { LogCompacted } from './server/applyFrom.js'
export type { Answering } from './server/asks.js'
export { leaderAmong } from './server/leaderAmong.js'
export type { Durations } from './server/durations.js'
export type { Counts, FollowerMetrics, Metrics } from './server/metrics.js'
export type { Timings } from './server/timing.js'
export { InvalidOption } from './base/options/invalidOption.js'
export { defaultClock, defaultTuning, type RaftOptions, tuned, type Tuning } from './server/options.js'
export type { Membership, MovedServer, ServerToAdd } from './server/membershipRequest.js'
export type { StopReason } from './server/stopReason.js'

// Several groups on one machine.
export { createHost, type Group, type Host, type HostOptions } from './host/host.js'
export type { HostNetwork } from './network/hostNetwork.js'
export type { Founders, HostStorage } from './storage/hostStorage.js'

// The values in the streams of a server.
export type { Inspection } from './loop/run.js'
export type { MembershipRequest, NewServer } from './sinks/membershipPlan.js'
export { MembershipError, type MembershipFailure, type MembershipStage, MembershipStory } from './sinks/membershipStory.js'
export { LeadershipTransfer, TransferError, type TransferEvent, type TransferFailure } from './sinks/leadershipTransfer.js'
export { Proposal, ProposalError, type ProposalEvent, type ProposalFailure } from './sinks/proposal.js'
export type { Stopped } from './sinks/stopped.js'
export type { ProposalCounts } from './sinks/proposals.js'
export { ReadError, type ReadEvent, Reading } from './sinks/reading.js'
export type { ReadCounts, ReadOptions } from './sinks/reads.js'
export { defaultSnapshots, type SnapshotAnswer, type SnapshotOptions } from './sinks/snapshotPolicy.js'
export type { SnapshotCheck } from './storage/snapshotStore.js'
export type { AppliedCommand, DurableStateMachine, OpenStateMachine, Pieces } from './stateMachine/durableStateMachine.js'
export type { Applied, ApplyMsg, Snapshot, StateMachine, StateMachineError } from './stateMachine/stateMachine.js'

// Networks, disks and codecs.
export { type MemoryNetwork, memoryNetwork, type MemoryNetworkStats } from './network/memory/memoryNetwork.js'
export type { Faults } from './network/memory/faults.js'
export type { MemoryNetworkOptions } from './network/memory/options.js'
export type { Network, NetworkError, NetworkEvent, NetworkUser, Rejected } from './network/network.js'
export { type MemoryStorage, memoryStorage, type MemoryStorageOptions } from './storage/memory/memoryStorage.js'
export type { OpenStorage, SnapshotStorage, Storage, StorageError } from './storage/storage.js'
export { bytes, type Codec, json, utf8 } from './wire/codec.js'
export { decodeMessage, encodeMessage } from './wire/message.js'
export { inbound, type LinkEnds, type Received } from './network/inbound.js'

// Time and streams.
export { IterableObservable, iterate, IteratorOverrun } from './base/rx/iterable.js'
export { type ClockHost, createClock, realClock } from './base/time/clock.js'
export { HeapScheduler, VirtualScheduler } from './base/time/heapScheduler.js'

// The types of the values in the streams. `rxraft/core` has the rest of the protocol.
export type { Effect, EffectOf, Persist, StoreSnapshot, Write } from '../src/raft/effect.js'
export { InvariantViolation, type Refusal } from '../src/raft/error.js'
export type { MembershipRefusal } from '../src/raft/membershipRefusal.js'
export type { RaftEvent } from '../src/raft/event.js'
export { Incarnation, LogIndex, logIndex, NodeId, Term } from '../src/raft/ids.js'
export { Message } from '../src/raft/messages.js'
export type { Settings } from '../src/raft/settings.js'
export { Configuration } from '../src/raft/state/configuration.js'
export type { Recovered, Server } from '../src/raft/state/server.js'

// What programs of the first release import here.
export * from './former/names.js'
