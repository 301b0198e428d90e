import { Observable } from 'rxjs'
import { closeCodes } from '../../../../src/products/store/page/messages.js'
import { outsideRequests } from '../../../base/asyncContext.js'
import type { PageSocket } from './options.js'

/** A connection that has ended, with a sentence that says why. */
export class ConnectionLost extends Error {
  constructor(
    reason: string,
    readonly isRefused = false,
  ) {
    super(reason)
  }
}

/** The server has found that the state which it has sent is wrong. */
export class WrongState extends ConnectionLost {}

/**
 * The texts that arrive. Subscribing connects, unsubscribing closes. It fails with a `ConnectionLost` when the
 * connection ends.
 */
export const textsFrom = (connect: () => PageSocket, onOpen: () => void, outgoing$: Observable<string>): Observable<string> =>
  new Observable((subscriber) => {
    const socket = outsideRequests(connect)
    const cut = (code: number, reason = ''): void => {
      if (code === closeCodes.outvoted) return subscriber.error(new WrongState(reason))
      const isRefused = code === closeCodes.tokenRefused || code === closeCodes.pageRefused
      subscriber.error(new ConnectionLost(reason === '' ? `The connection was cut (${code}).` : reason, isRefused))
    }
    subscriber.add(outgoing$.subscribe((text) => socket.send(text)))
    socket.addEventListener('open', () => subscriber.closed || onOpen())
    socket.addEventListener('message', ({ data }) => subscriber.next(String(data)))
    socket.addEventListener('error', () => cut(abnormalClosure)) // Not every `WebSocket` class follows it with `close`.
    socket.addEventListener('close', ({ code, reason }) => cut(code, reason))
    return () => socket.close()
  })

/** The close code of RFC 6455, §7.4.1. */
const abnormalClosure = 1006
