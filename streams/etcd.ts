/**
 * rxraft/etcd: the key/value store for clients of etcd. It needs the package `@bufbuild/protobuf` beside this one.
 *
 * @module rxraft/etcd
 */
export { type EtcdListening, kvEtcd } from './api/etcd/kvEtcd.js'
export { shardEtcd, type ShardEtcdOptions } from './api/etcd/shardEtcd.js'
export type { KvEtcdOptions, KvEtcdTuning } from './api/etcd/options.js'
