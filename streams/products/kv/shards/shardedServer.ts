import {
  combineLatest,
  concat,
  defer,
  first,
  ignoreElements,
  merge,
  mergeMap,
  NEVER,
  type Observable,
  type SchedulerLike,
  Subscription,
  takeUntil,
} from 'rxjs'
import { rootGroup } from '../../../../src/products/kv/part.js'
import type { NodeId } from '../../../../src/raft/ids.js'
import { memberOf as memberIn, type NewVoter, type Simple, votersOnly } from '../../../../src/raft/state/configuration.js'
import type { GroupRecovery } from '../../../../src/products/kv/shards/actions.js'
import { mapVersion } from '../../../../src/products/kv/shards/checks.js'
import { groupIn, isStale, mapGroup, type NewMachine, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type Report, reported } from '../../../../src/products/kv/shards/reports.js'
import type { ShardStep } from '../../../../src/products/kv/shards/steps.js'
import type { Group } from '../../../server/host.js'
import { type KvServer, type KvServerOptions, kvServerOver } from '../server/kvServer.js'
import { signalIn, type WaitOptions } from '../../../base/abort.js'
import { flag, optional } from '../../../../src/options/checks.js'
import { known } from '../../../../src/options/given.js'
import { awaitableClose, type Close } from '../../../base/calls/awaitableClose.js'
import { disposing, type Disposing } from '../../../base/dispose.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { present } from '../../../base/rx/present.js'
import type { Founders } from '../../../storage/hostStorage.js'
import { type Store, storeOf } from '../../store/createStore.js'
import { takingCopies } from './copyRequests.js'
import { dividing as givingKeys } from './dividing.js'
import { editionOf } from '../../../../src/products/kv/auth/state.js'
import type { Key } from '../../../../src/products/service/key.js'
import { areUsersTaken, keptBy } from '../../../../src/products/kv/shards/duties.js'
import type { OtherGroups } from '../server/shardLeases.js'
import { createWiredRaft } from '../../../server/createRaft.js'
import { boundingUsers } from './users.js'
import { later, leading } from './leading.js'
import { mapSlice, mapStore } from './mapSlice.js'
import { Replicas } from './replicas.js'
import { stepwise } from './stepwise.js'
import { callingOff, dividing, joining, type MapAction, movingReplica, readmitting, recovering, retiring } from './mapActions.js'
import { mapLeading } from './mapLeading.js'
import { type ShardedServerOptions, resolvedShardedServer } from './options.js'
import { aboutLeases, answerAboutLeases, otherGroups } from './otherGroups.js'
import { rearranging, stepsOf } from './rearranging.js'
import { rebootstrap } from './rebootstrap.js'
import { SharedQuota } from './sharedQuota.js'

/* eslint-disable @typescript-eslint/unified-signatures -- a callback has only the last signature */

/**
 * A machine of a sharded store. It keeps replicas of several groups, each of which is a whole key/value store with the
 * keys of its shard. The actions dispatch at once and only once, from any machine. Their streams emit each step, and
 * what they wait for if none comes. They complete when the wanted state holds, also if another call asked for it first.
 * They fail with a `DispatchError` that says why, also when their signal is aborted.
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
  close(): Close
  /** Ends at once, like a killed process. */
  kill(): void
  /** The number of the map's group. */
  readonly group: number
  /** The Raft server of the map, which runs for as long as the machine. */
  readonly raft: Store<unknown>['raft']
  /** Where the replicas are and should be; replays the last map that is known here. */
  readonly map$: IterableObservable<ShardMap>
  /** Every step of every group, from now on. */
  readonly steps$: IterableObservable<ShardStep>
  /**
   * The hash alarm of the map (docs/troubleshooting.md#hash-checks); replays the last. Each shard has its own alarm.
   */
  readonly mapAlarm$: Store<unknown>['hashAlarm$']
  /** The servers here, by group; replays the last. */
  readonly servers$: IterableObservable<ReadonlyMap<number, KvServer>>
  /** Why a replica could not be deleted or replaced, as a sentence. The machine tries again. Replays the last. */
  readonly trouble$: IterableObservable<string>
  /** The server of a group, if this machine has one. */
  server(group: number): KvServer | undefined
  /**
   * Moves the keys with a prefix to a group of their own, while clients work (docs/kv/shards.md#divide-a-store). Text
   * counts as UTF-8.
   */
  divide(prefix: string | Uint8Array, options?: WaitOptions): IterableObservable<ShardStep>
  /** This form lets you pass the method itself to `map` or `concatMap`. */
  divide(prefix: string | Uint8Array): IterableObservable<ShardStep>
  /** Ends a division before its switch. The keys stay where they are, and the new group is removed. */
  callOff(prefix: string | Uint8Array, options?: WaitOptions): IterableObservable<ShardStep>
  /** A machine joins, or takes replicas again after `drain`. */
  join(machine: string | NewMachine, options?: WaitOptions): IterableObservable<ShardStep>
  /** This form lets you pass the method itself to `map` or `concatMap`. */
  join(machine: string | NewMachine): IterableObservable<ShardStep>
  /** Moves all replicas away from a machine. It needs `force` if groups have fewer replicas afterwards. */
  drain(machine: string, options?: ForceOptions): IterableObservable<ShardStep>
  /** This form lets you pass the method itself to `map` or `concatMap`. */
  drain(machine: string): IterableObservable<ShardStep>
  /**
   * A machine leaves for good. If it is lost, its replicas are made anew elsewhere. It needs `force` as `drain` does.
   */
  leave(machine: string, options?: ForceOptions): IterableObservable<ShardStep>
  /** This form lets you pass the method itself to `map` or `concatMap`. */
  leave(machine: string): IterableObservable<ShardStep>
  /** Moves one replica of a group, by default away from the machine with most of them. */
  move(
    replica: { readonly group: number; readonly from?: string; readonly to: string },
    options?: WaitOptions,
  ): IterableObservable<ShardStep>
  /** This form lets you pass the method itself to `map` or `concatMap`. */
  move(replica: { readonly group: number; readonly from?: string; readonly to: string }): IterableObservable<ShardStep>
  /**
   * Bootstraps a group again that has lost its majority for good, with the replica on `from`. Writes that only the
   * others had are lost. It needs `force` if a majority of its machines answer, or if no replica is left.
   */
  recover(replica: Omit<GroupRecovery, 'force'>, options?: ForceOptions): IterableObservable<ShardStep>
  /** Has the map's group take a new replica on a machine, in place of its damaged one. */
  readmit(machine: string, incarnation: string, options?: WaitOptions): IterableObservable<ShardStep>
}

