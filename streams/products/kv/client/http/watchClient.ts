import type { IncomingMessage } from 'node:http'
import { EMPTY, Observable } from 'rxjs'
import type { Revision } from '../../../../../src/products/kv/ids.js'
import type { Key } from '../../../../../src/products/service/key.js'
import type { WatchMessage } from '../../transport.js'
import type { Connector, Origin } from '../../../../base/http/connector.js'
import { acceptsOneGroup, disconnected, maxProblemLength, refusedWatch, watchPath, watchReader } from './watchReader.js'

/** Watches one server over HTTP, until the connection ends. While `paused$` says so, it reads no further. */
export const watchOver = (
  connector: Connector,
  to: Origin,
  prefix: Key,
  from: Revision | null,
  { token = null, paused$ = EMPTY }: { readonly token?: string | null; readonly paused$?: Observable<boolean> } = {},
): Observable<WatchMessage> =>
  new Observable((subscriber) => {
    const hostPort = `${to.host}:${to.port}`
    const fail = (message: string): void => subscriber.error(disconnected(`${hostPort}: ${message}`))

    const onResponse = (response: IncomingMessage): void => {
      response.setEncoding('utf8')
      response.on('error', (error) => fail(error.message))
      const { statusCode = 0, headers } = response
      if (statusCode !== 200) return onProblem(response, statusCode)
      const read = watchReader(hostPort, headers['rxraft-history'])
      response.on('data', (piece: string) => {
        try {
          for (const message of read(piece)) if (!subscriber.closed) subscriber.next(message)
        } catch (error) {
          subscriber.error(error)
        }
      })
      subscriber.add(paused$.subscribe((isPaused) => (isPaused ? response.pause() : response.resume())))
      response.on('end', () => fail('the server ended the watch'))
    }

    const onProblem = (response: IncomingMessage, status: number): void => {
      let body = ''
      response.on('data', (piece: string) => {
        body = (body + piece).slice(0, maxProblemLength)
      })
      response.on('end', () => subscriber.error(refusedWatch(hostPort, status, body)))
    }

    const request = connector.request(to, {
      path: watchPath(prefix, from),
      agent: false,
      headers: { accept: acceptsOneGroup, ...(token !== null && { authorization: `Bearer ${token}` }) },
    })
    request.on('response', onResponse)
    request.on('error', (error) => fail(error.message))
    request.end()
    return () => request.destroy()
  })
