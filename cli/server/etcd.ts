import { either } from 'fp-ts'
import { BehaviorSubject, defer, EMPTY, ignoreElements, merge, type Observable, of, retry, tap, timer } from 'rxjs'
import type { EtcdListening } from '../../streams/products/kv/etcd/kvEtcd.js'
import type * as etcdEntry from '../../streams/etcd.js'
import type { KvEtcdOptions } from '../../streams/products/kv/etcd/options.js'
import type { Settings } from '../config/settings.js'
import { type CliOutcome, refused } from '../outcome.js'
import type { KvService } from './service.js'

/** What needs a package that may not be installed. */
type Etcd = typeof etcdEntry

/** The ports for clients of etcd. */
export interface EtcdPorts extends Pick<Etcd, 'kvEtcd' | 'shardEtcd'> {
  readonly options: Pick<KvEtcdOptions, 'progressMs' | 'maxRequestBytes'>
  /** By the beginning of the keys of a shard. The empty one is that of a store without shards. */
  readonly ports: ReadonlyArray<EtcdPort>
}

/** A port for a shard. */
export interface EtcdPort {
  readonly prefix: string
  readonly port: number
}

export const howToInstall = 'npm install @bufbuild/protobuf'

/** The ports, with the options of `kvEtcd` from the settings. */
export const etcdPortsOf = (
  { kvEtcd, shardEtcd }: Etcd,
  ports: ReadonlyArray<EtcdPort>,
  { etcdProgressMs, etcdRequestBytes }: Settings,
): EtcdPorts => ({
  kvEtcd,
  shardEtcd,
  ports,
  options: {
    ...(etcdProgressMs !== undefined && { progressMs: etcdProgressMs }),
    ...(etcdRequestBytes !== undefined && { maxRequestBytes: etcdRequestBytes }),
  },
})

/** Null if the package that it needs is not installed. */
export const loadEtcd = async (): Promise<Etcd | null> => {
  try {
    return await import('../../streams/etcd.js')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_MODULE_NOT_FOUND') return null
    throw error
  }
}

/** The ports that `serve` is asked for, if any. Left: a sentence that says why there can be none. */
export const etcdPortsIn = async (settings: Settings): Promise<either.Either<CliOutcome, EtcdPorts | undefined>> => {
  const { etcdPort, etcdShards = [] } = settings
  const ports = [...(etcdPort === undefined ? [] : [{ prefix: '', port: etcdPort }]), ...etcdShards]
  if (ports.length === 0) return either.right(undefined)
  const loaded = await loadEtcd()
  return loaded === null
    ? either.left(refused('NotInstalled', `--etcd-port needs a package that is not installed here: ${howToInstall}`))
    : either.right(etcdPortsOf(loaded, ports, settings))
}

/** Between two tries to listen, where a shard comes and its port is taken. */
const retryMs = 5_000

/**
 * Answers clients of etcd. Emits once, when that has begun. A shard is served while this machine has a replica of it.
 */
export const servingEtcd = (
  { kvEtcd, shardEtcd, ports, options }: EtcdPorts,
  { server, groups }: Pick<KvService, 'server' | 'groups'>,
  forClients: Partial<KvEtcdOptions>,
  onTrouble: (warning: string) => void,
): Observable<{ readonly close: () => Observable<never> }> => {
  if (groups === null) return kvEtcd({ ...forClients, ...options, server, port: ports[0]!.port })
  const served = ports.map(({ prefix, port }) => {
    const listening$ = new BehaviorSubject<EtcdListening | null>(null)
    const serving$ = defer(() => shardEtcd({ ...forClients, ...options, groups, prefix, port })).pipe(
      tap((listening) => listening$.next(listening)),
      retry({
        delay: (error: Error) => {
          onTrouble(error.message)
          return timer(retryMs)
        },
      }),
      ignoreElements(),
    )
    return { listening$, serving$ }
  })
  const close = (): Observable<never> => merge(...served.map(({ listening$ }) => listening$.value?.close() ?? EMPTY))
  return merge(of({ close }), ...served.map(({ serving$ }) => serving$))
}
