import { framed } from '../../../streams/products/kv/etcd/framing.js'
import { flags, frame, numbers, preface as greeting } from '../../../streams/products/kv/etcd/http2/frame.js'

/* HTTP/2 written by hand, for what no client would send. */

/** What each connection begins with. */
export const preface = Buffer.concat([greeting, frame('settings', 0, 0)])

/** Fields of at most 126 bytes, without compression. */
const fieldOf = ([name, value]: readonly [string, string]): Buffer =>
  Buffer.concat([Buffer.of(0, name.length), Buffer.from(name), Buffer.of(value.length), Buffer.from(value)])

/** The headers of a call. `changed` has other fields, or other values for them. */
export const headersOf = (path: string, changed: Readonly<Record<string, string>> = {}): Buffer => {
  const usual = { ':method': 'POST', ':scheme': 'http', ':path': path, ':authority': 'localhost', 'content-type': 'application/grpc' }
  return Buffer.concat(Object.entries({ ...usual, ...changed }).map(fieldOf))
}

export const resetOf = (stream: number, code: number): Buffer => frame('reset', 0, stream, numbers(code))

/** A call with one request, on a stream of its own. */
export const callOf = (stream: number, path: string, request: Uint8Array): Buffer =>
  Buffer.concat([frame('headers', flags.endHeaders, stream, headersOf(path)), frame('data', flags.endStream, stream, framed(request))])
