import * as t from 'io-ts'
import { concat, concatMap, defer, from, map, type Observable, of, take } from 'rxjs'
import { ClusterRecord, noCluster } from '../../../src/raft/autopilot/clusterRecord.js'
import { type Configuration, noMembers } from '../../../src/raft/state/configuration.js'
import type { ClusterRecordStorage } from '../clusterRecord.js'
import { damagedIn } from '../records/errors.js'
import { putJson, unsealJson } from '../records/record.js'
import type { Records, RecordWrite } from '../records/records.js'
import { refuse } from '../refuse.js'
import type { OpenStorage, Storage, StorageError } from '../storage.js'
import { wrongIdentity } from './errors.js'
import type { Admit, MapDatabase } from './mapDatabase.js'

/* The map of a replica that bootstraps or joins its cluster by itself. It has the record `replica`. */

/** The names of a replica and of its cluster. */
export interface ReplicaNames {
  readonly id: string
  readonly cluster: string
}

/** `record` is null until a restore is complete. */
const Replica = t.type({ id: t.string, cluster: t.string, record: t.union([ClusterRecord, t.null]) })
type Replica = ReplicaNames & { readonly record: ClusterRecord }

const replicaRecord = ({ id, cluster }: ReplicaNames, record: ClusterRecord | null): ReadonlyArray<RecordWrite> => [
  putJson('replica', 0, { id, cluster, record }),
]

/** Emits the replica whose map it is, or null. Fails for a map that a restore has left unfinished. */
export const replicaIn = (records: Records, name: string): Observable<Replica | null> =>
  records.get(['replica']).pipe(
    concatMap(([stored]) => {
      if (stored === undefined) return of(null)
      const found = unsealJson('replica', stored, Replica)?.value
      if (found === undefined) return refuse(damagedIn(name)('the name of its replica'))
      return found.record === null ? refuse(unfinished(name)) : of({ ...found, record: found.record })
    }),
  )

/** The log and the founding of a replica. A new map begins without members, and the map of any other is refused. */
export const replicaMap = (
  database: MapDatabase,
  names: ReplicaNames,
  onSlowOpen?: (warning: string) => void,
): { storage: Storage; record: ClusterRecordStorage } => {
  const { name } = database
  let opened: Records
  const admit: Admit = (records, isNew) => {
    opened = records
    if (isNew) return of(replicaRecord(names, noCluster))
    return replicaIn(records, name).pipe(
      concatMap((found) => (found?.id === names.id && found.cluster === names.cluster ? of([]) : refuse(ofAnother(name, found, names)))),
    )
  }
  const record: ClusterRecordStorage = {
    read: () => replicaIn(opened, name).pipe(map((found) => found!.record)),
    write: (next) => opened.change(replicaRecord(names, next)),
  }
  return { storage: database.storage(noMembers, admit, onSlowOpen), record }
}

/**
 * Makes the map of a new cluster that does not begin empty. `fill` writes into it, and emits its founding. That is
 * stored last, so after a crash the map is complete, or it is `NotBootstrapped`.
 */
export const fillMap = (
  database: MapDatabase,
  names: ReplicaNames,
  configuration: Configuration,
  fill: (storage: OpenStorage) => Observable<ClusterRecord>,
): Observable<unknown> => {
  let opened: Records
  const storage = database.storage(configuration, (records, isNew) => {
    opened = records
    return isNew ? of(replicaRecord(names, null)) : refuse(notEmpty(database.name))
  })
  const filled = (open: OpenStorage): Observable<OpenStorage> =>
    concat(fill(open).pipe(concatMap((record) => opened.change(replicaRecord(names, record)))), of(open))
  return defer(() => storage.open()).pipe(
    concatMap(filled),
    take(1),
    concatMap((open) => concat(from(open.close()), of(null))),
  )
}

const ofAnother = (name: string, found: ReplicaNames | null, { id, cluster }: ReplicaNames): StorageError => {
  const owner = found === null ? 'a server of `createRaft`' : `${found.id} of the cluster ${found.cluster}`
  return wrongIdentity(
    `The database ${name} belongs to ${owner}, and this is ${id} of ${cluster}. Nothing was changed. Give each replica a database of its own.`,
  )
}

const notEmpty = (name: string): StorageError =>
  wrongIdentity(`The database ${name} is not empty. Nothing was changed. Name an empty one, or stop its replica and empty it.`)

const unfinished = (name: string): StorageError => ({
  _tag: 'NotBootstrapped',
  message: `A restore into the database ${name} has not finished. Empty that database, and restore again.`,
})
