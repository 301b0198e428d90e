import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Listener } from './listenerLimits.js'

/** The most that is read and thrown away, as a multiple of the longest body. */
const times = 4

/** True if the client may still be writing. A client that sent `expect` waits for our answer first. */
export const hasUnreadBody = ({ complete, headers }: IncomingMessage): boolean =>
  !complete && headers.expect === undefined && ((headers['content-length'] ?? '0') !== '0' || headers['transfer-encoding'] !== undefined)

/**
 * Answers a client that is still writing. If a connection is closed with unread bytes, the system resets it, and the
 * reset can overtake the answer. Many clients read only after they have written. So the answer goes out at once, and
 * later bytes are thrown away for `lingerMs`, up to a bound. Then the connection is closed.
 */
export const lingeringClose = (
  { options: { scheduler, lingerMs, maxBodyBytes, maxBatchBytes } }: Listener,
  res: ServerResponse,
  body: string,
): void => {
  const { req } = res
  const maxBytes = times * Math.max(maxBodyBytes, maxBatchBytes)
  let length = 0
  const end = (): void => {
    timeUp.unsubscribe()
    res.end()
  }
  const close = (): void => {
    res.once('finish', () => req.socket.destroySoon())
    end()
  }
  const timeUp = scheduler.schedule(close, lingerMs)
  res.write(body)
  req.on('data', (chunk: Buffer) => {
    length += chunk.length
    if (length > maxBytes) close()
  })
  req.on('end', end)
  res.on('close', () => timeUp.unsubscribe())
}
