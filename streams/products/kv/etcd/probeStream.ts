import { Subscription } from 'rxjs'
import { splitUrl } from '../url.js'
import type { EtcdContext } from './context.js'
import { healthAt, type ProbeAnswer } from './health.js'
import { errorCodes } from './http2/frame.js'
import { headerBlock } from './http2/hpack.js'
import type { Stream } from './http2/stream.js'

/** Over TLS, Kubernetes and curl send their probes with HTTP/2. Answers such a stream, and is false for any other. */
export const answerProbe = (context: EtcdContext, stream: Stream): boolean => {
  if (stream.headers[':method'] !== 'GET') return false
  const { path, query } = splitUrl(stream.headers[':path'] ?? '/')
  const health$ = healthAt(context, path, new URLSearchParams(query))
  if (health$ === null) return false
  const answering = new Subscription()
  stream.listener = { ...stream.listener, close: () => answering.unsubscribe() }
  answering.add(health$.subscribe((answer) => send(stream, answer)))
  return true
}

const send = (stream: Stream, { isWell, text }: ProbeAnswer): void => {
  stream.respond(
    headerBlock([
      [':status', isWell ? '200' : '503'],
      ['content-type', 'text/plain; charset=utf-8'],
    ]),
  )
  stream.write(Buffer.from(text))
  // Anybody may probe, so an answer that its client does not take must not keep the place of a call.
  if (stream.waitingBytes > 0) stream.reset(errorCodes.flowControl)
  else stream.end(headerBlock([]))
}
