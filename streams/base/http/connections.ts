import type { Server, Socket } from 'node:net'
import type { Listener } from './listenerLimits.js'
import { spareFiles } from './openFiles.js'

/** The bounds, and what counts the connections. */
export interface BoundedConnections {
  readonly options: Pick<Listener['options'], 'maxConnections' | 'maxConnectionsPerAddress'>
  readonly counted: Pick<Listener['counted'], 'connections' | 'connectionsRefused'>
}

/**
 * Bounds the connections of a server: in all, from one address, and by the files that the process may open. The next
 * one is closed at once, and counted.
 */
export const boundConnections = (server: Server, { options, counted }: BoundedConnections): void => {
  const byAddress = new Map<string, number>()
  const hasSpareFiles = spareFiles()

  const onConnection = (socket: Socket): void => {
    const address = socket.remoteAddress ?? ''
    const already = byAddress.get(address) ?? 0
    const bound = already >= options.maxConnectionsPerAddress ? 'maxConnectionsPerAddress' : hasSpareFiles() ? null : 'openFiles'
    if (bound !== null) {
      counted.connectionsRefused[bound]++
      socket.destroy()
      return
    }
    byAddress.set(address, already + 1)
    counted.connections++
    socket.once('close', () => {
      counted.connections--
      const left = (byAddress.get(address) ?? 1) - 1
      if (left > 0) byAddress.set(address, left)
      else byAddress.delete(address)
    })
  }

  server.maxConnections = options.maxConnections
  server.on('drop', () => counted.connectionsRefused.maxConnections++)
  server.on('connection', onConnection)
}
