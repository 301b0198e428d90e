import { groupIn, type ShardGroup, type ShardMap } from './map.js'

/**
 * A step on the way from what is wanted to what is. Of a replica: `Wanted` on a machine, `Ready` and empty, a `Member`
 * of its group, and `Left`. Of the keys of a new group: `Given` up by the former one, and `Held`. If there are
 * keys, `Copying` comes about once a second before these, and the former group has `Deleted` its copy after them.
 */
export type ShardStep =
  | { readonly _tag: 'Wanted' | 'Ready' | 'Member' | 'Left'; readonly group: number; readonly machine: string }
  | { readonly _tag: 'Given' | 'Held' | 'Deleted'; readonly group: number }
  | { readonly _tag: 'Copying'; readonly group: number; readonly keys: number; readonly of: number }
  | Waiting

/**
 * An action has made no step for a while. `reason` follows the name of the group: "waits for n3, which does not
 * answer".
 */
export interface Waiting {
  readonly _tag: 'Waiting'
  readonly group: number
  readonly reason: string
}

/** The steps between two maps, the later of which is the next one. */
export const stepsBetween = (before: ShardMap, after: ShardMap): ReadonlyArray<ShardStep> =>
  after.groups.flatMap(({ group, keys, wanted, replicas, copy }): ReadonlyArray<ShardStep> => {
    const former: Pick<ShardGroup, 'keys' | 'wanted' | 'replicas' | 'copy'> = groupIn(before, group) ?? {
      keys: 'Wanted',
      wanted: [],
      replicas: {},
    }
    const isNew = (machine: string): boolean => !former.wanted.includes(machine) && replicas[machine] === undefined
    const changed = Object.entries(replicas).filter(([machine, stage]) => stage !== 'Founder' && former.replicas[machine] !== stage)
    return [
      ...wanted.filter(isNew).map((machine) => ({ _tag: 'Wanted' as const, group, machine })),
      ...changed.map(([machine, stage]) => ({ _tag: stage as 'Ready' | 'Member', group, machine })),
      ...Object.keys(former.replicas).flatMap((machine) =>
        replicas[machine] === undefined ? [{ _tag: 'Left' as const, group, machine }] : [],
      ),
      ...(copy !== undefined && copy.of > 0 && (copy.keys !== former.copy?.keys || copy.of !== former.copy.of)
        ? [{ _tag: 'Copying' as const, group, keys: copy.keys, of: copy.of }]
        : []),
      ...(keys !== former.keys && keys !== 'Wanted' ? [{ _tag: keys, group }] : []),
      ...(copy === undefined && (former.copy?.of ?? 0) > 0 ? [{ _tag: 'Deleted' as const, group }] : []),
    ]
  })
