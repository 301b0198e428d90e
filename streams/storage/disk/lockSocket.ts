import { once } from 'node:events'
import { chmodSync, closeSync, openSync, readdirSync, statSync, unlinkSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { attempt, hasCode, isFull } from './errors.js'
import { fileMode } from './handles.js'
import { isLockSocket } from './layout.js'

/*
 * The holder of a lock listens on a Unix socket in the data directory. The kernel answers for it, also to another
 * container, and also while the holder is paused or busy. It refuses a connection as soon as the holder has died.
 *
 * Only Linux has this socket. Other systems also refuse a connection if too many wait, as they do at a paused holder.
 */

const hasSockets = (): boolean => process.platform === 'linux'

const maxAddressBytes = 107

/** A path that is too long for the address of a socket leads through the open directory instead. */
const addressOf = (directory: string, fd: number, name: string): string => {
  const path = join(directory, name)
  return Buffer.byteLength(path) <= maxAddressBytes ? path : `/proc/self/fd/${fd}/${name}`
}

/** Listens until the result is called, which removes the socket. Null if this file system has no sockets. */
export const listenIn = async (directory: string, name: string): Promise<(() => void) | null> => {
  if (!hasSockets()) return null
  const fd = openSync(directory, 'r')
  const server = createServer((caller) => caller.destroy()).unref()
  const close = (): void => {
    server.close() // This removes the socket by its address, which may need the open directory.
    closeSync(fd)
  }
  try {
    // Without `exclusive`, the primary process of Node's cluster mode would listen in place of its worker.
    await once(server.listen({ path: addressOf(directory, fd, name), exclusive: true }), 'listening')
    statSync(join(directory, name)) // A sandbox may listen without making a file.
  } catch (error) {
    close()
    if (isFull(error) || hasCode(error, 'EMFILE', 'ENFILE')) throw error
    return null
  }
  server.on('error', () => undefined) // A caller that was not accepted has had its answer from the kernel.
  attempt(() => chmodSync(join(directory, name), fileMode))
  return close
}

/** `Forbidden`: this process may not ask, as under SELinux, or in a service that may open no Unix socket. */
export type SocketState = 'Listening' | 'Dead' | 'Missing' | 'Forbidden'

/** Only a refusal proves a death. A paused holder with a full backlog gives `EAGAIN`. */
export const probe = async (directory: string, name: string): Promise<SocketState> => {
  if (!hasSockets()) return 'Missing'
  const fd = openSync(directory, 'r')
  try {
    const socket = connect(addressOf(directory, fd, name))
    await once(socket, 'connect')
    socket.destroy()
    return 'Listening'
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return 'Missing'
    if (hasCode(error, 'EAFNOSUPPORT', 'EACCES', 'EPERM')) return 'Forbidden'
    return hasCode(error, 'ECONNREFUSED') ? 'Dead' : 'Listening'
  } finally {
    closeSync(fd)
  }
}

/** Removes the sockets that killed processes have left. */
export const removeDeadSockets = async (directory: string, own: string): Promise<void> => {
  for (const name of readdirSync(directory).filter((found) => isLockSocket(found) && found !== own))
    if ((await probe(directory, name)) === 'Dead') attempt(() => unlinkSync(join(directory, name)))
}
