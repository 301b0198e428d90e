import { either } from 'fp-ts'
import type { Part, Shard } from '../part.js'
import { type Acted, begin, divide } from './actions.js'
import { noMap, type ReplicaStage, type ShardMap } from './map.js'

/**
 * The map of a store that begins with groups which have their keys already, as after a restore. Each group is where it
 * is wanted, and group 0 is on all machines, as in any new store. Left: these parts were never those of one store.
 *
 * @example
 * mapWith(['n1', 'n2', 'n3'], [{ prefix: key('/events/'), group: 2 }])
 */
export const mapWith = (machines: ReadonlyArray<string>, parts: ReadonlyArray<Part>): Acted => {
  // An outer part has a lower number than those inside it.
  const divided = [...parts]
    .sort((a, b) => a.group - b.group)
    .reduce<Acted>(
      (acted, { prefix, group }) => either.chain((map: ShardMap) => divide({ ...map, nextGroup: group }, prefix))(acted),
      begin(noMap, { machines, copies: noMap.copies }),
    )
  return either.map((map: ShardMap): ShardMap => {
    const groups = map.groups.map((group) => {
      if (group.parent === null) return group
      const replicas = Object.fromEntries(group.wanted.map((machine) => [machine, 'Member' satisfies ReplicaStage] as const))
      return { ...group, keys: 'Held' as const, replicas }
    })
    return { ...map, groups }
  })(divided)
}

/** The keys of a group, as its log has them. */
export const shardIn = ({ groups }: ShardMap, number: number): Shard => ({
  prefix: groups.find(({ group }) => group === number)!.prefix,
  given: groups.flatMap(({ parent, prefix, group }) => (parent === number ? [{ prefix, group }] : [])),
})
