import { defer, finalize, type Observable } from 'rxjs'
import { warn as warnOnConsole } from '../../base/warn.js'
import { describeFailure, type StopReason } from './stopReason.js'

/*
 * Warnings about events that a program would miss, because it has not subscribed to the stream that reports them.
 */

/** Writes a line to the log of a server. */
export type Warn = (message: string) => void

/** Writes the warnings of a server to the console. */
export const consoleOf =
  (id: string): Warn =>
  (message) =>
    warnOnConsole(`${id}: ${message}`)

interface Counted<T> {
  readonly stream$: Observable<T>
  readonly isObserved: () => boolean
}

const countSubscribers = <T>(source$: Observable<T>): Counted<T> => {
  let subscribers = 0
  const stream$ = defer(() => {
    subscribers++
    return source$.pipe(finalize(() => subscribers--))
  })
  return { stream$, isObserved: () => subscribers > 0 }
}

/** `stopped$` for users. A failure is logged if it has no subscriber. */
export const warnOfUnseenFailure = (stopped$: Observable<StopReason>, warn: Warn): Observable<StopReason> => {
  const { stream$, isObserved } = countSubscribers(stopped$)
  stopped$.subscribe((reason) => {
    if ('message' in reason && !isObserved()) warn(`The server has stopped. ${describeFailure(reason)}`)
  })
  return stream$
}
