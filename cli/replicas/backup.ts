import * as t from 'io-ts'
import { contentsIn, maxBackupBytes, summaryOf, tooLarge } from '../../streams/open/backup/format.js'
import { inMemory, inPieces } from '../../streams/raft/storage/disk/largeBytes.js'
import { backupCommand, backupMs } from '../client/savingBackup.js'
import { refusedBy } from '../commandError.js'
import { described, refusing } from '../server/replicaBackup.js'
import { ask } from './ask.js'
import { withCluster } from './cluster.js'
import { followersFirst } from './status.js'

/** `rxraft backup FILE --replicas`. The backup passes through the memory, as it does at the replica. */
export const backup = backupCommand((call, name, use) => {
  const pieces: Buffer[] = []
  let bytes = 0
  const onOutput = (piece: Buffer): Promise<null> => {
    pieces.push(piece)
    return (bytes += piece.length) > maxBackupBytes ? Promise.reject(tooLarge()) : Promise.resolve(null)
  }
  const onResult = (): ReturnType<typeof use> => {
    const file = inMemory(Buffer.concat(pieces.splice(0)))
    const summary = summaryOf(contentsIn(file))
    return use({ pieces: inPieces(file), details: { ...summary, bytes }, text: described(name, summary) })
  }
  const question = { request: { _tag: 'Backup' }, timeoutMs: backupMs, onOutput, result: t.unknown, onResult } as const
  return refusing(name, () => withCluster(call, async (cluster) => ask(await followersFirst(cluster), question))).catch(refusedBy)
})
