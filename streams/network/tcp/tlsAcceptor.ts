import type { Socket } from 'node:net'
import { createServer, type Server, type TlsOptions } from 'node:tls'
import { Observable, type Subscriber } from 'rxjs'

export const minVersion = 'TLSv1.3'

/** Adds TLS to accepted connections. It does not listen itself. */
export class TlsAcceptor {
  readonly server: Server
  /** The accepted connections whose TLS handshake is not over. */
  private readonly waiting = new Map<string, Subscriber<Socket>>()

  /** `failure` is the sentence for a handshake that fails. */
  constructor(options: TlsOptions, failure: string) {
    this.server = createServer({ ...options, minVersion })
    this.server.on('secureConnection', (socket) => this.waiting.get(endsOf(socket))?.next(socket))
    this.server.on('tlsClientError', (error, socket) =>
      this.waiting.get(endsOf(socket))?.error(new Error(`${failure} (${error.message.trim()})`)),
    )
  }

  accept(accepted: Socket): Observable<Socket> {
    return new Observable((subscriber) => {
      const ends = endsOf(accepted)
      this.waiting.set(ends, subscriber)
      this.server.emit('connection', accepted)
      return () => this.waiting.delete(ends)
    })
  }
}

/** A TCP connection is known by its two ends. */
const endsOf = ({ remoteAddress, remotePort, localAddress }: Socket): string => `${remoteAddress} ${remotePort} ${localAddress}`
