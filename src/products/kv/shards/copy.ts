import { either } from 'fp-ts'
import type { CallOffReason } from '../division/state.js'
import type { Acted } from './actions.js'
import { groupIn, type ShardGroup, type ShardMap, withGroup } from './map.js'

/* The map shows the divisions of groups. The logs of the two groups decide them (src/products/kv/division). */

/** The leader of the old group reports on the division that makes `group`. */
export type CopyReport =
  /** So many keys were copied. The first report comes before the division starts. */
  | { readonly _tag: 'Copying'; readonly group: number; readonly keys: number; readonly of: number }
  /** The old group has deleted its copy. */
  | { readonly _tag: 'Deleted'; readonly group: number }
  /** The old log will never give these keys to this group. */
  | { readonly _tag: 'CalledOff'; readonly group: number; readonly reason: CallOffReason }

/** The most call-offs that the map keeps, for those who wait for the end of a division. */
const maxCalledOff = 16

/** The map after such a report. The same map if it changes nothing. */
export const copyReported = (map: ShardMap, report: CopyReport): ShardMap => {
  const one = groupIn(map, report.group)
  if (one === undefined) return map
  const { copy, ...without } = one
  if (report._tag === 'Deleted') return one.keys === 'Wanted' || copy === undefined ? map : withGroup(map, without)
  if (one.keys !== 'Wanted') return map
  if (report._tag === 'CalledOff') return withoutGroup(map, one, report.reason)
  const [keys, of] = [Math.max(report.keys, copy?.keys ?? 0), Math.max(report.of, copy?.of ?? 0)]
  return keys === copy?.keys && of === copy.of ? map : withGroup(map, { ...one, copy: { ...copy, keys, of } })
}

/** The groups that wait for keys of this one get them from its parent. */
const withoutGroup = (map: ShardMap, { group, parent }: ShardGroup, reason: CallOffReason): ShardMap => ({
  ...map,
  groups: map.groups.filter((one) => one.group !== group).map((one) => (one.parent === group ? { ...one, parent } : one)),
  calledOff: [...(map.calledOff ?? []), { group, reason }].slice(-maxCalledOff),
})

export const tooLate = 'These keys have changed their group already, and shards cannot be merged.'

/** An operator asks for the call-off of a division. The log of the old group decides whether that is in time. */
export const callOff = (map: ShardMap, prefix: string): Acted => {
  const one = map.groups.find((group) => group.prefix === prefix && group.parent !== null)
  if (one === undefined)
    return either.left(
      'No group waits for the keys with this prefix: it is called off already, or misspelt. `rxraft shards` lists the groups.',
    )
  if (one.keys !== 'Wanted') return either.left(tooLate)
  return either.right(withGroup(map, { ...one, copy: { keys: 0, of: 0, ...one.copy, isUnwanted: true } }))
}

const sentences: Readonly<Record<CallOffReason, string>> = {
  Asked: 'An operator has asked for that.',
  HoldExceeded:
    'The old group changed faster than its keys were copied: divide again while clients write less, or raise maxHistoryBytes (rxraft limits).',
  DiskAlarm: 'A disk is nearly full: make room for a second copy of these keys, and divide again.',
  Recovered: 'The old group was recovered meanwhile: divide again.',
}

/** Why a new group has left the map; null if its division was not called off. */
export const calledOffProblem = ({ calledOff = [] }: ShardMap, group: number): string | null => {
  const reason = calledOff.find((attempt) => attempt.group === group)?.reason
  return reason === undefined ? null : `The division was called off, and the keys stay in their old group. ${sentences[reason]}`
}
