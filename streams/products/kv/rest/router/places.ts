import type { Part } from '../../../../../src/products/kv/part.js'
import { givenParts, groupIn, noMap, type ShardGroup, type ShardMap } from '../../../../../src/products/kv/shards/map.js'
import { present } from '../../../../base/rx/present.js'
import type { KvServer } from '../../server/kvServer.js'
import type { ShardedServer } from '../../shards/shardedServer.js'
import type { HttpContext } from '../httpContext.js'

/** Where the groups are, as one machine knows it. */
export interface Places {
  /** That of the machine. */
  readonly context: HttpContext
  /** The parts in its map, the longest prefix first. */
  readonly parts: () => ReadonlyArray<Part>
  readonly planned: (group: number) => ShardGroup | undefined
  /** The context of the replica here, if there is one that can answer. */
  readonly here: (group: number) => HttpContext | undefined
  /** The other machines with a replica, the leader first. */
  readonly elsewhere: (group: number) => ReadonlyArray<string>
}

export const placesOf = (machine: ShardedServer, context: HttpContext, contextOf: (server: KvServer) => HttpContext): Places => {
  const mapNow = (): ShardMap => present(machine.map$) ?? noMap
  const planned: Places['planned'] = (group) => groupIn(mapNow(), group)
  let known = { map: noMap, parts: givenParts(noMap) }
  return {
    context,
    planned,
    parts: () => {
      const map = mapNow()
      if (map !== known.map) known = { map, parts: givenParts(map) }
      return known.parts
    },
    here: (group) => {
      const server = machine.server(group)
      return server === undefined || isOutside(server, planned(group)) ? undefined : contextOf(server)
    },
    elsewhere: (group) => {
      const { leader = null, replicas = {} } = planned(group) ?? {}
      return [...new Set([leader ?? [], Object.keys(replicas)].flat())].filter((id) => id !== machine.id)
    },
  }
}

/**
 * True for a replica that cannot answer while another one leads: it has stopped, is outvoted, or joins or leaves its
 * group and hears no leader.
 */
const isOutside = (server: KvServer, planned: ShardGroup | undefined): boolean => {
  const { id, raft } = server
  if (planned === undefined || planned.leader === null || planned.leader === id) return false
  if (server.isOutvoted() || present(raft.stopped$) !== null) return true
  return (planned.replicas[id] !== 'Member' || !planned.wanted.includes(id)) && present(raft.leader$) === null
}
