import {
  defer,
  finalize,
  firstValueFrom,
  mergeMap,
  type Observable,
  type ObservableInput,
  race,
  retry,
  type SchedulerLike,
  startWith,
  Subject,
  switchMap,
  throwError,
  throwIfEmpty,
  timer,
} from 'rxjs'
import { doubled } from '../../../../src/doubled.js'
import { type Signal, whenAborted } from '../../../base/abort.js'
import type { SinkCallOptions } from './sink.js'

/* The time limit and the retries of a call to a sink. */

/** Fails if the sink neither answers nor reports progress for `limitMs`. Unsubscribing aborts the call. */
export const callSink = <T>(
  scheduler: SchedulerLike,
  limitMs: number,
  request: (options: SinkCallOptions) => ObservableInput<T>,
): Observable<T> =>
  defer(() => {
    const controller = new AbortController()
    const progress$ = new Subject<number>()
    const silence$ = progress$.pipe(
      startWith(0),
      switchMap(() => timer(limitMs, scheduler)),
      mergeMap(() => throwError(() => new Error(`The sink has not answered within ${limitMs} ms.`))),
    )
    const answer$ = defer(() => request({ signal: controller.signal, onProgress: (done) => progress$.next(done) }))
    return race(answer$, silence$).pipe(
      throwIfEmpty(() => new Error('Each function of the sink must return a promise.')),
      finalize(() => controller.abort()),
    )
  })

/** An answer that waiting does not change, such as the refusal of a key. `code` is the service's name for it. */
export class SinkRefusal extends Error {
  constructor(
    message: string,
    readonly status: number,
    readonly code = '',
  ) {
    super(message)
  }
}

export const hasCode = (error: unknown, ...codes: ReadonlyArray<string>): boolean =>
  typeof error === 'object' && error !== null && 'code' in error && codes.includes(String(error.code))

const isLasting = (error: unknown): boolean =>
  error instanceof SinkRefusal || hasCode(error, 'EACCES', 'EPERM', 'EROFS', 'ENOTDIR', 'ENAMETOOLONG', 'ERR_INVALID_ARG_VALUE')

export interface SinkCallContext {
  readonly scheduler: SchedulerLike
  readonly signal?: Signal | undefined
  /** Receives each error that is followed by another attempt. */
  readonly onRetry?: (error: unknown) => void
}

const silenceLimitMs = 600_000
const retryForMs = 60_000
const pauseMs = { min: 200, max: 10_000 }
const retriesOfLasting = 2

type Request<T> = (options: SinkCallOptions) => Promise<T>

const attempt = <T>(scheduler: SchedulerLike, request: Request<T>): Observable<T> =>
  callSink(scheduler, silenceLimitMs, (options) => Promise.resolve(request(options)))

const unlessAborted = <T>(signal: Signal | undefined, answer$: Observable<T>): Promise<T> =>
  firstValueFrom(race(whenAborted(signal).pipe(mergeMap((reason) => throwError(() => reason))), answer$))

export const callOnce = <T>({ scheduler, signal }: SinkCallContext, request: Request<T>): Promise<T> =>
  unlessAborted(signal, attempt(scheduler, request))

/** Calls a sink, and retries with backoff for a minute after its first error. A lasting error gets two retries. */
export const callWithRetries = <T>({ scheduler, signal, onRetry }: SinkCallContext, request: Request<T>): Promise<T> => {
  let failedAt: number | undefined
  const delay = (error: unknown, count: number): Observable<unknown> => {
    failedAt ??= scheduler.now()
    if (scheduler.now() - failedAt >= retryForMs || (isLasting(error) && count > retriesOfLasting)) return throwError(() => error)
    onRetry?.(error)
    return timer(doubled(count, pauseMs), scheduler)
  }
  return unlessAborted(signal, attempt(scheduler, request).pipe(retry({ delay })))
}
