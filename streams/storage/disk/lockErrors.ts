import { pid } from 'node:process'
import type { StorageError } from '../storage.js'
import { storageError } from './errors.js'
import { type Holder, runsHere } from './lockHolder.js'

const stopIt = 'Stop that one first, or give this server a data directory of its own.'

/** For a holder that is alive. */
export const heldBy = (lock: string, holder: Holder): StorageError =>
  storageError(
    'Locked',
    runsHere(holder)
      ? `${lock} is held by ${holder.pid === pid ? 'this process' : 'the process'} with id ${holder.pid}. ${stopIt}${staleAdvice(lock, holder)}`
      : `${lock} is held by a process in another container or on another machine, which has the id ${holder.pid} there. ${stopIt}`,
  )

/** Without the start of the holder, its id may belong to any program by now. */
const staleAdvice = (lock: string, { startedAt }: Holder): string =>
  startedAt === null
    ? ` If that process runs no server on this directory, as after a restart of the machine, leave it alone and delete ${lock}.`
    : ''

export const justTaken = (lock: string): StorageError =>
  storageError('Locked', `${lock} has just been taken by another process. Each server needs a data directory of its own.`)

export const ofAnotherUser = (lock: string): StorageError =>
  storageError(
    'Unreadable',
    `${lock} is owned by another user, and this user has no permission to read it. Stop that user's server if it still runs. Then give the data directory back to this user with \`chown -R\`.`,
  )

export const lost = (lock: string): StorageError =>
  storageError(
    'StorageFailed',
    `${lock} or its socket was deleted or taken over while the server ran, so nothing more is written. Make sure that no other process or machine uses this data directory, and then start the server again.`,
  )
