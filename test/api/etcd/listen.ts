import type { Subscription } from 'rxjs'
import { type EtcdListening, kvEtcd } from '../../../streams/api/etcd/kvEtcd.js'
import type { KvEtcdOptions } from '../../../streams/api/etcd/options.js'

/** Serves etcd's API until `lifetime` is unsubscribed. */
export const listen = (options: KvEtcdOptions, lifetime: Subscription): Promise<EtcdListening> =>
  new Promise((resolve, reject) => {
    lifetime.add(kvEtcd(options).subscribe({ next: resolve, error: reject }))
  })
