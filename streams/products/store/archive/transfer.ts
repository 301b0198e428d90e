import { createHash, getFips } from 'node:crypto'
import { firstValueFrom } from 'rxjs'
import type { TimeSliced } from '../../../../src/timeSlices.js'
import { whenAborted } from '../../../base/abort.js'
import { realClock } from '../../../base/time/clock.js'
import { inTimeSlices } from '../../../stateMachine/inTimeSlices.js'
import { byTime } from '../../../stateMachine/timeSlices.js'
import { messageOf } from '../../../storage/disk/errors.js'
import type { SinkCallOptions } from './sink.js'

/* Moves the bytes of one request to a bucket and back, and reports their progress. */

const pieceBytes = 1 << 16

function* digest(algorithm: string, bytes: Uint8Array): TimeSliced<string> {
  const hash = createHash(algorithm)
  for (let at = 0; at < bytes.length; at += pieceBytes) yield void hash.update(bytes.subarray(at, at + pieceBytes))
  return hash.digest('base64')
}

/** Object Lock takes no upload without a checksum. More services know MD5 than any other, but FIPS mode forbids it. */
export const checksumHeaderOf = async (body: Uint8Array): Promise<Record<string, string>> => {
  const [header, algorithm] = getFips() ? ['x-amz-checksum-sha256', 'sha256'] : ['content-md5', 'md5']
  return { [header]: await firstValueFrom(inTimeSlices(realClock, () => byTime(realClock, digest(algorithm, body)))) }
}

/** Node's `fetch` waits five minutes for an answer, and only a further piece of the body renews that wait. */
const withBody = (headers: Headers, body: Uint8Array | undefined, { onProgress }: SinkCallOptions): RequestInit => {
  // Other runtimes may send a stream without its length, which S3 refuses.
  if (body === undefined || body.length <= pieceBytes || 'Bun' in globalThis || 'Deno' in globalThis)
    return { headers, body: body?.slice() ?? null }
  let sent = 0
  const pieces = new ReadableStream<Uint8Array>({
    pull: (controller) => {
      onProgress?.(sent)
      controller.enqueue(body.subarray(sent, (sent += pieceBytes)))
      if (sent >= body.length) controller.close()
    },
  })
  const streamed = { headers: new Headers(headers), body: pieces, duplex: 'half' as const }
  streamed.headers.set('content-length', String(body.length))
  return streamed
}

/** It follows no redirect, so the data reaches only the given host. */
export const transfer = async (
  { url, method, headers }: { readonly url: URL; readonly method: string; readonly headers: Headers },
  body: Uint8Array | undefined,
  options: SinkCallOptions = {},
): Promise<{ status: number; bytes: Buffer }> => {
  const sending = new AbortController()
  const listening = whenAborted(options.signal).subscribe((reason) => sending.abort(reason))
  try {
    const response = await fetch(url, { method, ...withBody(headers, body, options), redirect: 'manual', signal: sending.signal })
    const pieces: Uint8Array[] = []
    let received = 0
    const write = (piece: Uint8Array): void => {
      pieces.push(piece)
      options.onProgress?.((received += piece.length))
    }
    await response.body?.pipeTo(new WritableStream({ write }))
    return { status: response.status, bytes: Buffer.concat(pieces) }
  } catch (cause) {
    // The message of `fetch` itself says only that it has failed.
    const detail = typeof cause === 'object' && cause !== null && 'cause' in cause ? cause.cause : cause
    throw new Error(`${url.origin} does not answer (${messageOf(detail)}).`, { cause })
  } finally {
    listening.unsubscribe()
  }
}
