import { defer, EMPTY, filter, last, map, merge, mergeMap, type Observable, of, ReplaySubject, tap } from 'rxjs'
import { members } from '../../src/raft/state/configuration.js'
import { mapGroup } from '../../src/shards/map.js'
import type { ShardStep } from '../../src/shards/steps.js'
import { rewordRejections } from '../../streams/open/advice.js'
import type { Autopilot } from '../../streams/raft/autopilot/autopilot.js'
import { createHost, type Group, type HostOptions } from '../../streams/raft/host/host.js'
import { createKvServer, type KvServer } from '../../streams/kv/server/kvServer.js'
import { alarmEvents, eventsOfGroups } from '../../streams/api/eventLog/alarms.js'
import { present } from '../../streams/base/rx/present.js'
import type { Raft } from '../../streams/raft/server/createRaft.js'
import { createShardedServer, type ShardedServer } from '../../streams/shards/shardedServer.js'
import type { DiskStorage } from '../../streams/raft/storage/disk/diskStorage.js'
import { groupOnDisk, type Holdings, readHoldings } from '../../streams/raft/storage/disk/holdings.js'
import type { Founders, HostStorage } from '../../streams/raft/storage/hostStorage.js'
import type { ViewEvent } from '../view/reduce.js'
import { stepText } from '../view/stepText.js'
import { viewEventsOf } from '../view/serverEvents.js'
import { firstLimits, snapshotsFor } from './firstLimits.js'
import { refuseForeignLog } from './foreignLog.js'
import { firstShard } from './firstShard.js'
import type { Memory } from './memory.js'
import type { ServerTuning } from './tuning.js'
import { memoryWarnings, usersWarnings } from './warnings.js'

/** What runs in a data directory: one server, or a machine of a sharded store. */
export interface RunningMachine {
  /** In a sharded store, the first server of group 0. It stops if the group leaves this machine. */
  readonly server: KvServer
  /** Null if the store has no shards. */
  readonly groups: ShardedServer | null
  /** Null if its operator changes the members. */
  readonly autopilot: Autopilot | null
  /** It runs for as long as the machine. */
  readonly raft: Pick<Raft, 'state$' | 'stopped$'>
  /** What an operator should see. */
  readonly events$: Observable<ViewEvent>
  /** Another machine leads from now on, where that is possible. */
  handOver(): void
  start(): void
  close(): Observable<unknown>
  kill(): void
}

export interface MachineOptions extends HostOptions {
  readonly tuning: ServerTuning
  /** What it has for all its groups. */
  readonly memory: Memory
  readonly storage: DiskStorage & HostStorage
  /** The beginnings of keys that get a group of their own. Undefined: as the data directory is. */
  readonly shards: ReadonlyArray<string> | undefined
}

/** A store that has shards keeps them: the data directory then has the group of the map. */
export const machineIn = (options: MachineOptions): Observable<RunningMachine> => {
  const { id, network, storage, shards } = options
  const unsharded = (): RunningMachine => alone(createHost({ id, network, storage }).group(0), options, null)
  return defer(() => storage.groups()).pipe(
    mergeMap((groups) => {
      const sharded = { ...options, tuning: forGroups(options, Math.max(groups.length - 1, new Set(shards).size + 1)) }
      if (!groups.includes(mapGroup)) {
        // The members of the store begin the map. A directory that is to join has none, and waits for the others.
        return shards === undefined
          ? of(unsharded())
          : readHoldings({ open: () => storage.open().pipe(tap((disk) => refuseForeignLog(disk))) }).pipe(
              last(),
              map(({ configuration }) => withShards(sharded, configuration)),
            )
      }
      if (shards !== undefined || groups.length > 2) return of(withShards(sharded, []))
      return readHoldings(groupOnDisk(storage, mapGroup)).pipe(
        last(),
        map((map) => (hasNotBegun(map) ? unsharded() : withShards(sharded, []))),
      )
    }),
  )
}

/** A server that founds, joins and heals by itself. */
export const machineWith = (autopilot: Autopilot, options: Sizing & Pick<MachineOptions, 'id'>): RunningMachine =>
  alone({ id: options.id, network: autopilot.network, storage: autopilot.storage }, options, autopilot)

