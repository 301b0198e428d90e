import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2'
import { Observable } from 'rxjs'
import { framed, MessageReader } from '../../../streams/products/kv/etcd/framing.js'
import { Status } from '../../../streams/products/kv/etcd/status.js'

/** A small client of gRPC: it calls methods by their path, with messages as bytes. */
export class GrpcClient {
  private readonly session: ClientHttp2Session

  constructor(port: number) {
    this.session = connect(`http://127.0.0.1:${port}`)
    // Each call fails too, and says why.
    this.session.on('error', () => undefined)
  }

  /** False after the connection has ended. */
  get isOpen(): boolean {
    return !this.session.closed && !this.session.destroyed
  }

  /** The responses of a call, for the user of the token. Fails with a `Status` if the call does. */
  call(path: string, request$: Observable<Uint8Array>, token?: string): Observable<Uint8Array> {
    return new Observable((subscriber) => {
      const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...(token && { token }) }
      const stream = this.session.request(headers, { endStream: false })
      let status = new Status(-1, 'The call ended without a status.')
      const note = (told: IncomingHttpHeaders): void => {
        if (told['grpc-status'] !== undefined)
          status = new Status(Number(told['grpc-status']), decodeURIComponent(told['grpc-message']?.toString() ?? ''))
      }
      // A call that fails at once has no trailers: its status is among the headers.
      stream.on('response', note)
      stream.on('trailers', note)
      stream.on('error', (error) => subscriber.error(error))
      stream.on('close', () => (status.code === 0 ? subscriber.complete() : subscriber.error(status)))
      const reader = new MessageReader(Number.POSITIVE_INFINITY)
      stream.on('data', (bytes: Buffer) => reader.push(bytes))
      const responses = reader.message$.subscribe((response) => subscriber.next(response))
      const requests = request$.subscribe({ next: (request) => stream.write(framed(request)), complete: () => stream.end() })
      return () => {
        responses.unsubscribe()
        requests.unsubscribe()
        stream.close()
      }
    })
  }

  close(): void {
    this.session.destroy()
  }
}
