import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isObservable, type Observable, takeUntil } from 'rxjs'
import { InvalidOption } from '../../src/options/invalidOption.js'
import { folderAbove, type PageFile, pagesOf } from '../../streams/products/kv/rest/pages.js'
import { whenAborted } from '../../streams/base/abort.js'
import { type HttpAnswer, problem } from '../../streams/base/http/answer.js'
import { type HostOptions, refusedBySender, rejectionOf } from '../../streams/base/http/hosts.js'
import { describeThrownAndPlace } from '../../streams/base/text/thrown.js'

/* The door of the dashboard. It checks the sender, the method and the token before any route runs. */

export interface Visit {
  readonly query: URLSearchParams
  /** Names the visitor in the log. */
  readonly visitor: string
  /** It is aborted when the visitor has left. */
  readonly signal: AbortSignal
}

/** A stream is sent as server-sent events. A route may throw `InvalidOption`. */
export type Route = (visit: Visit) => HttpAnswer | Promise<HttpAnswer> | Observable<unknown>

export interface Door extends Omit<HostOptions, 'corsOrigins'> {
  readonly token: string
  readonly log: (line: string) => void
}

const files: ReadonlyArray<PageFile> = ['index.html', 'main.js', 'main.css', 'LICENSES.txt']

const privately = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' }

export const listenerOf = (door: Door, routes: ReadonlyMap<string, Route>): RequestListener => {
  const page = pagesOf(folderAbove(dirname(fileURLToPath(import.meta.url)), 'store'))
  const answerTo = async (req: IncomingMessage, signal: AbortSignal): Promise<Awaited<ReturnType<Route>>> => {
    const refusal = refusalOf(req, door)
    if (refusal !== null) return refusal
    const [, path = '', query] = /^\/?([^?]*)(.*)$/s.exec(req.url ?? '') ?? []
    const file = files.find((name) => name === (path || 'index.html'))
    if (file !== undefined) return page(file, req)
    const route = routes.get(path)
    if (route === undefined) return problem(404, 'NoSuchPath', 'The dashboard has no such path: open its page at /.')
    return hasToken(req, door) ? route({ query: new URLSearchParams(query), visitor: visitorOf(req), signal }) : wrongToken
  }
  const failureOf = (error: unknown): HttpAnswer => {
    if (error instanceof InvalidOption) return problem(400, error.name, error.message)
    door.log(`A request has failed: ${describeThrownAndPlace(error)}`)
    return problem(500, 'Failed', 'The dashboard could not answer: see its log.')
  }
  return (req, res) => {
    const leaving = new AbortController()
    res.once('close', () => leaving.abort())
    void answerTo(req, leaving.signal)
      .catch(failureOf)
      .then((answer) => {
        if (isObservable(answer)) sendEvents(res, answer.pipe(takeUntil(whenAborted(leaving.signal))), failureOf)
        else res.writeHead(answer.status, { ...privately, ...answer.headers }).end(answer.body)
      })
  }
}

const sendEvents = (res: ServerResponse, event$: Observable<unknown>, onError: (error: unknown) => unknown): void => {
  res.writeHead(200, { ...privately, 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' })
  event$.subscribe({ next: (event) => res.write(`data: ${JSON.stringify(event)}\n\n`), error: onError }).add(() => res.end())
}

const refusalOf = (req: IncomingMessage, door: Door): HttpAnswer | null => {
  const sender = [req, { ...door, corsOrigins: [] }, { urls: () => [] }] as const
  if (rejectionOf(...sender)?._tag === 'ForeignOrigin')
    return problem(403, 'ForeignOrigin', "Only the dashboard's own page may read here. A proxy must pass the header Host on.")
  const isRead = req.method === 'GET' || req.method === 'HEAD'
  return (
    refusedBySender(...sender) ?? (isRead ? null : problem(405, 'OnlyReads', 'The dashboard only reads: use GET.', { allow: 'GET, HEAD' }))
  )
}

const wrongToken = problem(
  401,
  'Unauthenticated',
  'This is not the token of the dashboard. Open the link that the command has printed, or copy the text of its --token-file.',
  { 'www-authenticate': 'Bearer' },
)

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest()

const hasToken = ({ headers: { authorization = '' } }: IncomingMessage, { token }: Door): boolean =>
  timingSafeEqual(digestOf(/^bearer (.*)/i.exec(authorization)?.[1] ?? ''), digestOf(token))

/** Behind a login proxy all visitors have one address. Any holder of the token can forge the proxy's header. */
const visitorOf = ({ socket: { remoteAddress = '' }, headers: { 'x-forwarded-user': user } }: IncomingMessage): string =>
  user === undefined ? remoteAddress : `${remoteAddress} for ${JSON.stringify(user.slice(0, 100))}`
