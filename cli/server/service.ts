import { defer, filter, last, map, merge, mergeMap, type Observable, of, takeUntil } from 'rxjs'
import { members } from '../../src/raft/state/configuration.js'
import { mapGroup } from '../../src/products/kv/shards/map.js'
import type { ShardStep } from '../../src/products/kv/shards/steps.js'
import { createHost, type Group, type HostOptions } from '../../streams/server/host.js'
import { type KvServer, kvServerOver } from '../../streams/products/kv/server/kvServer.js'
import { alarmEvents, eventsOfGroups } from '../../streams/products/kv/monitor/alarms.js'
import { present } from '../../streams/base/rx/present.js'
import type { Conditions } from '../../streams/server/life/conditions.js'
import { createWiredRaft, type Raft } from '../../streams/server/createRaft.js'
import type { SharedWiring } from '../../streams/server/contract/wiring.js'
import { createShardedServer, type ShardedServer } from '../../streams/products/kv/shards/shardedServer.js'
import { dataOwner } from '../../streams/products/kv/server/dataOwner.js'
import { refusingForeignData } from '../../streams/server/contract/foreignData.js'
import type { DiskStorage } from '../../streams/storage/disk/diskStorage.js'
import { groupOnDisk, type Holdings, readHoldings } from '../../streams/storage/disk/holdings.js'
import type { Founders, HostStorage } from '../../streams/storage/hostStorage.js'
import type { ViewEvent } from '../view/reduce.js'
import { stepText } from '../view/stepText.js'
import { happened, viewEventsOf } from '../view/serverEvents.js'
import { firstLimits, snapshotsFor } from './firstLimits.js'
import { firstShard } from './firstShard.js'
import type { Memory } from './memory.js'
import type { ServerTuning } from './tuning.js'
import { memoryWarnings, usersWarnings } from './warnings.js'

/** The key/value service in a data directory: one server, or a machine of a sharded store. */
export interface KvService extends Pick<KvServer, 'start' | 'kill'> {
  /** In a sharded store, the first server of group 0. It stops if the group leaves this machine. */
  readonly server: KvServer
  /** Null if the store has no shards. */
  readonly groups: ShardedServer | null
  /** It runs for as long as the service. */
  readonly raft: Pick<Raft, 'state$' | 'stopped$'>
  /** The changes of its state, for the view. */
  readonly view$: Observable<ViewEvent>
  /** Subscribe once it has started: that also makes the shards that were asked for. */
  readonly warning$: Observable<string>
  close(): Observable<unknown>
}

export interface ServiceOptions extends HostOptions {
  readonly tuning: ServerTuning
  /** What it has for all its groups. */
  readonly memory: Memory
  readonly storage: DiskStorage & HostStorage
  /** The disk adds its own. */
  readonly conditions: Conditions
  /** The beginnings of keys that get a group of their own. Undefined: as the data directory is. */
  readonly shards: ReadonlyArray<string> | undefined
}

/** A store that has shards keeps them: the data directory then has the group of the map. */
export const serviceIn = (options: ServiceOptions): Observable<KvService> => {
  const { id, network, storage, shards, conditions } = options
  const unsharded = (): KvService => unshardedService(createHost({ id, network, storage }).group(0), options, { conditions })
  return defer(() => storage.groups()).pipe(
    mergeMap((groups) => {
      const sharded = { ...options, tuning: forGroups(options, Math.max(groups.length - 1, new Set(shards).size + 1)) }
      if (!groups.includes(mapGroup)) {
        // The members of the store begin the map. A directory that is to join has none, and waits for the others.
        return shards === undefined
          ? of(unsharded())
          : readHoldings(refusingForeignData(storage, dataOwner)).pipe(
              last(),
              map(({ configuration }) => shardedService(sharded, configuration)),
            )
      }
      if (shards !== undefined || groups.length > 2) return of(shardedService(sharded, []))
      return readHoldings(groupOnDisk(storage, mapGroup)).pipe(
        last(),
        map((map) => (hasNotBegun(map) ? unsharded() : shardedService(sharded, []))),
      )
    }),
  )
}

type Sizing = Pick<ServiceOptions, 'tuning' | 'memory'>

/** The tuning for each of so many groups, which share the memory. */
const forGroups = ({ tuning, memory }: Sizing, count: number): ServerTuning => {
  const isOnDisk = tuning.state !== undefined
  const snapshots = { ...(!isOnDisk && snapshotsFor(memory, count)), ...tuning.snapshots }
  return { ...tuning, snapshots, firstLimits: firstLimits(isOnDisk, memory, count) }
}

/** True for a map that began here and never had a leader, as if the other servers were not given --shards. */
const hasNotBegun = ({ lastIndex, configuration }: Holdings): boolean => lastIndex === 0 && members(configuration).length > 0

export const unshardedService = (
  parts: Pick<Group, 'network' | 'storage'> & Pick<HostOptions, 'id'>,
  sizing: Sizing,
  wiring: SharedWiring,
): KvService => {
  const { memory } = sizing
  const tuning = forGroups(sizing, 1)
  const server = kvServerOver(createWiredRaft, { ...parts, ...tuning }, wiring)
  return {
    server,
    groups: null,
    raft: server.raft,
    view$: merge(viewEventsOf(server.raft, Date.now), alarmEvents(server, Date.now)),
    warning$: memoryWarnings(of([server]), memory, tuning),
    start: () => server.start(),
    close: () => server.close(),
    kill: () => server.kill(),
  }
}

const shardedService = (
  { id, network, storage, tuning, memory, conditions, shards = [] }: ServiceOptions,
  machines: Founders,
): KvService => {
  const groups = createShardedServer({ ...tuning, host: createHost({ id, network, storage }), machines })
  // Each step is reported once: by the machine that it is about, or by the leader of the map.
  const isOwn = (step: ShardStep): boolean => ('machine' in step ? step.machine === id : present(groups.raft.role$) === 'Leader')
  const own$ = groups.steps$.pipe(filter(isOwn))
  const servers$ = groups.servers$.pipe(map((servers) => [...servers.values()]))
  // The outer boundaries come first. Those that are there already change nothing.
  const dividing = shards.toSorted((a, b) => a.length - b.length).map((prefix) => firstShard(groups, prefix))
  // The map decides which machine leads a group, so a machine only steps aside once for each wait of its disk.
  conditions.all$
    .pipe(
      filter((all) => all.length > 0),
      takeUntil(groups.raft.stopped$),
    )
    .subscribe(() => {
      for (const server of [groups, ...present(servers$)!]) server.raft.transferLeadership().receive()
    })
  return {
    server: groups.server(0)!,
    groups,
    raft: groups.raft,
    view$: merge(
      viewEventsOf(groups.raft, Date.now),
      eventsOfGroups(groups, Date.now),
      own$.pipe(map((step) => happened(id, 'Plain', stepText(step)))),
    ),
    warning$: merge(...dividing, memoryWarnings(servers$, memory, tuning), usersWarnings(groups)),
    start: () => groups.start(),
    close: () => groups.close(),
    kill: () => groups.kill(),
  }
}
