import { BehaviorSubject, concat, defer, EMPTY, ignoreElements, mergeMap, type Observable, tap } from 'rxjs'
import { rootGroup } from '../../src/kv/part.js'
import type { Kept } from '../../src/shards/duties.js'
import { mapGroup } from '../../src/shards/map.js'
import type { Group, Host } from '../raft/host/host.js'
import type { Founders } from '../raft/storage/hostStorage.js'
import type { KvServer } from '../kv/server/kvServer.js'

export interface ReplicasOptions {
  readonly host: Host
  /** The configuration of a group that begins here. */
  readonly founding: () => Founders
  readonly serverOf: (group: number, parts: Group) => KvServer
  /** Called with each server before it starts. */
  readonly onServer: (group: number, server: KvServer) => void
}

/** The servers of the groups of which this machine keeps a replica. */
export class Replicas {
  readonly servers$ = new BehaviorSubject<ReadonlyMap<number, KvServer>>(new Map())

  /** Each machine has a storage for the root, so its server is there at once. */
  constructor(private readonly options: ReplicasOptions) {
    this.make(rootGroup)
  }

  /** Starts what is stored here. It needs no map, so all groups serve also while the map's group is away. */
  startStored(): Observable<never> {
    this.servers$.value.get(rootGroup)!.start()
    return this.options.host.groups().pipe(
      tap((groups) => {
        for (const group of groups) if (group !== mapGroup && group !== rootGroup) this.make(group).start()
      }),
      ignoreElements(),
    )
  }

  /** Starts and removes replicas, so that there are those in `kept`. Null if nothing has to be done. */
  settle(kept: ReadonlyArray<Kept>): Observable<never> | null {
    const { value: servers } = this.servers$
    const missing = kept.filter(({ group }) => !servers.has(group))
    const gone = [...servers.keys()].filter((group) => !kept.some((one) => one.group === group))
    if (missing.length + gone.length === 0) return null
    return defer(() => {
      for (const { group, isFounder } of missing) this.make(group, isFounder ? this.options.founding() : []).start()
      return concat(...gone.map((group) => this.remove(group)))
    })
  }

  stop(how: (server: KvServer) => Observable<unknown>): Observable<never> {
    return defer(() => [...this.servers$.value.values()]).pipe(mergeMap(how), ignoreElements())
  }

  private make(group: number, founders?: Founders): KvServer {
    const { host, serverOf, onServer } = this.options
    const server = serverOf(group, host.group(group, founders))
    this.servers$.next(new Map([...this.servers$.value, [group, server]]))
    onServer(group, server)
    return server
  }

  /** The root's storage is that of a server without groups, and stays. It does no harm without a server. */
  private remove(group: number): Observable<never> {
    const stopped$ = defer(() => this.servers$.value.get(group)!.close()).pipe(ignoreElements())
    const forgotten$ = defer(() => {
      this.servers$.next(new Map([...this.servers$.value].filter(([other]) => other !== group)))
      return EMPTY
    })
    return concat(stopped$, group === rootGroup ? EMPTY : this.options.host.remove(group), forgotten$)
  }
}
