import {
  concat,
  concatMap,
  defer,
  type MonoTypeOperatorFunction,
  Observable,
  of,
  type SchedulerLike,
  startWith,
  switchMap,
  timer,
} from 'rxjs'
import { closeCodes } from './messages.js'
import type { PageSocket } from './options.js'

/** A connection that has ended, with a sentence that says why. */
export class Cut extends Error {
  constructor(
    reason: string,
    readonly isRefused = false,
  ) {
    super(reason)
  }
}

/**
 * The texts that arrive. Subscribing connects, unsubscribing closes. It fails with a `Cut` when the connection ends.
 */
export const textsFrom = (connect: () => PageSocket, greet: (socket: PageSocket) => void): Observable<string> =>
  new Observable((subscriber) => {
    const socket = connect()
    socket.addEventListener('open', () => greet(socket))
    socket.addEventListener('message', ({ data }) => subscriber.next(String(data)))
    socket.addEventListener('error', () => undefined) // `close` follows, and has the reason.
    socket.addEventListener('close', ({ code, reason }) => {
      const isRefused = code === closeCodes.tokenRefused || code === closeCodes.pageRefused
      subscriber.error(new Cut(reason === '' ? `The connection was cut (${code}).` : reason, isRefused))
    })
    return () => socket.close()
  })

/**
 * Fails with a `Cut` after a silence. `patienceMs` is asked anew after each text.
 *
 *   texts    --a--b---------
 *   result   --a--b----#        with a patience of 5
 */
export const cutBySilence =
  (patienceMs: () => number, scheduler: SchedulerLike): MonoTypeOperatorFunction<string> =>
  (text$) => {
    const silence$ = defer(() => timer(patienceMs(), scheduler)).pipe(
      concatMap(() => {
        throw new Cut('The server is silent.')
      }),
    )
    return text$.pipe(
      startWith(null),
      switchMap((text) => (text === null ? silence$ : concat(of(text), silence$))),
    )
  }
