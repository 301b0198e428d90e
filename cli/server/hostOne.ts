import {
  catchError,
  concat,
  defer,
  EMPTY,
  ignoreElements,
  merge,
  mergeMap,
  type Observable,
  of,
  repeat,
  ReplaySubject,
  Subject,
  type Subscription,
  switchMap,
  tap,
} from 'rxjs'
import { type CommandError, expected } from '../commandError.js'
import type { ViewEvent } from '../view/reduce.js'
import { happened } from '../view/serverEvents.js'
import { serving, type Serving, type Setup } from './serving.js'

export interface Hosted {
  /** Emits at each start, and replays the last one. */
  readonly serving$: Observable<Serving>
  /** The error that has ended it for good; null if it was closed. */
  readonly ended$: Observable<CommandError | null>
  readonly events$: Observable<ViewEvent>
  /** Stops it in good order, if it runs. */
  readonly stop: () => Observable<never>
}

/** `Paused` begins when a key stops the server, and ends when the next key starts it again. */
type Phase = { readonly _tag: 'Starting' } | { readonly _tag: 'Running'; readonly serving: Serving } | { readonly _tag: 'Paused' }

/**
 * Runs one server during `lifetime`. A key stops it, and the next key starts it again. A key is ignored while the
 * server starts or stops.
 *
 *   key$       ------k-k----k--k-----
 *   serving$   --s-------|------s----
 */
export const hostOne = (setup: Setup, key$: Observable<unknown>, lifetime: Subscription): Hosted => {
  const server = setup.self.id
  const serving$ = new ReplaySubject<Serving>(1)
  const own$ = new Subject<ViewEvent>()
  const rowAs = (role: 'Starting' | 'Stopped'): ViewEvent => ({ _tag: 'RowChanged', server, cells: { role, leader: null } })
  let phase: Phase = { _tag: 'Starting' }
  const stop = (): Observable<never> => (phase._tag === 'Running' ? phase.serving.stop() : EMPTY)
  const pause = (): Observable<never> => {
    if (phase._tag !== 'Running') return EMPTY
    const stopping$ = stop()
    phase = { _tag: 'Paused' }
    return stopping$
  }
  const awaitKey = (): Observable<unknown> => {
    own$.next(rowAs('Stopped'))
    own$.next(happened(server, 'Plain', 'was stopped by its key, which also starts it again'))
    return key$.pipe(tap(() => own$.next(rowAs('Starting'))))
  }
  const start = (): Observable<Serving> => {
    phase = { _tag: 'Starting' }
    return serving(setup)
  }
  const life$ = defer(start).pipe(
    tap((started) => (phase = { _tag: 'Running', serving: started })),
    repeat({ delay: () => (phase._tag === 'Paused' ? awaitKey() : EMPTY) }),
  )
  lifetime.add(key$.pipe(mergeMap(pause)).subscribe())
  lifetime.add(life$.subscribe(serving$))
  const ended$ = concat(serving$.pipe(ignoreElements()), of(null)).pipe(catchError((error: unknown) => of(expected(error))))
  const last$ = ended$.pipe(
    mergeMap((failure) => [rowAs('Stopped'), ...(failure === null ? [] : [happened(server, 'Bad', `stopped: ${failure.message}`)])]),
  )
  const served$ = serving$.pipe(
    catchError(() => EMPTY),
    switchMap(({ events$ }) => events$),
  )
  return { serving$, ended$, events$: merge(served$, own$, last$), stop }
}
