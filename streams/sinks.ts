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
export type { Change } from './server/changes/changes.js'
export type { ChangesOptions } from './server/changes/start.js'
export { ChangesError } from './server/changes/changesError.js'
export type { NewLeader } from './sinks/leadershipTransfer.js'
export type { IoTsCodec } from './wire/checkedJson.js'

export { raft, type RaftSinks } from './loop/raft.js'
export { run, type RunOptions } from './loop/run.js'
export { type Sink, sinkOf } from './loop/sink.js'

export { messagePortNetwork } from './network/port/messagePortNetwork.js'
export type { MessagePortLike, MessagePortNetworkOptions, Ports } from './network/port/options.js'
export { broadcastNetwork, type BroadcastNetworkOptions } from './network/tabs/broadcastNetwork.js'
export { freeName } from './network/tabs/freeName.js'
export { indexedDbStorage } from './storage/indexedDb/indexedDbStorage.js'
export { joinTabs, type TabOptions, type TabServer } from './replica/tabs/joinTabs.js'
export type { TabRaft } from './replica/tabs/leading.js'

export { applied, type AppliedOptions, type AppliedSink, type Result } from './sinks/applied.js'
export { electionTimer, type ElectionTimerOptions } from './sinks/electionTimer.js'
export { flush, type FlushOptions } from './sinks/flush.js'
export { groupCommit, type GroupCommitOptions, type Persisted } from './storage/groupCommit.js'
export { heartbeat, type HeartbeatOptions } from './sinks/heartbeat.js'
export { membership, type MembershipOptions, type MembershipSink } from './sinks/membership.js'
export { outbound } from './network/outbound.js'
export { proposals, type ProposalsOptions, type ProposalsSink } from './sinks/proposals.js'
export { reads, type ReadsOptions, type ReadsSink } from './sinks/reads.js'
export { type SnapshotPolicy, snapshotPolicy, type SnapshotPolicyOptions } from './sinks/snapshotPolicy.js'
export { type SnapshotEffect, snapshotStore } from './storage/snapshotStore.js'
