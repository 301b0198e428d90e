import { createHash } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { either } from 'fp-ts'
import { lastValueFrom } from 'rxjs'
import { endHistory } from '../../src/products/kv/histories.js'
import { historyId } from '../../src/products/kv/ids.js'
import { unlimited } from '../../src/products/kv/limits.js'
import { rootGroup } from '../../src/products/kv/part.js'
import { checkedBody, snapshotPieces } from '../../src/products/kv/snapshot.js'
import type { KvStore } from '../../src/products/kv/store.js'
import { logIndex } from '../../src/raft/ids.js'
import type { Simple } from '../../src/raft/state/configuration.js'
import { oldestPeerVersion } from '../../src/raft/state/version.js'
import { groupIn, mapGroup, type ShardMap } from '../../src/products/kv/shards/map.js'
import { mapWith, shardIn } from '../../src/products/kv/shards/restored.js'
import { isReplicaBackup } from '../../streams/replica/backup/format.js'
import { firstMap } from '../../streams/products/kv/shards/firstMap.js'
import { type BootstrapWith, bootstrapWith, type FirstSnapshot } from '../../streams/storage/disk/bootstrapWith.js'
import { stateDirectory } from '../../streams/storage/disk/layout.js'
import { checkBackup, damaged, openBackup, type SavedGroup, withoutSpace } from '../client/backupFile.js'
import { backupDetails, backupText } from '../client/backupText.js'
import { type Scratch, withScratch } from '../client/scratch.js'
import type { Command, CommandCall } from '../command.js'
import { refusedBy } from '../commandError.js'
import type { Peer } from '../config/peer.js'
import { done, type CliOutcome } from '../outcome.js'
import { clusterNameOf, configurationOf } from '../server/directories.js'
import { membershipOf } from '../server/member.js'
import { restoreReplicaBackup } from '../server/replicaBackup.js'
import { size } from '../view/format.js'
import { listed } from '../view/directory.js'

/** `rxraft restore FILE`: the data directory of a server whose cluster begins with a backup. */
export const restore: Command = (call) => withScratch(call.io, (scratch) => restoreWith(call, scratch))

const restoreWith = async ({ args: [name = ''], settings }: CommandCall, scratch: Scratch): Promise<CliOutcome> => {
  const file = await openBackup(name, scratch)
  if (either.isRight(file) && isReplicaBackup(file.right)) return restoreReplicaBackup(name, file.right, settings)
  const membership = membershipOf(settings)
  if (either.isLeft(membership)) return membership.left
  if (either.isLeft(file)) return file.left
  const backup = await checkBackup(name, file.right, scratch, 'values')
  if (either.isLeft(backup)) return backup.left
  const { groups } = backup.right
  const digests = groups.map(({ store }) => digestOf(endHistory(store), scratch))
  const { self, peers, directory } = membership.right
  const clusterId = restoredName(settings.cluster ?? 'restored', digests, peers)
  const shards = groups.slice(1).map(({ group, prefix }) => ({ group, prefix }))
  const machines = peers.map(({ id }) => id)
  const map = shards.length === 0 ? either.right(null) : mapWith(machines, shards)
  if (either.isLeft(map)) return damaged(name, map.left)
  const beginning = { groups, scratch, clusterId, map: map.right, wallMs: Date.now() }
  try {
    const options = {
      id: self.id,
      clusterId,
      configuration: membersIn(peers),
      ...(await contents(beginning, self, peers)),
    }
    const { id, incarnation } = await lastValueFrom(bootstrapWith(directory, options))
    // A store without a limit may not fit into the memory. A server keeps it on the disk if it finds this directory.
    if (groups[0]!.store.limits.maxLiveBytes === unlimited) await mkdir(stateDirectory(directory), { mode: 0o700 })
    const details = { id, cluster: clusterId, incarnation, directory, ...backupDetails(backup.right) }
    return done(details, `${backupText(name, backup.right)}\n${made(directory, clusterId, id, peers)}`)
  } catch (error) {
    return error instanceof Error && 'code' in error ? withoutSpace(name, scratch, error) : refusedBy(error)
  }
}

interface Beginning {
  readonly groups: ReadonlyArray<SavedGroup>
  readonly scratch: Scratch
  readonly clusterId: string
  /** Null: the store has no shards. */
  readonly map: ShardMap | null
  /** Each machine restores at its own time. The latest one wins the first election, and all others get its store. */
  readonly wallMs: number
}

/** Group 0 is on each machine, as in any new store. The other groups are where the map has them. */
const contents = async (
  beginning: Beginning,
  { id }: Peer,
  peers: ReadonlyArray<Peer>,
): Promise<Pick<BootstrapWith, 'snapshot' | 'groups'>> => {
  const { map, groups } = beginning
  const snapshot = await snapshotOf(groups[0]!, beginning)
  if (map === null) return { snapshot }
  const here = groups.flatMap((saved) => {
    const { group } = saved
    const { wanted } = groupIn(map, group)!
    const configuration = membersIn(peers.filter((peer) => wanted.includes(peer.id)))
    return group === rootGroup || !wanted.includes(id) ? [] : [{ group, configuration, snapshot: () => snapshotOf(saved, beginning) }]
  })
  return { snapshot, groups: [{ group: mapGroup, configuration: membersIn(peers), snapshot: () => firstMap(map) }, ...here] }
}

/** A group as the new cluster begins with it. All get the users of group 0, since theirs may be newer. */
const snapshotOf = async ({ group, store }: SavedGroup, { groups, scratch, clusterId, map, wallMs }: Beginning): Promise<FirstSnapshot> => {
  const ended = endHistory({ ...store, auth: groups[0]!.store.auth }, map === null ? undefined : shardIn(map, group), wallMs)
  // The first leader of a shard would begin it without the parts that it gave away.
  const begun = map === null ? ended : { ...ended, historyId: historyId(hashOf(`${clusterId} ${group}`).slice(0, 16)) }
  return { index: logIndex(begun.appliedIndex), data: await scratch.keep(snapshotPieces(begun), 'Writing the first snapshot') }
}

/** `digest`, with its progress. */
const digestOf = (store: KvStore, { progress }: Scratch): number => {
  const report = progress('Computing the name of the cluster')
  const pieces = checkedBody(store)
  for (let bytes = 0; ;) {
    const piece = pieces.next()
    if (piece.done === true) return piece.value
    report(size((bytes += piece.value.length)))
  }
}

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex')

/**
 * The digits stand for the backup and the list of servers. Servers of one cluster must begin with the same of both, and
 * servers of different clusters never talk to each other.
 */
const restoredName = (name: string, digests: ReadonlyArray<number>, peers: ReadonlyArray<Peer>): string =>
  `${name.slice(0, 55)}-${hashOf(`${digests.join()} ${clusterNameOf(peers)}`).slice(0, 8)}`

const made = (directory: string, cluster: string, id: string, peers: ReadonlyArray<Peer>): string => {
  const others = peers.flatMap((peer) => (peer.id === id ? [] : [peer.id]))
  const together =
    others.length === 0
      ? ''
      : `Restore ${listed(others)} too, from the same file and with the same --peers: the first election needs all of them.\n`
  return `${directory} is ${id} of the new cluster ${cluster}. Now: rxraft serve --id ${id} --cluster ${cluster} --peers … --data ${directory}\n${together}`
}

/**
 * The backup names no cluster version, so the last release must be able to open the result. The first leader raises it.
 */
const membersIn = (peers: ReadonlyArray<Peer>): Simple => ({ ...configurationOf(peers), version: oldestPeerVersion })
