import type { IncomingMessage, ServerResponse } from 'node:http'
import { processText } from '../../../replica/recorder/processMetrics.js'
import { liveHeaders } from '../../../base/http/live.js'
import { splitUrl } from '../url.js'
import { noUsersYet } from '../auth/clientPort.js'
import { withoutCertificate, withoutUsers } from './certificateUser.js'
import type { EtcdContext } from './context.js'
import { type CallBounds, type Codec, type Methods, statusOfError } from './grpc.js'
import { healthAt } from './health.js'
import { BadJson } from './json.js'
import { objectsIn } from './objects.js'
import { isStream, methodAt } from './routes.js'
import { outlet } from './outlet.js'
import { other, type Status } from './status.js'
import { apiVersion } from './version.js'
import { subscribeFor } from '../../../base/http/requestScope.js'

/**
 * What etcd answers over HTTP/1.1: `/version`, `/health`, the probes `/livez` and `/readyz`, `/metrics`, and its
 * methods with messages in JSON, below `/v3/`. A stream has a line for each message.
 */
export const answerHttp = (context: EtcdContext, methods: Methods, bounds: CallBounds, req: IncomingMessage, res: ServerResponse): void => {
  const { path, query } = splitUrl(req.url ?? '/')
  if (path.startsWith('/v3/')) return answerMethod(methods, path, bounds, req, res)
  const health$ = healthAt(context, path, new URLSearchParams(query))
  if (health$ === null && path !== '/version' && path !== '/metrics') return sendText(res, 404, '404 page not found')
  if (req.method !== 'GET') return sendText(res.setHeader('allow', 'GET'), 405, 'Method Not Allowed')
  if (health$ === null && methods === withoutCertificate) return sendText(res, 403, 'This server asks for a client certificate.')
  if (health$ === null && methods === withoutUsers) return sendText(res, 503, noUsersYet)
  if (path === '/version') return sendJson(res, 200, { etcdserver: apiVersion, etcdcluster: apiVersion, storage: apiVersion })
  // `etcdctl check datascale` reads how much memory the process has. The port for HTTP has all metrics.
  if (health$ === null) return send(res, 200, plainText, processText())
  subscribeFor(res, health$, ({ isWell, text }) => send(res, isWell ? 200 : 503, plainText, text))
}

const plainText = 'text/plain; charset=utf-8'

const send = (res: ServerResponse, status: number, type: string, body: string): void => {
  res.statusCode = status
  res.setHeader('content-type', type).setHeader('x-content-type-options', 'nosniff').end(body)
}

const sendText = (res: ServerResponse, status: number, text: string): void => send(res, status, plainText, `${text}\n`)

const sendJson = (res: ServerResponse, status: number, value: unknown): void => send(res, status, 'application/json', JSON.stringify(value))

const json: Codec = {
  encode: (message, value) => Buffer.from(JSON.stringify(message.toJson(value))),
  decode: (message, bytes) => {
    try {
      return message.fromJson(JSON.parse(Buffer.from(bytes).toString()))
    } catch (error) {
      throw error instanceof BadJson || error instanceof SyntaxError ? other('InvalidArgument', error.message) : error
    }
  },
}

const answerMethod = (methods: Methods, path: string, bounds: CallBounds, req: IncomingMessage, res: ServerResponse): void => {
  const { maxRequestBytes, budgets } = bounds
  const name = methodAt(path)
  if (name === null) return sendStatus(res, other('NotFound', 'Not Found'))
  if (req.method !== 'POST') return sendStatus(res, other('Unimplemented', 'Method Not Allowed'))
  const method = methods.get(name)
  if (method === undefined) return sendStatus(res, other('Unimplemented', `unknown method ${name}`))
  const answers = outlet(res, req, budgets)
  const isOne = !isStream(name)
  const begin = (): void => {
    if (!res.headersSent) res.writeHead(200, { 'content-type': 'application/json', ...(isOne ? {} : liveHeaders) })
  }
  const { paused$, reserve: reserveAnswer } = answers
  const message$ = method(objectsIn(req, inJson(maxRequestBytes), budgets), {
    headers: req.headers,
    paused$,
    codec: json,
    reserve: reserveAnswer,
  })
  subscribeFor(res, message$, {
    next: (message) => {
      begin()
      answers.write(isOne ? message : Buffer.concat([before, message, after]))
    },
    error: (error: unknown) => {
      const status = statusOfError(error, bounds)
      if (!res.headersSent) return sendStatus(res, status)
      return answers.end(`${JSON.stringify({ error: bodyOf(status) })}\n`)
    },
    complete: () => {
      begin()
      answers.end()
    },
  })
}

/** The length in JSON of a request with so many bytes: base64 makes four characters of three, and fields have names. */
const inJson = (bytes: number): number => Math.ceil((bytes / 3) * 4) + 1_024

const [before, after] = [Buffer.from('{"result":'), Buffer.from('}\n')]

const bodyOf = ({ code, message }: Status): object => ({ code, message })

/** The status of HTTP for each code of gRPC that is not 500. */
const httpStatus: Readonly<Record<number, number>> = { 3: 400, 5: 404, 6: 409, 7: 403, 8: 429, 9: 400, 11: 400, 12: 501, 14: 503, 16: 401 }

/** The answer to a call that failed. */
const sendStatus = (res: ServerResponse, status: Status): void => sendJson(res, httpStatus[status.code] ?? 500, bodyOf(status))
