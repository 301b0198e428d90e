/**
 * rxraft/lab: Raft as the MIT 6.5840 lab describes it, and the network that judges it. This entry runs in Node and in
 * browsers.
 *
 * @module rxraft/lab
 */
export type { ApplyMsg, CommandMsg, SnapshotMsg } from './products/lab/applyMsg.js'
export { type Clerk, makeClerk } from './products/lab/kv/clerk.js'
export { startKvServer } from './products/lab/kv/kvServer.js'
export { type LabOptions, make } from './products/lab/make.js'
export { type Handler, type LabFaults, type LabNetwork, labNetwork, type LabNetworkOptions } from './products/lab/network.js'
export { type MemoryPersister, memoryPersister, type Persister } from './products/lab/persister.js'
export { UnreadableRaftState } from './products/lab/raftState.js'
export type { PeerEnd } from './products/lab/requestResponse.js'
export type { LabRaft, MakeRaft, Rf } from './products/lab/rf.js'
export type { KvServerOptions, LabKvServer } from './products/lab/service/rsm.js'
export type { ClerkOptions } from './products/lab/service/session.js'
export type { ShardConfig } from './products/lab/shards/config.js'
export { startShardCtrler } from './products/lab/shards/ctrler.js'
export { makeShardCtrlerClerk, type ShardCtrlerClerk } from './products/lab/shards/ctrlerClerk.js'
export { type MakeEnd, startShardKv } from './products/lab/shards/shardKv.js'
export { makeShardKvClerk } from './products/lab/shards/shardKvClerk.js'
