import type { IncomingMessage, ServerResponse } from 'node:http'
import type { HttpAnswer } from './answer.js'

/** The headers of an answer that a page may read. */
const exposed = 'etag, retry-after, rxraft-create-revision, rxraft-version, rxraft-history, rxraft-revision, rxraft-leader'

/** How long a browser may remember that it was allowed to ask. */
const maxAgeSeconds = 600

/** Signals to the browser that the page of this origin may read the answer, if the operator has allowed it. */
export const allowOrigin = (origins: ReadonlyArray<string>, { headers: { origin } }: IncomingMessage, res: ServerResponse): void => {
  if (origins.length > 0) res.setHeader('vary', 'origin')
  if (origin === undefined || !origins.includes(origin)) return
  res.setHeader('access-control-allow-origin', origin)
  res.setHeader('access-control-expose-headers', exposed)
}

/** The answer to a browser that asks whether a page may send its request. Null for any other request. */
export const preflightAnswer = ({ method, headers }: IncomingMessage): HttpAnswer | null => {
  if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined) return null
  return {
    status: 200,
    headers: {
      'access-control-allow-methods': 'GET, HEAD, PUT, POST, DELETE',
      'access-control-allow-headers': headers['access-control-request-headers'] ?? '',
      'access-control-max-age': String(maxAgeSeconds),
    },
    body: '',
  }
}
