/**
 * rxraft/sinks: the parts that `createRaft` composes, to compose a server of your own: the loop, and one operator for
 * each thing that a server does. This entry runs in Node and in browsers.
 *
 * @module rxraft/sinks
 */
export type { Aborted, Signal, WaitOptions } from './base/abort.js'
export type { Call } from './base/calls/awaitable.js'
export type { Close } from './base/calls/awaitableClose.js'
export type { Disposing } from './base/dispose.js'
export type { Change } from './raft/server/changes/changes.js'
export type { ChangesOptions } from './raft/server/changes/start.js'
export { ChangesError } from './raft/server/changes/changesError.js'
export type { NewLeader } from './raft/sinks/leadershipTransfer.js'
export type { IoTsCodec } from './raft/wire/checkedJson.js'

export { ofTag } from './raft/loop/ofTag.js'
export { raft, type RaftSinks } from './raft/loop/raft.js'
export { run, type RunOptions } from './raft/loop/run.js'
export { type Sink, sinkOf } from './raft/loop/sink.js'

export { messagePortNetwork } from './raft/network/port/messagePortNetwork.js'
export type { MessagePortLike, MessagePortNetworkOptions, Ports } from './raft/network/port/options.js'
export { broadcastNetwork, type BroadcastNetworkOptions } from './raft/network/tabs/broadcastNetwork.js'
export { freeName } from './raft/network/tabs/freeName.js'
export { indexedDbStorage } from './raft/storage/indexedDb/indexedDbStorage.js'
export { joinTabs, type TabOptions, type TabServer } from './raft/tabs/joinTabs.js'
export type { TabRaft } from './raft/tabs/leading.js'

export { applied, type AppliedOptions, type AppliedSink, type Result } from './raft/sinks/applied.js'
export { electionTimer, type ElectionTimerOptions } from './raft/sinks/electionTimer.js'
export { flush, type FlushOptions } from './raft/sinks/flush.js'
export { groupCommit, type GroupCommitOptions, type Persisted } from './raft/storage/groupCommit.js'
export { heartbeat, type HeartbeatOptions } from './raft/sinks/heartbeat.js'
export { membership, type MembershipOptions, type MembershipSink } from './raft/sinks/membership.js'
export { outbound } from './raft/network/outbound.js'
export { proposals, type ProposalsOptions, type ProposalsSink } from './raft/sinks/proposals.js'
export { reads, type ReadsOptions, type ReadsSink } from './raft/sinks/reads.js'
export { type SnapshotPolicy, snapshotPolicy, type SnapshotPolicyOptions } from './raft/sinks/snapshotPolicy.js'
export { type SnapshotEffect, snapshotStore } from './raft/storage/snapshotStore.js'
