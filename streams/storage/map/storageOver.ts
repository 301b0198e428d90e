import { map, of, type SchedulerLike } from 'rxjs'
import { fn, must, optional, scheduler } from '../../../src/options/checks.js'
import { checked } from '../../../src/options/given.js'
import { type Configuration, noMembers } from '../../../src/raft/state/configuration.js'
import type { Awaitable } from '../../base/rx/awaited.js'
import { clockOf, defaultClock } from '../../base/time/defaultClock.js'
import { configurationOf } from '../configurationOf.js'
import { refuse } from '../refuse.js'
import type { Storage, StorageError } from '../storage.js'
import { MapDatabase } from './mapDatabase.js'
import type { OrderedMap } from './orderedMap.js'
import { replicaIn } from './replicaMap.js'

/** The options of `storageOver`. */
export interface StorageOverOptions {
  /** The name of the database, for messages. Leave out any password. */
  readonly name: string
  /**
   * Connects to the map, and creates it if it is missing. Each start of a server calls it once. It has no time limit,
   * but the log says after ten seconds that it still waits.
   */
  readonly open: () => Awaitable<OrderedMap>
  /**
   * The first voters, which `createRaft` needs for a new map. A server that joins a running cluster has `[]`. Under
   * `openRaft` and `openStore` a new map begins without members, and `peers` names the founders. Default: none, so
   * `createRaft` refuses a new map as `NotBootstrapped`.
   */
  readonly cluster?: ReadonlyArray<string> | Configuration | undefined
  /** The clock for its timers, for tests in virtual time. Default: real time. */
  readonly scheduler?: SchedulerLike | undefined
}

/** A storage that `storageOver` has made. `openRaft`, `openStore` and `restoreReplica` take no other. */
export interface MapStorage extends Storage {
  readonly _tag: 'MapStorage'
  /** @internal */
  readonly database: MapDatabase
}

/**
 * Makes a storage from an ordered map of bytes with an atomic, durable batch (docs/sinks.md). The library adds
 * indexes, checksums, the incarnation, runs and snapshots. A server that opens the map stops the one before it as
 * `Locked`. Throws `InvalidOption`.
 *
 * A map belongs to one replica, and refuses any other. A map that was emptied gets a new incarnation, so its server
 * cannot vote twice.
 *
 * @example
 * const inTable = (table: string, connect: (table: string) => Promise<OrderedMap>) =>
 *   storageOver({ name: table, open: () => connect(table), cluster: ['n1', 'n2', 'n3'] })
 */
export const storageOver = (options: StorageOverOptions): MapStorage => {
  const isName = must('a string that is not empty', (value) => typeof value === 'string' && value !== '')
  const isCluster = optional((_, value) => void configurationOf(value as Configuration))
  const { name, open, cluster, ...given } = checked(
    options,
    {},
    { name: isName, open: fn, cluster: isCluster, scheduler: optional(scheduler) },
  )
  const database = new MapDatabase(name, open, clockOf(given.scheduler ?? defaultClock))
  const storage = database.storage(cluster === undefined ? noMembers : configurationOf(cluster), (records, isNew) => {
    if (!isNew) return replicaIn(records, name).pipe(map(() => []))
    return cluster === undefined ? refuse(needsCluster(name)) : of([])
  })
  return { _tag: 'MapStorage', ...storage, database }
}

const needsCluster = (name: string): StorageError => ({
  _tag: 'NotBootstrapped',
  message: `The database ${name} is empty. Give \`storageOver\` the first voters in \`cluster\`, or [] to join a running cluster.`,
})
