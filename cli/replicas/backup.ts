import * as t from 'io-ts'
import { maxBackupBytes, tooLarge } from '../../streams/replica/backup/format.js'
import { inMemory } from '../../streams/storage/disk/largeBytes.js'
import { backupCommand, backupMs } from '../client/savingBackup.js'
import { refusedBy } from '../commandError.js'
import { done, type CliOutcome } from '../outcome.js'
import { checkReplicaBackup, refusing } from '../server/replicaBackup.js'
import { ask, type Question } from './ask.js'
import { type Cluster, withCluster } from './cluster.js'
import { followersFirst } from './status.js'

/** `rxraft backup FILE --replicas`. The backup passes through the memory, as it does at the replica. */
export const backup = backupCommand((call, name, use) => {
  const pieces: Buffer[] = []
  let bytes = 0
  const onOutput = (piece: Buffer): Promise<null> => {
    pieces.push(piece)
    return (bytes += piece.length) > maxBackupBytes ? Promise.reject(tooLarge()) : Promise.resolve(null)
  }
  const take = (cluster: Cluster): Promise<CliOutcome> => {
    const onResult = async (): Promise<CliOutcome> => {
      const outcome = await use(checkReplicaBackup(name, inMemory(Buffer.concat(pieces.splice(0)))))
      // The backup is good without this report.
      if (outcome._tag === 'Done') await ask(cluster, saved)
      return outcome
    }
    return ask(cluster, { request: { _tag: 'Backup' }, timeoutMs: backupMs, onOutput, result: t.unknown, onResult })
  }
  return refusing(name, () => withCluster(call, (cluster) => followersFirst(cluster).then(take))).catch(refusedBy)
})

const saved: Question<unknown> = { request: { _tag: 'BackupSaved' }, timeoutMs: 10_000, result: t.unknown, onResult: () => done() }
