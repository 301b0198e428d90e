/**
 * rxraft/etcd: the key/value store for clients of etcd. It needs the package `@bufbuild/protobuf` beside this one.
 *
 * @module rxraft/etcd
 */
export { type EtcdListening, kvEtcd } from './products/kv/etcd/kvEtcd.js'
export { shardEtcd, type ShardEtcdOptions } from './products/kv/etcd/shardEtcd.js'
export type { KvEtcdOptions, KvEtcdTuning } from './products/kv/etcd/options.js'
