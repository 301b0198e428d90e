import { either } from 'fp-ts'
import type { IncomingMessage } from 'node:http'
import type { NodeId } from '../../../src/raft/ids.js'
import { type Greeting, type GreetingSettings, greetingTo, checkGreeting, readGreeting } from '../tcp/greeting.js'
import { type HandshakeRejection, readClose, type RefusalCode } from '../tcp/refusal.js'

/*
 * The handshake is in the headers of the request for a WebSocket. So a stranger gets an HTTP response, and never a
 * WebSocket. A page cannot set these headers.
 */

const greetingHeader = 'x-rxraft-greeting'
const refusalHeader = 'x-rxraft-refusal'

/** What a server says when it calls `peer`. */
export const greetingHeaders = (peer: NodeId, settings: GreetingSettings & { readonly token: string | null }) => ({
  [greetingHeader]: Buffer.from(JSON.stringify(greetingTo(peer, settings))).toString('base64url'),
  ...(settings.token === null ? {} : { authorization: `Bearer ${settings.token}` }),
})

/** The greeting of a caller that belongs to the cluster. Left with the reason for rejecting any other. */
export const greetingIn = ({ headers }: IncomingMessage, settings: GreetingSettings): either.Either<HandshakeRejection, Greeting> => {
  const greeting = readGreeting(Buffer.from(String(headers[greetingHeader] ?? ''), 'base64url'), settings)
  const wrong = either.isLeft(greeting) ? greeting.left : checkGreeting(greeting.right, settings)
  return wrong === null ? greeting : either.left(wrong)
}

export const tokenIn = ({ headers: { authorization = '' } }: IncomingMessage): string | null =>
  /^Bearer (.+)$/.exec(authorization)?.[1] ?? null

/** Sends a refused caller the error code, and no value. */
export const refusalHeaders = (code: RefusalCode) => ({ [refusalHeader]: JSON.stringify({ code }) })

export const refusalIn = ({ headers }: IncomingMessage): RefusalCode | null => readClose(Buffer.from(String(headers[refusalHeader] ?? '')))
