import type { IncomingMessage, ServerResponse } from 'node:http'
import { InvalidOption } from 'rxraft'
import { DispatchError, InvalidCommand } from 'rxraft/store'
import { elementAt, filter, interval, type Observable } from 'rxjs'
import { z, ZodError } from 'zod'

const maxBodyBytes = 256 * 1024
export const timeLimitMs = 5_000
const maxMigrationMs = 240_000

export interface Call {
  /** What the group in the route's path has matched, URL-decoded. */
  readonly id: string
  readonly query: Readonly<Record<string, string>>
  readonly token: string | null
  readonly body: unknown
  /** Aborts at the time limit. */
  readonly signal: AbortSignal
}

export type Route = readonly [methodAndPath: RegExp, answer: (call: Call) => Promise<unknown>]

export class HttpError extends Error {
  readonly status: number
  readonly reason: string

  constructor(status: number, reason: string, message: string) {
    super(message)
    this.status = status
    this.reason = reason
  }
}

const bodyOf = async (request: IncomingMessage): Promise<unknown> => {
  let text = ''
  for await (const chunk of request.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
    text += String(chunk)
    if (Buffer.byteLength(text) > maxBodyBytes) throw new HttpError(413, 'too-large', `Send at most ${maxBodyBytes} bytes.`)
  }
  try {
    return text === '' ? undefined : JSON.parse(text)
  } catch {
    throw new HttpError(400, 'invalid', 'Send the body as JSON.')
  }
}

const decoded = (part: string): string => {
  try {
    return decodeURIComponent(part)
  } catch {
    throw new HttpError(400, 'invalid', 'Send the path as URL-encoded UTF-8.')
  }
}

const answerOf = async (routes: ReadonlyArray<Route>, request: IncomingMessage, signal: AbortSignal): Promise<unknown> => {
  const [path = '', search] = (request.url ?? '').split('?')
  const line = `${request.method ?? ''} ${path}`
  const route = routes.find(([pattern]) => pattern.test(line))
  if (route === undefined) throw new HttpError(404, 'no-route', `There is no ${line}. The README lists the routes.`)
  const [pattern, answer] = route
  // Node reads a header as Latin-1, which would garble a token that is not ASCII.
  const token = /^Bearer ([ -~]+)$/i.exec(request.headers.authorization ?? '')?.[1] ?? null
  const query = Object.fromEntries(new URLSearchParams(search))
  return answer({ id: decoded(pattern.exec(line)?.[1] ?? ''), query, token, body: await bodyOf(request), signal })
}

const httpErrorOf = (error: unknown, signal: AbortSignal): HttpError => {
  if (error instanceof HttpError) return error
  if (error instanceof ZodError) return new HttpError(400, 'invalid', z.prettifyError(error))
  if (error instanceof InvalidCommand || error instanceof InvalidOption) return new HttpError(400, 'invalid', error.message)
  if (error instanceof DispatchError && error.mayBeApplied)
    return new HttpError(503, 'unknown', 'This may still take effect. Send the same request again, to any replica.')
  if (error instanceof DispatchError && error.mayRepeat) return new HttpError(503, 'unavailable', error.message)
  if (signal.aborted) return new HttpError(503, 'unavailable', 'The cluster did not answer in time. Try again, at any replica.')
  console.error(error)
  return new HttpError(500, 'failed', 'The request failed. The log of the server says why.')
}

/** Commands wait while the state is migrated, so those seconds do not count, up to `maxMigrationMs`. */
const timeIsUp = (isMigrating: () => boolean): Observable<unknown> =>
  interval(1_000).pipe(
    filter((seconds) => !isMigrating() || 1_000 * seconds >= maxMigrationMs),
    elementAt(timeLimitMs / 1_000 - 1),
  )

/** Answers a request with the JSON of its route, or with `{ reason, message }`. */
export const respond = async (
  routes: ReadonlyArray<Route>,
  request: IncomingMessage,
  response: ServerResponse,
  isMigrating: () => boolean,
): Promise<void> => {
  const limit = new AbortController()
  const { signal } = limit
  const timing = timeIsUp(isMigrating).subscribe(() => limit.abort())
  response.setHeader('content-type', 'application/json; charset=utf-8')
  try {
    response.end(`${JSON.stringify(await answerOf(routes, request, signal))}\n`)
  } catch (error) {
    const { status, reason, message } = httpErrorOf(error, signal)
    response.writeHead(status).end(`${JSON.stringify({ reason, message })}\n`)
  } finally {
    timing.unsubscribe()
  }
}
