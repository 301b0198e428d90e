import { concat, defer, ignoreElements, merge, type Observable, Subscription, takeUntil } from 'rxjs'
import { rootGroup } from '../../src/kv/part.js'
import type { NodeId } from '../../src/raft/ids.js'
import { memberOf as memberIn, type NewVoter, type Simple, votersOnly } from '../../src/raft/state/configuration.js'
import { keptBy } from '../../src/shards/duties.js'
import { mapGroup, type NewMachine, type ShardMap } from '../../src/shards/map.js'
import { type Report, reported } from '../../src/shards/reports.js'
import type { ShardStep } from '../../src/shards/steps.js'
import type { Group } from '../raft/host/host.js'
import type { KvServer } from '../kv/server/kvServer.js'
import type { WaitOptions } from '../base/abort.js'
import { disposing, type Disposing } from '../base/dispose.js'
import { IterableObservable } from '../base/rx/iterable.js'
import { present } from '../base/rx/present.js'
import type { Founders } from '../raft/storage/hostStorage.js'
import { createStore, type Store } from '../store/createStore.js'
import { takingCopies } from './copyRequests.js'
import { dividing as givingKeys } from './dividing.js'
import { rootServer, shardServer } from './groupServers.js'
import { later, leading } from './leading.js'
import { dividing, draining, joining, leaving, movingReplica } from './mapActions.js'
import { mapLeading } from './mapLeading.js'
import { mapSlice, mapStore } from './mapSlice.js'
import { type ShardedServerOptions, tunedShardedServer } from './options.js'
import { aboutLeases, answerAboutLeases, otherGroups } from './otherGroups.js'
import { rearranging, stepsOf } from './rearranging.js'
import { Replicas } from './replicas.js'
import { SharedQuota } from './sharedQuota.js'
import { stepwise } from './stepwise.js'

/**
 * A machine of a sharded store. It keeps replicas of several groups, each of which is a whole key/value store with the
 * keys of its shard. The actions dispatch at once and only once, from any machine. Their streams emit each step, and
 * complete when the replicas are where they should be. They fail with a `DispatchError` that says why, also when their
 * signal is aborted.
 *
 * @example
 * const moveAll = (machine: ShardedServer) => {
 *   machine.steps$.subscribe((step) => console.log(step)) // { _tag: 'Ready', group: 2, machine: 'n4' }
 *   return lastValueFrom(machine.drain('n2'))
 * }
 */
export interface ShardedServer extends Disposing {
  readonly id: string
  /** Opens the storage and joins the cluster. */
  start(): void
  /** Stops all its servers in good order, and completes when their storages are closed. */
  close(): Observable<never>
  /** Ends at once, like a killed process. */
  kill(): void
  /** The Raft server of the map, which runs for as long as the machine. */
  readonly raft: Store<unknown>['raft']
  /** Where the replicas are and should be; replays the last map that is known here. */
  readonly map$: IterableObservable<ShardMap>
  /** Every step of every group, from now on. */
  readonly steps$: IterableObservable<ShardStep>
  /** The hash alarm of the map (docs/hash-checks.md); replays the last. Each server has that of its keys. */
  readonly mapAlarm$: Store<unknown>['hashAlarm$']
  /** The servers here, by group; replays the last. */
  readonly servers$: IterableObservable<ReadonlyMap<number, KvServer>>
  /** The server of a group, if this machine has one. */
  server(group: number): KvServer | undefined
  /**
   * Moves the keys with a prefix to a group of their own, while clients work (docs/dividing.md). Text counts as UTF-8.
   */
  divide(prefix: string | Uint8Array, options?: WaitOptions): IterableObservable<ShardStep>
  /** A machine joins, or takes replicas again after `drain`. */
  join(machine: string | NewMachine, options?: WaitOptions): IterableObservable<ShardStep>
  /** Moves all replicas away from a machine. */
  drain(machine: string, options?: WaitOptions): IterableObservable<ShardStep>
  /** A machine leaves for good. If it is lost, its replicas are made anew elsewhere. */
  leave(machine: string, options?: WaitOptions): IterableObservable<ShardStep>
  /** Moves one replica of a group, by default away from the machine with most of them. */
  move(
    replica: { readonly group: number; readonly from?: string; readonly to: string },
    options?: WaitOptions,
  ): IterableObservable<ShardStep>
}

/**
 * Makes a machine of a sharded store. Call `start` to start it. Throws `InvalidOption`.
 *
 * @example
 * import { createHost, memoryNetwork, memoryStorage } from 'rxraft'
 *
 * const machines = ['n1', 'n2', 'n3']
 * const network = memoryNetwork()
 * const all = machines.map((id) =>
 *   createShardedServer({ machines, host: createHost({ id, network: network.host(id), storage: memoryStorage(machines) }) }),
 * )
 * for (const machine of all) machine.start()
 * await lastValueFrom(all[0]!.divide('/events/')) // these keys have a group of their own now
 */
