import type { IncomingMessage } from 'node:http'
import type { HttpAnswer } from './answer.js'

/** For an answer that goes on while things happen. Without the last one, nginx holds it back until a buffer is full. */
export const liveHeaders = { 'cache-control': 'no-store', 'x-accel-buffering': 'no' }

/** For server-sent events. */
export const eventHeaders = { 'content-type': 'text/event-stream', ...liveHeaders, connection: 'close' }

/** The `EventSource` of browsers, and libraries that do the same. It asks with the cache mode `no-store`. */
const isEventSource = ({ headers }: IncomingMessage): boolean =>
  headers.accept === 'text/event-stream' && headers['cache-control'] === 'no-cache'

/**
 * The answer as its client needs it. An `EventSource` connects again after each stream that ends, but never after
 * another status than 200. So a refusal for now is a stream with one event, `error`.
 */
export const comingBack = (req: IncomingMessage, answer: HttpAnswer): HttpAnswer => {
  const { status, headers, body } = answer
  if ((status !== 429 && status !== 503) || typeof body !== 'string' || !isEventSource(req)) return answer
  const { error } = JSON.parse(body) as { readonly error: object }
  const retryMs = 1_000 * Number(headers['retry-after'] ?? 1)
  return { status: 200, headers: eventHeaders, body: `retry: ${retryMs}\nevent: error\ndata: ${JSON.stringify(error)}\n\n` }
}
