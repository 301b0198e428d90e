import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { Observable, of, switchMap } from 'rxjs'
import type { Connector, Origin } from './connector.js'

/** A request to another server got no answer. */
export type NoAnswer =
  /** There was no connection: nothing was done. */
  | { readonly _tag: 'NeverSent'; readonly message: string }
  /** It may have arrived, but there was no complete answer. */
  | { readonly _tag: 'Lost'; readonly message: string }

/** The fate of a request, up to the headers of its answer. Read the `body` or destroy it. */
export type Begun = { readonly _tag: 'Begun'; readonly status: number; readonly body: IncomingMessage } | NoAnswer

/** The fate of a request, with the complete answer in memory. */
export type Exchange =
  { readonly _tag: 'Responded'; readonly status: number; readonly headers: IncomingHttpHeaders; readonly body: Buffer } | NoAnswer

export interface ExchangeRequest {
  readonly method: string
  /** Send the path unchanged. `URL` would resolve `..`, which may be part of a key. */
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  readonly body: Uint8Array
}

/** Sends a request. Never fails. Unsubscribing breaks the connection, unless the answer has begun. */
export const begin = (connector: Pick<Connector, 'request'>, to: Origin, asked: ExchangeRequest): Observable<Begun> =>
  new Observable((subscriber) => {
    const { method, path, body } = asked
    const { host, port, isSecure } = to
    let mayHaveArrived = false
    let isOver = false
    const end = (begun: Begun): void => {
      isOver = true
      subscriber.next(begun)
      subscriber.complete()
    }
    const broken = (message: string): void => end({ _tag: mayHaveArrived ? 'Lost' : 'NeverSent', message: `${host}:${port}: ${message}` })

    const request = connector.request(to, { method, path, headers: { ...asked.headers, 'content-length': body.length } })
    request.on('socket', (socket) => {
      if (socket.connecting) socket.once(isSecure ? 'secureConnect' : 'connect', () => (mayHaveArrived = true))
      else mayHaveArrived = true
    })
    request.on('error', (error) => broken(error.message))
    request.on('response', (response) => end({ _tag: 'Begun', status: response.statusCode ?? 0, body: response }))
    request.end(body)
    return () => {
      if (!isOver) request.destroy()
    }
  })

/**
 * Sends a request and reads the complete answer. An answer of more than `maxAnswerBytes` is `Lost`. Never fails;
 * unsubscribing breaks the connection.
 */
export const exchange = (
  connector: Pick<Connector, 'request'>,
  to: Origin,
  asked: ExchangeRequest,
  maxAnswerBytes: number,
): Observable<Exchange> =>
  begin(connector, to, asked).pipe(switchMap((begun) => (begun._tag === 'Begun' ? whole(begun, to, maxAnswerBytes) : of(begun))))

const whole = ({ status, body }: Extract<Begun, { _tag: 'Begun' }>, { host, port }: Origin, maxAnswerBytes: number): Observable<Exchange> =>
  new Observable((subscriber) => {
    const chunks: Buffer[] = []
    let length = 0
    const end = (exchanged: Exchange): void => {
      subscriber.next(exchanged)
      subscriber.complete()
    }
    body.on('data', (chunk: Buffer) => {
      chunks.push(chunk)
      length += chunk.length
      if (length > maxAnswerBytes) body.destroy(new Error(`the answer is longer than ${maxAnswerBytes} bytes`))
    })
    body.on('error', ({ message }) => end({ _tag: 'Lost', message: `${host}:${port}: ${message}` }))
    body.on('end', () => end({ _tag: 'Responded', status, headers: body.headers, body: Buffer.concat(chunks, length) }))
    return () => body.destroy()
  })