export const createShardedServer = (options: ShardedServerOptions): ShardedServer => {
  const { host, machines, copies, lostAfterMs, otherBytes, ...tuned } = tunedShardedServer(options)
  const { maxCommandBytes, scheduler } = tuned
  const server = (group: number): KvServer | undefined => replicas.servers$.value.get(group)
  /** Machines ask each other over the connections of the map. The first byte says about what. */
  const answer = (question: Uint8Array): Observable<Uint8Array> =>
    question[0] === aboutLeases ? answerAboutLeases(question, server) : takingCopies(server)(question)
  const store = createStore({ ...tuned, answer, ...host.group(mapGroup, foundersOfMap(machines)), ...mapStore })
  const map$ = store.select(({ shards }) => shards, Object.is)
  const shards = (): ShardMap => store.getState().shards
  const report = (news: Report): Observable<unknown> => store.dispatch(mapSlice.reported(news))
  /** Each machine is a member of the map's group, whose log has the addresses. */
  const memberOf = (id: string): NewMachine => {
    const { incarnation: _, ...member } = memberIn(present(store.raft.configuration$)!, id as NodeId) ?? { id, incarnation: null }
    return member
  }
  const running = new Subscription()
  const quota = new SharedQuota(otherBytes)

  const others = otherGroups({ raft: store.raft, shards, server, scheduler })

  const serverOf = (group: number, parts: Group): KvServer =>
    (group === rootGroup ? rootServer : shardServer)({ ...tuned, ...parts, otherBytes: () => quota.beside(group) }, map$, others)
  const onServer = (group: number, server: KvServer): void => {
    if (typeof tuned.quotaBytes === 'number') running.add(quota.counting(group, server.raft).subscribe())
    const work = { group, server, map$, memberOf, report, maxCommandBytes, scheduler }
    const giving$ = givingKeys({ ...work, mapRaft: store.raft })
    running.add(merge(leading(work), giving$).pipe(takeUntil(server.raft.stopped$)).subscribe())
  }
  const replicas: Replicas = new Replicas({ host, serverOf, onServer, founding: () => votersOnly([memberOf(host.id) as NewVoter]) })

  /** Replicas are made and deleted as the map says. */
  const next = (): Observable<unknown> | null => {
    // The map has not begun, and says nothing yet.
    if (shards().epoch === 0) return null
    const settling = replicas.settle(keptBy(shards(), host.id))
    if (settling !== null) return settling
    const ready = keptBy(shards(), host.id).map(({ group }): Report => ({ _tag: 'Ready', group, machine: host.id, epoch: shards().epoch }))
    const news = ready.filter((one) => reported(shards(), one) !== shards())
    return news.length === 0 ? null : merge(...news.map(report))
  }
  // A map of long ago could name a founder that has founded already. The map that has this command is newer.
  const keeping$ = concat(defer(() => store.dispatch(mapSlice.seen())).pipe(ignoreElements()), stepwise(next, later(map$), scheduler))
  const act = rearranging(store, scheduler)
  const close = (): Observable<never> => {
    running.unsubscribe()
    return merge(
      replicas.stop((server) => server.close()),
      store.close(),
    ).pipe(ignoreElements())
  }

  return {
    id: host.id,
    raft: store.raft,
    start: () => {
      store.start()
      const work$ = merge(concat(replicas.startStored(), keeping$), mapLeading({ store, copies, lostAfterMs, scheduler }))
      running.add(work$.pipe(takeUntil(store.raft.stopped$)).subscribe())
    },
    close,
    ...disposing(close),
    kill: () => {
      running.unsubscribe()
      for (const server of replicas.servers$.value.values()) server.kill()
      store.kill()
    },
    map$,
    mapAlarm$: store.hashAlarm$,
    steps$: new IterableObservable(stepsOf(map$)),
    servers$: new IterableObservable(replicas.servers$),
    server,
    divide: (prefix, how) => act(dividing(prefix), how),
    join: (machine, how) => act(joining(machine), how),
    drain: (machine, how) => act(draining(machine), how),
    leave: (machine, how) => act(leaving(machine), how),
    move: (replica, how) => act(movingReplica(replica), how),
  }
}

/** The founders may be the configuration of group 0. The version of its commands says nothing about the map. */
const foundersOfMap = (machines: Founders): Founders => {
  if (!('_tag' in machines)) return machines
  const unversioned = ({ stateMachineVersion: _, ...members }: Simple): Simple => members
  return machines._tag === 'Simple'
    ? unversioned(machines)
    : { ...machines, old: unversioned(machines.old), new: unversioned(machines.new) }
}
