import { catchError, concat, concatMap, EMPTY, from, map, type Observable, of, tap, throwError, toArray } from 'rxjs'
import { fromFetch } from 'rxjs/fetch'
import { orNull, text, whole } from '../../../../../src/options/checks.js'
import { checked } from '../../../../../src/options/given.js'
import { encodeRequests } from '../../batchCodec.js'
import { WatchError } from '../../watchError.js'
import type { Delivery, Transport, WatchMessage } from '../../transport.js'
import { batchPath, deliveryIn, partsOfBody } from './deliveryIn.js'
import { acceptsOneGroup, disconnected, maxProblemLength, partsPath, refusedWatch, watchPath, watchReader } from './watchReader.js'

/** The options of `fetchTransport`. */
export interface FetchTransportOptions {
  /** The token of this client's user, if the servers have users. Default null. */
  readonly token?: string | null
  /** The most bytes of an answer. A longer one counts as lost. Default 64 MiB. */
  readonly maxAnswerBytes?: number
}

const defaults: Required<FetchTransportOptions> = { token: null, maxAnswerBytes: 64 << 20 }

/**
 * A transport over the `fetch` of the platform: for pages, workers, Deno and Bun. Endpoints are `http://host:port` or
 * `https://host:port`. A server takes requests from pages of its own origin, and from those in its `--cors-origins`.
 * Throws `InvalidOption`.
 *
 * @example
 * const transport = fetchTransport()
 * const client = createClient({ transport, endpoints: ['https://n1.example.org:7401', 'https://n2.example.org:7401'] })
 * await client.put('greeting', 'hello')
 */
export const fetchTransport = (options: FetchTransportOptions = {}): Transport => {
  const { token, maxAnswerBytes } = checked(options, defaults, { token: orNull(text), maxAnswerBytes: whole() })
  const shown = token === null ? {} : { authorization: `Bearer ${token}` }
  return {
    send: (endpoint, requests, how) => {
      const selector = (response: Response): Observable<Delivery> => {
        const { status, headers } = response
        const leader = headers.get('rxraft-leader')
        return wholeBody(response, maxAnswerBytes).pipe(map((body) => deliveryIn(endpoint, { status, leader, body })))
      }
      const headers = { ...shown, 'content-type': 'application/octet-stream' }
      const body = encodeRequests(requests) as Uint8Array<ArrayBuffer> // A browser's `fetch` takes no shared memory.
      return fromFetch(`${endpoint}${batchPath(how)}`, { method: 'POST', headers, body, selector }).pipe(
        // `fetch` does not report whether anything has arrived.
        catchError((error: unknown) => of<Delivery>({ _tag: 'Lost', message: `${endpoint}: ${String(error)}` })),
      )
    },
    watch: (endpoint, prefix, fromRevision) => {
      const selector = (response: Response): Observable<WatchMessage> =>
        response.status === 200 ? messagesIn(endpoint, response) : refusalIn(endpoint, response)
      const headers = { ...shown, accept: acceptsOneGroup }
      return concat(
        fromFetch(`${endpoint}${watchPath(prefix, fromRevision)}`, { headers, selector }),
        throwError(() => disconnected(`${endpoint}: the server ended the watch`)),
      ).pipe(
        catchError((error: unknown) =>
          throwError(() => (error instanceof WatchError ? error : disconnected(`${endpoint}: ${String(error)}`))),
        ),
      )
    },
    parts: (endpoint) =>
      fromFetch(`${endpoint}${partsPath}`, { headers: shown, selector: (response) => wholeBody(response, maxAnswerBytes) }).pipe(
        map(partsOfBody),
      ),
  }
}

const messagesIn = (endpoint: string, { body, headers }: Response): Observable<WatchMessage> => {
  const decoder = new TextDecoder()
  const read = watchReader(endpoint, headers.get('rxraft-history'))
  return piecesOf(body).pipe(concatMap((piece) => read(decoder.decode(piece, { stream: true }))))
}

const refusalIn = (endpoint: string, response: Response): Observable<never> =>
  wholeBody(response, maxProblemLength).pipe(
    map((body) => {
      throw refusedWatch(endpoint, response.status, new TextDecoder().decode(body))
    }),
  )

/** The body of an answer as it arrives. */
const piecesOf = (body: Response['body']): Observable<Uint8Array> => (body === null ? EMPTY : from(body as AsyncIterable<Uint8Array>))

/** The whole body. Fails if it is longer than `maxBytes`. */
const wholeBody = ({ body }: Response, maxBytes: number): Observable<Uint8Array> => {
  let length = 0
  return piecesOf(body).pipe(
    tap((piece) => {
      length += piece.length
      if (length > maxBytes) throw new RangeError(`the answer is longer than ${maxBytes} bytes`)
    }),
    toArray(),
    map((pieces) => {
      const whole = new Uint8Array(length)
      pieces.reduce((at, piece) => {
        whole.set(piece, at)
        return at + piece.length
      }, 0)
      return whole
    }),
  )
}
