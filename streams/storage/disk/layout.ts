import { join } from 'node:path'
import { type SnapshotRef, snapshotRef } from '../../../src/raft/ids.js'

/*
 * A data directory:
 *
 *   identity.json         the server it belongs to; written last by `bootstrap`; only its format changes
 *   identity              the same, under a checksum
 *   cluster.json          only with an autopilot: the founding that it belongs to
 *   incarnation           only beside a user's own storage: the storage to which the next four files belong
 *   history.json          the name of the history in a store's archive
 *   ages.json             only at a single voter: the ages of the bases in that archive
 *   restart.snapshot      only at a store: a later state than the log's snapshot, which shortens the next start
 *   wrong-indexes         only after a store has found one: the log index up to which stored indexes are suspect
 *   lock/                 the process that has it open
 *   lock.TOKEN.sock       the socket that shows whether that process is alive
 *   vote                  term, vote and durable marker, in two slots
 *   runs                  the last run of each other server
 *   0000000001.log        the segments of the log; the one with the highest number is being written
 *   0000000007.snapshot   snapshots, each under its number
 *   state/                the store, if it is kept on the disk; streams/products/kv/disk has it
 *   damaged-1f0c9a7e/     files that `rxraft repair` could not move out
 *   unfinished-1f0c9a7e/  files of an `init` that was interrupted
 *   groups/7-1/           the same for the first replica of group 7; what lies beside it belongs to group 0
 *   groups/7-1.removed/   the first replica of group 7 was removed; it is empty
 *   groups/0-2/           the second replica of group 0; the files of the first one are deleted
 */

export const identityFile = (directory: string): string => join(directory, 'identity.json')
/** It is written completely before it gets the name of `identityFile`. */
export const newIdentityFile = (directory: string): string => `${identityFile(directory)}.new`
export const identityCopy = (directory: string): string => join(directory, 'identity')
export const clusterFile = (directory: string): string => join(directory, 'cluster.json')
export const incarnationFile = (directory: string): string => join(directory, 'incarnation')
export const lockPath = (directory: string): string => join(directory, 'lock')
export const lockSocketName = (token: string): string => `lock.${token}.sock`
export const isLockSocket = (name: string): boolean => /^lock\.[0-9a-f]{16}\.sock$/.test(name)
export const voteFile = (directory: string): string => join(directory, 'vote')
export const runsFile = (directory: string): string => join(directory, 'runs')
export const stateDirectory = (directory: string): string => join(directory, 'state')
export const groupsDirectory = (directory: string): string => join(directory, 'groups')
/** `replica` counts from 1: each removal of a group raises it. */
export const replicaDirectory = (directory: string, group: number, replica: number): string =>
  join(groupsDirectory(directory), `${group}-${replica}`)
export const removedReplica = (directory: string, group: number, replica: number): string =>
  `${replicaDirectory(directory, group, replica)}.removed`

/**
 * True for a name in a data directory that does not belong to the server's data: the `lost+found` of a new disk, a
 * folder of files that were set aside, or the socket of a lock.
 */
export const isBesideData = (name: string): boolean => /^(lost\+found|(damaged|unfinished)-[\w-]+)$/.test(name) || isLockSocket(name)

/** True for the name of a file that belongs to the first replica of group 0, and not to the whole data directory. */
export const isOfFirstReplica = (name: string): boolean => /^(\d{10,}\.(log|snapshot)|vote|runs)$/.test(name)

/** The data directory that the directory of a replica lies in. Any other one is a data directory itself. */
export const dataDirectoryOf = (directory: string): string => directory.replace(/[\\/]groups[\\/]\d+-\d+$/, '')

/** Names the history in a store's archive, if that differs from the id of the cluster. */
export const historyFile = (directory: string): string => join(directory, 'history.json')

/** Has the ages of the bases in the archive of a single voter. */
export const agesFile = (directory: string): string => join(directory, 'ages.json')

export const restartSnapshotFile = (directory: string): string => join(directory, 'restart.snapshot')

export const wrongIndexesFile = (directory: string): string => join(directory, 'wrong-indexes')

export const segmentFile = (directory: string, segment: number): string => join(directory, `${String(segment).padStart(10, '0')}.log`)

export const snapshotFile = (directory: string, ref: SnapshotRef): string => join(directory, `${String(ref).padStart(10, '0')}.snapshot`)

/** The numbers of the segments among `names`, ascending. */
export const segmentsAmong = (names: ReadonlyArray<string>): ReadonlyArray<number> =>
  names.flatMap((name) => (/^\d{10}\.log$/.test(name) ? [Number.parseInt(name, 10)] : [])).sort((a, b) => a - b)

/** The refs of the snapshots among `names`, complete or not. */
export const snapshotsAmong = (names: ReadonlyArray<string>): ReadonlyArray<SnapshotRef> =>
  names.flatMap((name) => (/^\d{10,}\.snapshot$/.test(name) ? [snapshotRef(Number.parseInt(name, 10))] : []))

/** The latest replica of a group. */
export interface ReplicaDirectory {
  readonly replica: number
  readonly isHere: boolean
}

/** The latest replica of each group, from the names in `groups/`. A replica that is being made has none of these. */
export const replicasAmong = (names: ReadonlyArray<string>): ReadonlyMap<number, ReplicaDirectory> => {
  const latest = new Map<number, ReplicaDirectory>()
  for (const name of names) {
    const [, group, number, removed] = /^(\d{1,10})-(\d{1,10})(\.removed)?$/.exec(name) ?? []
    const replica = Number(number)
    if (group !== undefined && replica > (latest.get(Number(group))?.replica ?? 0))
      latest.set(Number(group), { replica, isHere: removed === undefined })
  }
  return latest
}
