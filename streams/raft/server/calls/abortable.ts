import { either } from 'fp-ts'
import { AsyncSubject, concat, NEVER, type Observable, takeUntil } from 'rxjs'
import { type Aborted, aborted, abortedBefore, type Signal } from '../../../base/abort.js'
import { CallHandle, type CallKind } from '../../../base/callHandle.js'

/**
 * Begins a call, unless the signal is aborted already. Its progress ends when the signal is aborted.
 *
 *   call       --a---c---r|
 *   signal     ----x
 *   abortable  --a-(i|)         i: Indeterminate, or Aborted for a read
 */
export class Abortable<Failure> extends CallHandle<unknown, unknown, Failure | Aborted> {
  private readonly call: Pick<CallHandle<unknown, unknown, Failure>, 'endOf' | 'indeterminate'> | null
  private failure: Failure | Aborted | null = null

  constructor(
    signal: Signal,
    protected readonly kind: CallKind<Failure | Aborted>,
    begin: () => CallHandle<unknown, unknown, Failure>,
    onAbort?: () => void,
  ) {
    const call = signal.aborted ? null : begin()
    const progress$: Observable<unknown> = call ?? NEVER
    const failure$ = new AsyncSubject<Failure | Aborted>()
    super((subscriber) => concat(progress$.pipe(takeUntil(failure$)), failure$).subscribe(subscriber))
    this.call = call
    abortedBefore(progress$, signal).subscribe({
      next: (cause) => {
        if (call !== null) onAbort?.()
        this.abortion = { cause }
        this.failure = this.indeterminate()
        failure$.next(this.failure)
      },
      complete: () => failure$.complete(),
    })
  }

  endOf(event: unknown): either.Either<Failure | Aborted, unknown> | null {
    return this.failure === null ? this.call!.endOf(event) : either.left(this.failure)
  }

  indeterminate(): Failure | Aborted {
    return this.call?.indeterminate() ?? aborted
  }
}
