import { from, Observable, of, retry, Subscription, throwError, timer } from 'rxjs'
import { type HistoryId, nextRevision, type Revision, revision } from '../../../../src/products/kv/ids.js'
import type { Key } from '../../../../src/products/service/key.js'
import type { WatchMessage } from '../transport.js'
import type { ClientOptions, ClientTuning } from './options.js'
import { WatchError } from '../watchError.js'
import { ClientError, type ClientFailure } from './outcome.js'
import { inAnyOrder, ServerChoice } from './serverChoice.js'

/** No other server would say anything else. */
const isFinal = (error: unknown): boolean =>
  error instanceof WatchError && (error.reason._tag === 'Compacted' || error.reason._tag === 'Denied')

/**
 * Finds where a watch "from now on" begins, with a read. Without a time limit it asks until a server answers. Fails
 * with a `WatchError`.
 */
export const present = <T>(read$: Observable<T>, timeoutMs: number | undefined): Observable<T> =>
  read$.pipe(
    retry({ delay: (error) => (isUnavailable(error) && timeoutMs === undefined ? of(true) : throwError(() => watchErrorOf(error))) }),
  )

const isUnavailable = (error: unknown): boolean => error instanceof ClientError && error.reason._tag === 'Unavailable'

/** After `AuthOldRevision` another attempt may succeed. */
const isDenial = (failure: ClientFailure): boolean =>
  failure._tag === 'Denied' ||
  (failure._tag === 'Refused' && failure.refusal._tag === 'AuthRefused' && failure.refusal.reason !== 'AuthOldRevision')

const watchErrorOf = (error: unknown): unknown => {
  if (!(error instanceof ClientError)) return error
  const { reason } = error
  if (reason._tag === 'Refused' && reason.refusal._tag === 'OtherHistory') return otherHistory
  return new WatchError({ _tag: isDenial(reason) ? 'Denied' : 'Disconnected', message: reason.message })
}

export type ResumingOptions = ClientOptions &
  ClientTuning & {
    /** How long the watch may be without any server; null: for ever. */
    readonly cutOffMs: number | null
  }

const otherHistory = new WatchError({ _tag: 'OtherHistory' })

/**
 * Watches one server after another as if they were one. Each message has the revision from which to resume. So
 * nothing comes twice and nothing is missing. Fails only if that revision was compacted away, or if the cluster has
 * another history now. Keep-alives come too.
 */
export const resuming = (options: ResumingOptions, prefix: Key, fromRevision: Revision): Observable<WatchMessage> =>
  new Observable((subscriber) => {
    const { transport, scheduler, watchIdleMs, cutOffMs } = options
    const choice = new ServerChoice(inAnyOrder(options), options)
    let next = fromRevision
    let history: HistoryId | undefined
    let giveUp: Subscription | undefined

    const cutOff = (): void => {
      if (cutOffMs !== null) giveUp ??= timer(cutOffMs, scheduler).subscribe(() => subscriber.error(nobodyAnswers(cutOffMs, next)))
    }
    const connect = (): void => {
      const endpoint = choice.target
      const connection = new Subscription()
      let idle: Subscription | undefined
      const resume = (): void => {
        connection.unsubscribe()
        cutOff()
        subscriber.add(timer(choice.leave(endpoint), scheduler).subscribe(connect))
      }
      const notIdle = (): void => {
        idle?.unsubscribe()
        idle = timer(watchIdleMs, scheduler).subscribe(resume)
      }
      subscriber.add(connection)
      connection.add(() => idle?.unsubscribe())
      notIdle()
      connection.add(
        from(transport.watch(endpoint, prefix, next)).subscribe({
          next: (message) => {
            choice.answered()
            giveUp?.unsubscribe()
            giveUp = undefined
            notIdle()
            history ??= message.history
            if (message.history !== undefined && message.history !== history) return subscriber.error(otherHistory)
            const events = message.revision < next ? [] : message.events
            next = nextRevision(revision(Math.max(message.revision, next - 1)))
            subscriber.next({ ...message, events })
          },
          error: (error: unknown) => (isFinal(error) ? subscriber.error(error) : resume()),
          complete: resume,
        }),
      )
    }
    subscriber.add(() => giveUp?.unsubscribe())
    cutOff()
    connect()
  })

const nobodyAnswers = (cutOffMs: number, next: Revision): WatchError =>
  new WatchError({
    _tag: 'Disconnected',
    message: `No server answered for ${cutOffMs} ms. Check that servers run and that the endpoints are theirs. Then go on from revision ${next}.`,
  })
