import type { Server, Socket } from 'node:net'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { devNull } from 'node:os'
import type { Listener } from './listenerLimits.js'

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

/** The number of files and connections that this process may have open. Only Linux reports it, in a file. */
const allowed = (): number => {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity)
  } catch {
    return Infinity
  }
}

/** Kept free for the disk and for connections between servers: a quarter of what is allowed, up to this number. */
const maxKept = 128

/**
 * Decides whether clients may have one more connection. The system gives each new file the lowest free number, so that
 * number says how many are open.
 */
const spareFiles = (limit = allowed()): (() => boolean) => {
  const most = limit - Math.min(maxKept, Math.ceil(limit / 4))
  return () => {
    if (limit === Infinity) return true
    try {
      const next = openSync(devNull, 'r')
      closeSync(next)
      return next <= most
    } catch {
      return false
    }
  }
}
