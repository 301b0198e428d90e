import { AsyncSubject, concat, map, Observable, of, takeUntil } from 'rxjs'
import { type Aborted, aborted, abortedBefore, type Call, type Signal, type WaitOptions } from '../../base/abort.js'
import { warnOfAwait } from '../../base/awaited.js'

/** The parts in which the kinds of calls differ. */
interface Kind<Begun, Failure> {
  /** The call as a warning shows it. */
  readonly name: string
  /** How it ends if the signal is aborted while it is in flight. */
  readonly failureOf: (call: Begun) => Failure | Aborted
  readonly Error: new (reason: Failure | Aborted, options: { readonly cause: unknown }) => Error
}

/**
 * Begins a call, unless the signal is aborted already. Its progress ends when the signal is aborted.
 *
 *   call       --a---c---r|
 *   signal     ----x
 *   abortable  --a-(i|)         i: Indeterminate, or Aborted for a read
 */
export const abortable = <Failure, Begun>(
  signal: Signal,
  kind: Kind<Begun, Failure>,
  begin: () => Begun & Call<unknown, unknown>,
): Call<unknown, unknown> => {
  const errorOf = (reason: Failure | Aborted): Error => new kind.Error(reason, { cause: signal.reason })
  if (signal.aborted) return new Watched(kind.name, of(aborted), () => Promise.reject(errorOf(aborted)))
  const call = begin()
  const failure$ = new AsyncSubject<Failure | Aborted>()
  abortedBefore(call, signal)
    .pipe(map(() => kind.failureOf(call)))
    .subscribe(failure$)
  const result = (options?: WaitOptions): Promise<unknown> =>
    new Promise((resolve, reject) => {
      failure$.subscribe((reason) => reject(errorOf(reason)))
      call.result(options).then(resolve, reject)
    })
  return new Watched(kind.name, concat(call.pipe(takeUntil(failure$)), failure$), result)
}

class Watched<Event, Result> extends Observable<Event> {
  constructor(
    private readonly name: string,
    event$: Observable<Event>,
    readonly result: Call<Event, Result>['result'],
  ) {
    super((subscriber) => event$.subscribe(subscriber))
  }

  private get then(): undefined {
    warnOfAwait(this.name)
    return undefined
  }
}
