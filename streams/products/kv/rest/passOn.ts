import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Connector, originOf } from '../../../base/http/connector.js'
import { reply } from '../../../base/http/send.js'
import type { HttpContext } from './httpContext.js'
import { misdirected, noAnswer, outcomeUnknown, uncertifiedHeader } from './refused.js'

/* A machine without a replica of a group passes a request for that group on to its leader, as it is. */

/** A machine passes a request on once. This header says that another one did. */
export const passedHeader = 'rxraft-passed'

/** The headers that belong to one connection. */
const ofConnection: ReadonlySet<string> = new Set(['host', 'connection', 'keep-alive', 'transfer-encoding', 'upgrade'])

/** A backup may take so many times the time limit of an answer to begin. */
const backupWaits = 6

/** A write that has left this machine may be done, also if its answer is lost. */
export const passOn = (
  context: HttpContext,
  connector: Connector,
  {
    req,
    res,
    leader,
    to,
  }: { readonly req: IncomingMessage; readonly res: ServerResponse; readonly leader: string | null; readonly to: string },
): void => {
  const headers = { ...withoutConnection(req.headers), [passedHeader]: context.options.server.id }
  const { method = 'GET' } = req
  const target = originOf(to)
  const request = connector.request(target, { method, path: req.url ?? '/', headers })
  let mayHaveArrived = false
  request.on('socket', (socket) => {
    if (socket.connecting) socket.once(target.isSecure ? 'secureConnect' : 'connect', () => (mayHaveArrived = true))
    else mayHaveArrived = true
  })
  // The other machine may hang. A backup begins when a snapshot of the store is made.
  const { scheduler, answerTimeoutMs } = context.options
  const waitMs = answerTimeoutMs * (req.url?.startsWith('/v1/backup') === true ? backupWaits : 1)
  const late = scheduler.schedule(() => request.destroy(new Error('no answer')), waitMs)
  request.on('close', () => late.unsubscribe())
  request.on('response', (response) => {
    late.unsubscribe()
    if (response.headers[uncertifiedHeader] === undefined)
      return reply(context, res, {
        status: response.statusCode ?? 0,
        headers: withoutConnection(response.headers) as Readonly<Record<string, string>>,
        body: { _tag: 'PassedOn', from: response },
      })
    // Its --client-ca lacks the authority of the servers. The client has a certificate, and can go there itself.
    response.resume()
    reply(context, res, misdirected({ _tag: 'NotLeader', leader }, context.addresses))
  })
  request.on('error', () => {
    if (!mayHaveArrived) return reply(context, res, misdirected({ _tag: 'NotLeader', leader: null }, context.addresses))
    return reply(context, res, method === 'GET' || method === 'HEAD' ? noAnswer(waitMs) : outcomeUnknown())
  })
  res.on('close', () => request.destroy())
  req.pipe(request)
}

const withoutConnection = (headers: IncomingMessage['headers']): IncomingMessage['headers'] =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !ofConnection.has(name)))
