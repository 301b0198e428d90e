import { either } from 'fp-ts'
import { decodeRequest } from '../../src/kv/requestCodec.js'
import type { Log } from '../../src/raft/state/log.js'
import { storageError } from '../../streams/raft/storage/disk/errors.js'
import type { OpenStorage } from '../../streams/raft/storage/storage.js'

/** A log is judged by so many commands at its start. */
const judgedCommands = 16

/**
 * Throws if a storage holds the log of another program. The first leader of the key/value store would add its version
 * to that log, and the program would refuse it from then on.
 */
export const refuseForeignLog = ({ recovered, path = 'The data directory' }: OpenStorage): void => {
  if (!isForeign(recovered.log)) return
  const message = `${path} holds the log of another program, such as one that calls openStore, and no key/value store. Its log was not changed. Give this server a directory of its own with --data.`
  throw storageError('WrongIdentity', message) as unknown as Error
}

/** A log after a snapshot needs no judgement: the store refuses a foreign snapshot. */
const isForeign = (log: Log): boolean => {
  if (log.base.index > 0) return false
  let commands = 0
  for (const { kind, command } of log) {
    if (kind !== 'command') continue
    if (either.isRight(decodeRequest(command))) return false
    if (++commands === judgedCommands) break
  }
  return commands > 0
}
