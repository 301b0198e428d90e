import { createReadStream } from 'node:fs'
import { concat, concatMap, lastValueFrom, type Observable, of } from 'rxjs'
import type { ClusterRecord } from '../../../src/raft/autopilot/clusterRecord.js'
import { snapshotRef } from '../../../src/raft/ids.js'
import { votersOnly } from '../../../src/raft/state/configuration.js'
import { logFrom } from '../../../src/raft/state/chunkedLog.js'
import { versionOfCopy } from '../../../src/raft/state/version.js'
import { isBytes } from '../../../src/values/plain.js'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { checkNames } from '../../../src/options/names.js'
import { writeClusterRecord } from '../../storage/disk/clusterFile.js'
import { copyInto, type CopySource } from '../../storage/copyInto.js'
import { termOfNewHistory } from '../../storage/recoveredTerm.js'
import { messageOf } from '../../storage/disk/errors.js'
import { nodeFileSystem } from '../../storage/disk/fileSystem.js'
import { newIdentity } from '../../storage/disk/bootstrap.js'
import { inMemory, type LargeBytes } from '../../storage/disk/largeBytes.js'
import { makeFilled } from '../../storage/disk/makeFilled.js'
import { randomHex } from '../../storage/disk/randomHex.js'
import { fillMap } from '../../storage/map/replicaMap.js'
import type { OpenStorage } from '../../storage/storage.js'
import { directoryIn, type ReplicaOptions } from '../options.js'
import { BackupError, type BackupSummary, contentsIn, maxBackupBytes, summaryOf, tooLarge } from './format.js'

/** The replica that gets a backup, and its directory or its own storage, which must be missing or empty. */
export type RestoreOptions = Pick<ReplicaOptions, 'id' | 'data' | 'storage'>

/**
 * Creates the data directory of one replica from a backup, which is a path, bytes or a stream. Open that replica as
 * always, and start the others with empty directories, so that they join it. Each call begins a new cluster, so restore
 * only one replica, and never in a start script. With `storage`, it fills that in place of a directory. Rejects with
 * `BackupError` or `InvalidOption`.
 *
 * @example
 * await restoreReplica('monday.backup', { id: 'n1', data: '/data' })
 */
export const restoreReplica = async (
  backup: string | Uint8Array | AsyncIterable<Uint8Array>,
  options: RestoreOptions,
): Promise<BackupSummary> => {
  checkNames(options, ['id', 'data', 'storage'])
  directoryIn(options)
  return restoreFrom(inMemory(await bytesOf(backup)), options)
}

/** The same for a backup that is open. */
export const restoreFrom = async (file: LargeBytes, options: RestoreOptions, fileSystem = nodeFileSystem): Promise<BackupSummary> => {
  const { id, data } = directoryIn(options)
  const contents = contentsIn(file)
  const { cluster, base, snapshot, entries, stateMachineVersion, clusterVersion } = contents
  const version = versionOfCopy(clusterVersion)
  const configuration = { ...votersOnly([id]), version, ...(stateMachineVersion > 1 && { stateMachineVersion }) }
  const log = logFrom({ ...base, configuration }, entries)
  const source: CopySource = {
    recovered: { log, commitIndex: log.lastIndex, snapshot: base.index === 0 ? null : { ref: snapshotRef(1), size: snapshot.length } },
    snapshots: { read: (_ref, offset, maxBytes) => of(snapshot.subarray(offset, offset + maxBytes)) },
  }
  const clusterId = `${cluster}-${randomHex(16)}`
  const fill = (target: OpenStorage): Observable<ClusterRecord> =>
    concat(
      copyInto(target, source, configuration, [], termOfNewHistory(log.lastTerm, clusterId)),
      of({ founding: { clusterId, founders: [{ id, incarnation: target.recovered.incarnation! }] }, expelled: [] }),
    )
  const fillDirectory = (path: string): Observable<unknown> => {
    const withRecord = (disk: OpenStorage) => fill(disk).pipe(concatMap((record) => writeClusterRecord(path, record, fileSystem)))
    return makeFilled(path, newIdentity({ id, clusterId: cluster }), configuration, withRecord, fileSystem)
  }
  const { storage } = options
  await lastValueFrom(storage === undefined ? fillDirectory(data!) : fillMap(storage.database, { id, cluster }, configuration, fill)).catch(
    (cause: unknown) => {
      throw new BackupError(`The backup was not restored. ${messageOf(cause)}`, { cause })
    },
  )
  return summaryOf(contents)
}

export const bytesOf = async (backup: unknown): Promise<Uint8Array> => {
  if (ArrayBuffer.isView(backup)) return new Uint8Array(backup.buffer, backup.byteOffset, backup.byteLength)
  const stream: unknown = typeof backup === 'string' ? createReadStream(backup) : backup
  if (typeof stream !== 'object' || stream === null || !(Symbol.asyncIterator in stream))
    throw new InvalidOption('backup', 'must be a path, bytes, or a stream of bytes')
  const pieces: Uint8Array[] = []
  let size = 0
  try {
    for await (const piece of stream as AsyncIterable<unknown>) {
      if (!isBytes(piece)) throw new TypeError('its stream gives no bytes. Open it without an encoding.')
      if ((size += piece.length) > maxBackupBytes) throw tooLarge()
      pieces.push(piece)
    }
    return Buffer.concat(pieces)
  } catch (cause) {
    throw new BackupError(`The backup cannot be read: ${messageOf(cause)}`, { cause })
  }
}
