import type { Subscription } from 'rxjs'
import { type EtcdListening, kvEtcd } from '../../../../streams/products/kv/etcd/kvEtcd.js'
import type { KvEtcdOptions } from '../../../../streams/products/kv/etcd/options.js'

/** Serves etcd's API until `lifetime` is unsubscribed. */
export const listen = (options: KvEtcdOptions, lifetime: Subscription): Promise<EtcdListening> =>
  new Promise((resolve, reject) => {
    lifetime.add(kvEtcd(options).subscribe({ next: resolve, error: reject }))
  })
