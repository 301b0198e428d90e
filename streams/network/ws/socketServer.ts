import type { Server } from 'node:http'
import type { Duplex } from 'node:stream'
import { type ServerOptions, WebSocketServer } from 'ws'
import { realClock } from '../../base/time/clock.js'
import { isOnlyListener, joinServer, offersWebSocket } from './otherUpgrades.js'

/** How long another part of the program may take to answer a request that is not for us. */
const othersMs = 10_000

/** WebSockets at one path of an HTTP server. Other paths and other protocols are left to other parts of the program. */
export class SocketServer extends WebSocketServer {
  readonly #leave: () => void

  constructor(options: ServerOptions & { readonly server: Server }) {
    super(options)
    this.#leave = joinServer(options.server)
  }

  override close(...done: Parameters<WebSocketServer['close']>): void {
    this.#leave()
    super.close(...done)
  }

  override handleUpgrade(...[req, socket, head, take]: Parameters<WebSocketServer['handleUpgrade']>): void {
    if (!offersWebSocket(req)) return
    if (this.shouldHandle(req) === true) return super.handleUpgrade(req, socket, head, take)
    const isAlone = isOnlyListener(this.options.server as Server)
    const { bytesWritten } = req.socket
    // Without a listener, a client that leaves would end the process.
    socket.on('error', () => socket.destroy())
    const waiting = realClock.schedule(() => req.socket.bytesWritten === bytesWritten && refuse(socket), isAlone ? 0 : othersMs)
    socket.on('close', () => waiting.unsubscribe())
  }
}

/** Without an answer, the connection would stay for ever. */
const refuse = (socket: Duplex): void => {
  if (socket.writable) socket.end('HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\n', () => socket.destroy())
}
