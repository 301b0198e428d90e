import * as t from 'io-ts'
import {
  concatMap,
  defer,
  distinctUntilChanged,
  EMPTY,
  filter,
  finalize,
  interval,
  map,
  merge,
  mergeMap,
  type Observable,
  type SchedulerLike,
  switchMap,
  takeWhile,
} from 'rxjs'
import { repeatAfter } from '../../../base/rx/repeating.js'
import type { Persister } from '../persister.js'
import type { PeerEnd } from '../requestResponse.js'
import { GroupEnd } from '../service/groupEnd.js'
import type { ServiceStateMachine } from '../service/machine.js'
import { type KvServerOptions, type LabKvServer, Rsm, serverOptions } from '../service/rsm.js'
import { lookEveryMs, makeShardCtrlerClerk, type ShardCtrlerClerk } from './ctrlerClerk.js'
import { type Departed, departed, forgetOf, type GroupCommand, groupMachine, type GroupState, installOf } from './group.js'

/** Gives the way to a server by its name in a configuration, `make_end` of the lab. */
export type MakeEnd = (name: string) => PeerEnd

type Group = Rsm<GroupState, GroupCommand, string>

/** Puts one configuration after the other into the log. */
const reconfigure = (group: Group, ctrler: ShardCtrlerClerk, scheduler: SchedulerLike): Observable<unknown> =>
  defer(() => group.submit({ op: 'Lead' })).pipe(
    filter(({ err }) => err === 'OK'),
    switchMap(() => ctrler.configs(group.state.config.num + 1)),
    concatMap((config) => group.submit({ op: 'Configure', config })),
    takeWhile(({ err }) => err === 'OK'),
    repeatAfter(lookEveryMs, scheduler),
  )

/** Sends a shard to its next group. Once that has it in its log, it is forgotten here. */
const handOver = (group: Group, stay: Departed, makeEnd: MakeEnd, scheduler: SchedulerLike): Observable<unknown> => {
  const servers = stay.next.servers.map((name): PeerEnd => ({ call: (request) => makeEnd(name).call(request) }))
  return new GroupEnd(servers, t.string, scheduler).askOnce(installOf(stay)).pipe(
    filter((reply) => reply?.err === 'OK'),
    mergeMap(() => group.submit(forgetOf(stay))),
  )
}

/** Sends all shards that belong to other groups. Each goes by itself: a dead group delays none but its own. */
const handOverAll = (group: Group, makeEnd: MakeEnd, scheduler: SchedulerLike): Observable<unknown> => {
  const inFlight = new Set<string>()
  const nameOf = ({ shard, since }: Departed): string => `${shard} ${since}`
  return interval(lookEveryMs, scheduler).pipe(
    mergeMap(() => departed(group.state).filter((stay) => !inFlight.has(nameOf(stay)))),
    mergeMap((stay) => {
      inFlight.add(nameOf(stay))
      return handOver(group, stay, makeEnd, scheduler).pipe(finalize(() => inFlight.delete(nameOf(stay))))
    }),
  )
}

/** `startShardKv` with rules of its own for a group. */
export const startShardKvWith =
  (machineOf: (gid: number) => ServiceStateMachine<GroupState, GroupCommand, string>) =>
  (
    servers: ReadonlyArray<PeerEnd>,
    me: number,
    persister: Persister,
    maxRaftStateBytes: number | null,
    gid: number,
    ctrlers: ReadonlyArray<PeerEnd>,
    makeEnd: MakeEnd,
    options: KvServerOptions = {},
  ): LabKvServer => {
    const { scheduler, random, make } = serverOptions(options)
    const group = new Rsm(machineOf(gid), { peers: servers, me, persister, maxRaftStateBytes }, { scheduler, random, make })
    const ctrler = makeShardCtrlerClerk(ctrlers, { scheduler, random })
    const duties = interval(lookEveryMs, scheduler)
      .pipe(
        map(() => group.leadsIn),
        distinctUntilChanged(),
        switchMap((term) => (term === null ? EMPTY : merge(reconfigure(group, ctrler, scheduler), handOverAll(group, makeEnd, scheduler)))),
      )
      .subscribe()
    return {
      receive: (request) => group.receive(request),
      kill: () => {
        duties.unsubscribe()
        group.kill()
      },
    }
  }

/**
 * Starts server `me` of group `gid`, which serves the shards that the controller gives to it. The group is `servers`,
 * the controller `ctrlers`, and `makeEnd` leads to the servers of other groups. The rest is as in `startKvServer`.
 * Throws `InvalidOption`.
 *
 * @example
 * const network = labNetwork({ servers: 6, scheduler, random }) // the controller at 0 to 2, group 100 at 3 to 5
 * const ends = network.ends(3)
 * const makeEnd = (name: string) => ends[Number(name)]
 * const server = startShardKv(ends.slice(3), 0, memoryPersister(), 1_000, 100, ends.slice(0, 3), makeEnd, { scheduler, random })
 * network.serve(3, (request) => server.receive(request))
 */
export const startShardKv = startShardKvWith(groupMachine)
