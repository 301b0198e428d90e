import type { Behaviour } from '../behaviour.js'
import type { Script } from '../script.js'
import { changesAndLosses, changesAndRestarts, longRestarts, lossesForOne, restlessGroups, sharedKeys } from './atWork.js'
import { deletion, partial, unaffected } from './challenges.js'
import { controller, fewestMoves } from './ctrler.js'
import { joinLeave, missedChanges, rejection, snapshots, staticShards } from './scripts.js'
import { ShardLab, type ShardSetup } from './shardLab.js'

/** A behaviour of a sharded service: a script for a `ShardLab`. */
const shardBehaviour =
  (part: string, defaults: ShardSetup) =>
  (name: string, title: string, script: (lab: ShardLab) => Script, options: Partial<ShardSetup> = {}): Behaviour => {
    const setup = { ...defaults, ...options }
    return {
      name,
      part,
      section: null,
      title,
      servers: ShardLab.serversIn(setup),
      begin: (setting) => {
        const cluster = new ShardLab(setting, setup)
        return { cluster, script: script(cluster) }
      },
      handout: null,
      limits: [],
    }
  }

/** So many clients of one controller. */
const clients = (count: number): ReadonlyArray<number> => Array.from({ length: count }, () => 0)

const controllers = { groups: 0, clients: clients(10) }
/** One client that asks the groups to move, and one for each key. */
const many = { clients: clients(11) }
const unreliable = { ...many, reliable: false, maxRaftStateBytes: 100 }
const a = shardBehaviour('5A', { groups: 3, reliable: true, maxRaftStateBytes: null, clients: clients(1) })
const b = shardBehaviour('5B', { groups: 3, reliable: true, maxRaftStateBytes: null, clients: clients(1) })

/** The behaviours of a shard controller and of the groups that it directs, in the lab's order. */
export const shardBehaviours: ReadonlyArray<Behaviour> = [
  a('CtrlerBasic', 'a group at a time joins and leaves', controller(1), controllers),
  a('CtrlerMinimalAgain', 'as few shards as possible move', fewestMoves, controllers),
  a('CtrlerMulti', 'several groups at a time join and leave', controller(2), controllers),
  a('StaticShards', 'each group serves its own shards', staticShards, many),
  a('Rejection', 'a group refuses the shards of others', rejection, { clients: [0, ...clients(10).map(() => 1)] }),

  b('JoinLeave', 'shards move with their keys', joinLeave),
  b('Snapshot', 'moves, snapshots, and a restart of all', snapshots, { maxRaftStateBytes: 1_000 }),
  b('MissChange', 'servers miss changes', missedChanges, { maxRaftStateBytes: 1_000 }),
  b('Concurrent1', 'clients at work, moves and restarts', changesAndRestarts, { ...many, maxRaftStateBytes: 100 }),
  b('Concurrent2', 'shards come from several groups', longRestarts, many),
  b('Concurrent3', 'restarts in the middle of moves', restlessGroups, { ...many, maxRaftStateBytes: 300 }),
  b('Unreliable1', 'moves, unreliable network', lossesForOne, { ...unreliable, clients: clients(1) }),
  b('Unreliable2', 'clients at work, moves, unreliable network', changesAndLosses, unreliable),
  b('Unreliable3', 'clients on shared keys, moves, unreliable network', sharedKeys, unreliable),
  b('Challenge1Delete', 'a shard that was given away is deleted', deletion, { maxRaftStateBytes: 1 }),
  b('Challenge2Unaffected', 'shards that stay are served during a move', unaffected, { maxRaftStateBytes: 100 }),
  b('Challenge2Partial', 'a shard that has arrived is served at once', partial, { maxRaftStateBytes: 100 }),
]