/** The options of an action that may lower the safety of the keys. */
export interface ForceOptions extends WaitOptions {
  /** Default false: it is refused then. */
  readonly force?: boolean | undefined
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
  const { host, machines, copies, lostAfterMs, silentAfterMs, otherBytes, ...resolved } = resolvedShardedServer(options)
  const { maxCommandBytes, scheduler, random = Math.random } = resolved
  const server = (group: number): KvServer | undefined => replicas.servers$.value.get(group)
  /** Machines ask each other over the connections of the map. The first byte says about what. */
  const answer = (question: Uint8Array): Observable<Uint8Array> =>
    question[0] === aboutLeases ? answerAboutLeases(question, server) : takingCopies(server)(question)
  const { store } = storeOf({ ...resolved, answer, ...host.group(mapGroup, foundersOfMap(machines)), ...mapStore }, {})
  const map$ = store.select(({ shards }) => shards, Object.is)
  const shards = (): ShardMap => store.getState().shards
  /** Each machine is a member of the map's group, whose log has the addresses. */
  const memberOf = (id: string): NewMachine => {
    const { incarnation: _, ...member } = memberIn(present(store.raft.configuration$)!, id as NodeId) ?? { id, incarnation: null }
    return member
  }
  const running = new Subscription()
  const quota = new SharedQuota(otherBytes)

  const others = otherGroups({ raft: store.raft, shards, server, scheduler })

  const serverOf = (group: number, parts: Group): KvServer =>
    (group === rootGroup ? rootServer : shardServer)({ ...resolved, ...parts, otherBytes: () => quota.beside(group) }, map$, others)
  const onServer = (group: number, server: KvServer): void => {
    if (typeof resolved.quotaBytes === 'number') running.add(quota.counting(group, server.raft).subscribe())
    const report = (one: Report): Observable<unknown> =>
      store.dispatch(mapSlice.reported({ ...one, by: { group, machine: host.id } })).progress$
    const work = { group, server, map$, memberOf, report, maxCommandBytes, scheduler }
    const giving$ = givingKeys({ ...work, mapRaft: store.raft })
    running.add(merge(leading(work), giving$).pipe(takeUntil(server.raft.stopped$)).subscribe())
  }
  const replicas: Replicas = new Replicas({
    host,
    serverOf,
    onServer,
    founders: () => votersOnly([memberOf(host.id) as NewVoter]),
    rebootstrap: (group) => rebootstrap(shards(), group, memberOf(host.id) as NewVoter, random, wallNowOf(scheduler)()),
    mayDeleteRoot: () => present(store.raft.stateMachineVersion$)! >= mapVersion,
    scheduler,
  })

  const keeping$ = keeping(store, replicas, scheduler)
  const close = (): Close => {
    running.unsubscribe()
    const groups$ = replicas.stop((server) => server.close())
    const closing = store.close()
    return awaitableClose(merge(groups$, closing).pipe(ignoreElements()), scheduler, [closing])
  }

