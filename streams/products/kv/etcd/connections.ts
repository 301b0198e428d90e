import { createServer as createHttp, type Server as HttpServer } from 'node:http'
import { createServer as createPlain, type Server, type Socket } from 'node:net'
import { createServer as createSecure, Server as SecureServer } from 'node:tls'
import { interval, type SchedulerLike, type Subscription } from 'rxjs'
import type { ServerMaker } from '../../../base/http/ends.js'
import { Connection, type ConnectionOptions } from './http2/connection.js'
import type { Stream } from './http2/stream.js'

/** The client's order counts: `fetch` wants JSON and offers HTTP/1.1 first, and a proxy for gRPC HTTP/2. */
const firstChoice = ({ protocols }: { readonly protocols: ReadonlyArray<string> }): string | undefined =>
  protocols.find((protocol) => protocol === 'h2' || protocol === 'http/1.1')

/** Takes the connections of etcd's clients. */
export const etcdListener: ServerMaker<Server> = {
  plain: () => createPlain({ noDelay: true }),
  secure: (tls) => createSecure({ ...tls, noDelay: true, ALPNCallback: firstChoice }),
}

/** One port for both versions of HTTP: 2 is for gRPC, and 1.1 for JSON. */
export interface Connections {
  readonly http: HttpServer
  /** Ends each connection when its requests are answered. */
  readonly close: () => void
  /** Breaks all connections. */
  readonly destroy: () => void
}

/** The time limit for the first bytes of a connection, and for the headers of a request. */
export const headersTimeoutMs = 10_000

/** The interval of pings. A client that has not answered one by the next has left. */
const pingMs = 60_000

/** Ends a connection whose client answers no ping: it may have lost its power, and would never say that it has left. */
const endIfSilent = (connection: Connection, scheduler: SchedulerLike): Subscription =>
  interval(pingMs, scheduler).subscribe(() => {
    if (connection.isAsked) connection.destroy()
    else connection.ping()
  })

export interface ConnectionsOptions extends Pick<ConnectionOptions, 'onStreamEnd' | 'maxStreams'> {
  readonly scheduler: SchedulerLike
  /** Takes the calls of gRPC, with their clients. */
  readonly onStream: (stream: Stream, client: Socket) => void
}

/** The connections that a listener accepts. */
export const connectionsOf = (server: Server, { scheduler, onStream, ...options }: ConnectionsOptions): Connections => {
  const http = createHttp({ headersTimeout: headersTimeoutMs })
  const sockets = new Set<Socket>()
  const silent = new Set<Socket>()
  const connections = new Set<Connection>()
  const beginGrpc = (socket: Socket): void => {
    const connection = new Connection(socket, {
      ...options,
      onStream: (stream) => onStream(stream, socket),
      now: () => scheduler.now(),
    })
    connections.add(connection)
    const asking = endIfSilent(connection, scheduler)
    socket.on('close', () => {
      connections.delete(connection)
      asking.unsubscribe()
    })
  }
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.on('close', () => sockets.delete(socket))
  })
  server.on(server instanceof SecureServer ? 'secureConnection' : 'connection', (socket: Socket) => {
    silent.add(socket)
    firstBytes(socket, (bytes) => {
      silent.delete(socket)
      // Every client of HTTP/2 begins with these letters, in one piece with more.
      if (bytes?.toString('latin1', 0, 3) === 'PRI') beginGrpc(socket)
      else if (bytes !== null) http.emit('connection', socket)
    })
  })
  // It never listens itself, and would not look at its time limits.
  server.on('listening', () => http.emit('listening'))
  return {
    http,
    close: () => {
      for (const connection of connections) connection.close()
      for (const socket of silent) socket.destroy()
      http.close()
    },
    destroy: () => {
      http.close()
      for (const connection of connections) connection.destroy()
      for (const socket of sockets) socket.destroy()
    },
  }
}

/** Calls `then` with the first bytes, which stay to be read; null if there are none. */
const firstBytes = (socket: Socket, then: (bytes: Buffer | null) => void): void => {
  const end = (bytes: Buffer | null): void => {
    socket.setTimeout(0)
    socket.off('readable', read).off('timeout', giveUp).off('error', giveUp).off('close', giveUp)
    then(bytes)
  }
  const giveUp = (): void => {
    socket.on('error', () => undefined).destroy()
    end(null)
  }
  const read = (): void => {
    const bytes = socket.read() as Buffer | null
    if (bytes === null) return
    socket.unshift(bytes)
    end(bytes)
  }
  socket.setTimeout(headersTimeoutMs)
  socket.on('readable', read).on('timeout', giveUp).on('error', giveUp).on('close', giveUp)
}
