import type { rootGroup } from '../part.js'
import { type CopyReport, copyReported } from './copy.js'
import { groupIn, isStale, type MapUsers, type ReplicaStage, type ShardGroup, type ShardMap, withGroup } from './map.js'

/**
 * Machines report the state of the groups, as their logs and disks have it. A report changes no `epoch`. It may come
 * late, or twice.
 */
export type Report =
  /** This machine, which knows the map of `epoch`, has a replica and will keep it. */
  | { readonly _tag: 'Ready'; readonly group: number; readonly machine: string; readonly epoch: number }
  /** The leader of `term` has committed these members at `index` of the group's log, and knows the map of `epoch`. */
  | {
      readonly _tag: 'Settled'
      readonly group: number
      readonly leader: string
      readonly term: number
      readonly index: number
      readonly members: ReadonlyArray<string>
      readonly epoch: number
    }
  /** This machine has no replica from before the group was bootstrapped again in `term`. */
  | { readonly _tag: 'Discarded'; readonly group: number; readonly machine: string; readonly term: number }
  /** The parent has given up the keys. */
  | { readonly _tag: 'Given'; readonly group: number }
  /** The group has begun its history, and serves its keys. */
  | { readonly _tag: 'Held'; readonly group: number }
  | CopyReport
  /** Group 0 has these users and roles. */
  | ({ readonly _tag: 'Users'; readonly group: typeof rootGroup } & MapUsers)
  /** This edition of them counts in the group. */
  | { readonly _tag: 'UsersTaken'; readonly group: number; readonly edition: number }

/** The replica whose leader has made a report. The reports that releases before 0.9.0 have logged lack it. */
export interface Reporter {
  readonly by?: { readonly group: number; readonly machine: string }
}

/**
 * Former members of a recovered group may find a majority again, and their terms may be any. So no word of theirs
 * counts.
 */
const isOfStaleLeader = (map: ShardMap, report: Report & Reporter): boolean => {
  const by = report._tag === 'Settled' ? { group: report.group, machine: report.leader } : report.by
  return map.groups.some((group) => group.group === by?.group && isStale(group, by.machine))
}

/** The map after a report. The same map if it changes nothing. */
export const reported = (map: ShardMap, report: Report & Reporter): ShardMap => {
  if (isOfStaleLeader(map, report)) return map
  if (report._tag === 'Users') {
    const { edition, request } = report
    return edition > (map.users?.edition ?? 0) ? { ...map, users: { edition, request } } : map
  }
  if (report._tag === 'Copying' || report._tag === 'Deleted' || report._tag === 'CalledOff') return copyReported(map, report)
  const group = groupIn(map, report.group)
  const next = group === undefined ? null : groupAfter(group, report)
  return next === null ? map : withGroup(map, next)
}

/** Null if it changes nothing. */
const groupAfter = (group: ShardGroup, report: Exclude<Report, { _tag: 'Users' } | CopyReport>): ShardGroup | null => {
  switch (report._tag) {
    case 'Ready': {
      const { machine, epoch } = report
      // A machine with an older map may learn next that it is to delete this replica.
      const isNew = epoch >= group.wantedAt && group.wanted.includes(machine) && group.replicas[machine] === undefined
      return isNew ? { ...group, replicas: { ...group.replicas, [machine]: 'Ready' } } : null
    }
    case 'Settled':
      return isOlder(report, group.toldAt) ? null : settled(group, report)
    case 'Discarded': {
      const { term, stale } = group.refounded ?? { term: 0, stale: [] }
      const others = stale.filter((machine) => machine !== report.machine)
      return term === report.term && others.length < stale.length ? { ...group, refounded: { term, stale: others } } : null
    }
    case 'Given':
      return group.keys === 'Wanted' ? { ...group, keys: 'Given' } : null
    case 'Held':
      return group.keys === 'Given' ? { ...group, keys: 'Held' } : null
    case 'UsersTaken':
      return report.edition > (group.users ?? 0) ? { ...group, users: report.edition } : null
  }
}

/**
 * A replica that is neither wanted nor a member is forgotten. Its machine then deletes it, so no leader may add it any
 * more. It stays if this leader may still want it. A later leader reads the map first, because a new term changes it.
 */
const settled = (group: ShardGroup, { leader, term, index, members, epoch }: Extract<Report, { _tag: 'Settled' }>): ShardGroup | null => {
  const { wanted, replicas } = group
  const mayBeAdded = (machine: string): boolean => wanted.includes(machine) || (replicas[machine] === 'Ready' && epoch < group.wantedAt)
  const others = Object.keys(replicas).filter((machine) => mayBeAdded(machine) && !members.includes(machine))
  const next = Object.fromEntries<ReplicaStage>([
    ...members.map((machine) => [machine, 'Member'] as const),
    ...others.map((machine) => [machine, 'Ready'] as const),
  ])
  const isSame =
    leader === group.leader &&
    term === group.toldAt.term &&
    Object.keys(next).length === Object.keys(replicas).length &&
    Object.keys(next).every((machine) => next[machine] === replicas[machine])
  return isSame ? null : { ...group, leader, replicas: next, toldAt: { term, index } }
}

const isOlder = (a: ShardGroup['toldAt'], b: ShardGroup['toldAt']): boolean => a.term < b.term || (a.term === b.term && a.index < b.index)