  return {
    id: host.id,
    group: mapGroup,
    raft: store.raft,
    start: () => {
      store.start()
      const work$ = merge(concat(replicas.startStored(), keeping$), mapLeading({ store, copies, lostAfterMs, silentAfterMs, scheduler }))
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
    trouble$: new IterableObservable(replicas.trouble$),
    server,
    ...actionsOf(rearranging(store, scheduler)),
  }
}

const actionsOf = (
  begin: ReturnType<typeof rearranging>,
): Pick<ShardedServer, 'divide' | 'callOff' | 'join' | 'drain' | 'leave' | 'move' | 'recover' | 'readmit'> => {
  const act = (action: MapAction, how: WaitOptions | undefined) => begin(action, signalIn(how))
  const forcing = (actionOf: (force: boolean) => MapAction, how: ForceOptions | undefined) => {
    const signal = signalIn(how, ['force', 'signal'])
    optional(flag)('force', how?.force)
    return begin(actionOf(how?.force === true), signal)
  }
  return {
    divide: (prefix, how?: WaitOptions) => act(dividing(prefix), how),
    callOff: (prefix, how) => act(callingOff(prefix), how),
    join: (machine, how?: WaitOptions) =>
      act(joining(typeof machine === 'string' ? machine : known({ ...machine }, ['id', 'peerAddress', 'clientAddress'])), how),
    drain: (machine, how?: ForceOptions) => forcing((force) => retiring(machine, { leaves: false, force }), how),
    leave: (machine, how?: ForceOptions) => forcing((force) => retiring(machine, { leaves: true, force }), how),
    move: (replica, how?: WaitOptions) => act(movingReplica(known({ ...replica }, ['group', 'from', 'to'])), how),
    recover: (replica, how) => forcing((force) => recovering(known({ ...replica }, ['group', 'from']), force), how),
    readmit: (machine, incarnation, how) => act(readmitting(machine, incarnation), how),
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

/* The key/value servers of a sharded store, and what they need of the map. */

type GroupOptions = KvServerOptions & { readonly group: number; readonly maxCommandBytes: number }

/** The server of group 0. It answers a change of users when that counts in all groups. */
const rootServer = (options: GroupOptions, map$: Observable<ShardMap>, others: OtherGroups): KvServer => {
  // If this machine stops before, the change times out as `Indeterminate`.
  const usersTaken = (edition: number): Observable<unknown> => concat(map$, NEVER).pipe(first((shards) => areUsersTaken(shards, edition)))
  const server: KvServer = kvServerOver(
    (given, wiring) => boundingUsers(createWiredRaft(given, wiring), () => server.store(), options.maxCommandBytes),
    options,
    { usersTaken, others },
  )
  return server
}

/** The server of any other group. */
const shardServer = (options: GroupOptions, map$: Observable<ShardMap>, others: OtherGroups): KvServer => {
  const server: KvServer = kvServerOver(createWiredRaft, options, { prefix$: defer(() => keysOf(options.group, map$, server)), others })
  return server
}

/** Emits the keys of a group when its parent has given them up, and when the group has the users. */
const keysOf = (group: number, map$: Observable<ShardMap>, { store$ }: Pick<KvServer, 'store$'>): Observable<Key> =>
  combineLatest([map$, store$]).pipe(
    mergeMap(([shards, { auth }]) => {
      const one = groupIn(shards, group)
      const hasUsers = shards.users !== undefined && shards.users.edition <= editionOf(auth)
      return one === undefined || one.keys === 'Wanted' || !hasUsers ? [] : [one.prefix]
    }),
  )

/** A machine makes and deletes its replicas as the map says, and reports that. Emits nothing. */
const keeping = (store: Store<{ readonly shards: ShardMap }>, replicas: Replicas, scheduler: SchedulerLike): Observable<never> => {
  const next = (): Observable<unknown> | null => {
    const { shards } = store.getState()
    // The map has not begun, and says nothing yet.
    if (shards.epoch === 0) return null
    const reconciling = replicas.reconcile(keptBy(shards, store.id))
    if (reconciling !== null) return reconciling
    const reports = dueReports(shards, store.id)
    return reports.length === 0 ? null : merge(...reports.map((one) => store.dispatch(mapSlice.reported(one)).progress$))
  }
  const changed$ = merge(later(store.state$), later(store.raft.stateMachineVersion$))
  // A map of long ago could name a founder that has bootstrapped already. The map that has this command is newer.
  return concat(defer(() => store.dispatch(mapSlice.seen()).progress$).pipe(ignoreElements()), stepwise(next, changed$, scheduler))
}

/** What a machine reports when it has the replicas that it should have, and no others. */
const dueReports = (shards: ShardMap, machine: string): ReadonlyArray<Report> => {
  const ready = keptBy(shards, machine).map(({ group }): Report => ({ _tag: 'Ready', group, machine, epoch: shards.epoch }))
  const stale = shards.groups.filter((one) => isStale(one, machine))
  const discarded = stale.map(({ group, refounded }): Report => ({ _tag: 'Discarded', group, machine, term: refounded!.term }))
  return [...ready, ...discarded].filter((one) => reported(shards, one) !== shards)
}