type Sizing = Pick<MachineOptions, 'tuning' | 'memory'>

/** The tuning for each of so many groups, which share the memory. */
const forGroups = ({ tuning, memory }: Sizing, count: number): ServerTuning => {
  const isOnDisk = tuning.state !== undefined
  const snapshots = { ...(!isOnDisk && snapshotsFor(memory, count)), ...tuning.snapshots }
  return { ...tuning, snapshots, firstLimits: firstLimits(isOnDisk, memory, count) }
}

/** True for a map that was founded here and never had a leader, as if the other servers were not given --shards. */
const hasNotBegun = ({ lastIndex, configuration }: Holdings): boolean => lastIndex === 0 && members(configuration).length > 0

const happened = (server: string, mood: 'Plain' | 'Bad', text: string): ViewEvent => ({
  _tag: 'Happened',
  at: Date.now(),
  server,
  mood,
  text,
})

/** The log of the server reports each leader already. */
const eventsOf = (id: string, { events }: Autopilot): Observable<ViewEvent> =>
  events.event$.pipe(
    filter(({ _tag }) => _tag !== 'Leader'),
    map(({ level, message }) => happened(id, level === 'info' ? 'Plain' : 'Bad', message)),
  )

const alone = (
  parts: Pick<Group, 'network' | 'storage'> & Pick<HostOptions, 'id'>,
  sizing: Sizing,
  autopilot: Autopilot | null,
): RunningMachine => {
  const { id } = parts
  const { memory } = sizing
  const tuning = forGroups(sizing, 1)
  const server = createKvServer({
    ...parts,
    ...tuning,
    storage: { open: () => defer(() => parts.storage.open()).pipe(tap(refuseForeignLog)) },
  })
  if (autopilot !== null) {
    autopilot.steer(server.raft)
    rewordRejections(server.raft, autopilot, 'start the servers with --heal, or say `rxraft member readmit NAME`')
  }
  return {
    server,
    groups: null,
    autopilot,
    raft: server.raft,
    events$: merge(
      viewEventsOf(server.raft, Date.now),
      alarmEvents(server, Date.now),
      autopilot === null ? EMPTY : eventsOf(id, autopilot),
      memoryWarnings(of([server]), memory, tuning).pipe(map((text) => happened(id, 'Bad', text))),
    ),
    handOver: () => void server.raft.transferLeadership().subscribe(),
    start: () => server.start(),
    close: () => server.close(),
    kill: () => server.kill(),
  }
}

/** So many sentences about the first shards are kept until the log is shown. */
const maxSentences = 16

const withShards = ({ id, network, storage, tuning, memory, shards = [] }: MachineOptions, machines: Founders): RunningMachine => {
  const groups = createShardedServer({ ...tuning, host: createHost({ id, network, storage }), machines })
  // Each step is reported once: by the machine that it is about, or by the leader of the map.
  const isOwn = (step: ShardStep): boolean => ('machine' in step ? step.machine === id : present(groups.raft.role$) === 'Leader')
  const own$ = groups.steps$.pipe(filter(isOwn))
  const servers$ = groups.servers$.pipe(map((servers) => [...servers.values()]))
  const dividing$ = new ReplaySubject<string>(maxSentences)
  return {
    server: groups.server(0)!,
    groups,
    autopilot: null,
    raft: groups.raft,
    events$: merge(
      viewEventsOf(groups.raft, Date.now),
      eventsOfGroups(groups, Date.now),
      own$.pipe(map((step) => happened(id, 'Plain', stepText(step)))),
      merge(dividing$, memoryWarnings(servers$, memory, tuning), usersWarnings(groups)).pipe(map((text) => happened(id, 'Bad', text))),
    ),
    handOver: () => {
      for (const server of [groups, ...present(groups.servers$)!.values()]) server.raft.transferLeadership().subscribe()
    },
    start: () => {
      groups.start()
      // The outer boundaries come first. Those that are there already change nothing.
      const prefixes = [...shards].sort((a, b) => a.length - b.length)
      merge(...prefixes.map((prefix) => firstShard(groups, prefix))).subscribe(dividing$)
    },
    close: () => groups.close(),
    kill: () => groups.kill(),
  }
}
