import { BehaviorSubject, catchError, concat, defer, EMPTY, ignoreElements, mergeMap, type Observable, type SchedulerLike } from 'rxjs'
import { merge, ReplaySubject, take, tap, timer } from 'rxjs'
import { rootGroup } from '../../../../src/products/kv/part.js'
import { members } from '../../../../src/raft/state/configuration.js'
import type { Kept } from '../../../../src/products/kv/shards/duties.js'
import { mapGroup } from '../../../../src/products/kv/shards/map.js'
import { present } from '../../../base/rx/present.js'
import type { Group, Host } from '../../../server/host.js'
import type { Founders } from '../../../storage/hostStorage.js'
import type { StorageError } from '../../../storage/storage.js'
import type { KvServer } from '../server/kvServer.js'
import type { Rebootstrap } from './rebootstrap.js'

export interface ReplicasOptions {
  readonly host: Host
  /** The configuration of a group that begins here. */
  readonly founders: () => Founders
  readonly rebootstrap: (group: number) => Rebootstrap
  readonly serverOf: (group: number, parts: Group) => KvServer
  /** Called with each server before it starts. */
  readonly onServer: (group: number, server: KvServer) => void
  /** False while a machine may go back to a release that needs the first replica of group 0. */
  readonly mayDeleteRoot: () => boolean
  readonly scheduler: SchedulerLike
}

/** After the storage has failed. */
const retryMs = 5_000

/** The servers of the groups of which this machine keeps a replica. */
export class Replicas {
  readonly servers$ = new BehaviorSubject<ReadonlyMap<number, KvServer>>(new Map())
  /** Why a replica could not be deleted or replaced. Replays the last. */
  readonly trouble$ = new ReplaySubject<string>(1)
  /** The groups that have no server here any more, and still have data. */
  private readonly undeleted = new Set<number>()
  /** The term in which each group was last bootstrapped again here. */
  private readonly bootstrapped = new Map<number, number>()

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

  /** Starts, replaces and removes replicas, so that there are those in `kept`. Null if nothing has to be done. */
  reconcile(kept: ReadonlyArray<Kept>): Observable<never> | null {
    const { value: servers } = this.servers$
    const isGone = (group: number): boolean => !kept.some((one) => one.group === group)
    const missing = kept.filter(({ group }) => !servers.has(group))
    const steps = [
      ...[...servers.keys()].filter(isGone).map((group) => this.close(group)),
      ...[...this.undeleted].filter((group) => this.isDeletable(group)).map((group) => this.delete(group)),
      ...kept.flatMap(({ group, rebootstrapTerm: term }) =>
        term !== undefined && this.isBefore(group, term) ? [this.bootstrapAgain(group, term)] : [],
      ),
    ]
    const startable = missing.filter(({ group }) => !this.isDeletable(group))
    if (startable.length + steps.length === 0) return null
    return defer(() => {
      for (const { group, isFounder } of startable) this.make(group, isFounder ? this.options.founders() : []).start()
      return concat(...steps)
    })
  }

  stop(how: (server: KvServer) => Observable<unknown>): Observable<never> {
    return defer(() => [...this.servers$.value.values()]).pipe(mergeMap(how), ignoreElements())
  }

  private make(group: number, founders?: Founders): KvServer {
    const { host, serverOf, onServer } = this.options
    const server = serverOf(group, host.group(group, founders))
    this.undeleted.delete(group)
    this.servers$.next(new Map([...this.servers$.value, [group, server]]))
    onServer(group, server)
    return server
  }

  /** A root that has never been a member has nothing to delete. */
  private close(group: number): Observable<never> {
    const server = this.servers$.value.get(group)!
    return concat(
      opened(server),
      defer(() => {
        const log = present(server.raft.state$)?.log
        if (group !== rootGroup || log?.lastIndex !== 0 || members(log.configuration).length > 0) this.undeleted.add(group)
        return server.close().pipe(ignoreElements())
      }),
      defer(() => (this.isDeletable(group) ? this.delete(group) : EMPTY)),
      done(() => this.servers$.next(new Map([...this.servers$.value].filter(([other]) => other !== group)))),
    )
  }

  private isDeletable(group: number): boolean {
    return this.undeleted.has(group) && (group !== rootGroup || this.options.mayDeleteRoot())
  }

  private delete(group: number): Observable<never> {
    const deleted$ = concat(
      this.options.host.remove(group),
      done(() => this.undeleted.delete(group)),
    )
    return this.orLater(deleted$, `The replica of group ${group} cannot be deleted.`)
  }

  /** True for a replica that was not bootstrapped again in `term` yet. */
  private isBefore(group: number, term: number): boolean {
    return this.servers$.value.has(group) && this.bootstrapped.get(group) !== term
  }

  private bootstrapAgain(group: number, term: number): Observable<never> {
    const { host, rebootstrap } = this.options
    const server = this.servers$.value.get(group)!
    const replaced$ = defer(() => {
      // It was replaced before a restart.
      if ((present(server.raft.state$)?.currentTerm ?? 0) >= term) return EMPTY
      const { configuration, fill } = rebootstrap(group)
      const started$ = done(() => this.make(group).start())
      return concat(server.close().pipe(ignoreElements()), host.replace(group, configuration, fill), started$)
    })
    const bootstrapped$ = concat(
      opened(server),
      replaced$,
      done(() => this.bootstrapped.set(group, term)),
    )
    return this.orLater(bootstrapped$, `Group ${group} cannot be founded again here.`)
  }

  private orLater(step$: Observable<never>, what: string): Observable<never> {
    return step$.pipe(
      catchError((error: unknown) => {
        this.trouble$.next(`${what} ${(error as StorageError).message}`)
        return timer(retryMs, this.options.scheduler).pipe(ignoreElements())
      }),
    )
  }
}

/** Completes when a server has read its storage, or has stopped. */
const opened = ({ raft }: KvServer): Observable<never> =>
  merge(raft.state$.pipe(catchError(() => EMPTY)), raft.stopped$).pipe(take(1), ignoreElements())

const done = (work: () => unknown): Observable<never> =>
  defer(() => {
    work()
    return EMPTY
  })
