import { BehaviorSubject, defer, filter, finalize, type MonoTypeOperatorFunction, type Observable, take, tap } from 'rxjs'
import { printable } from '../../../base/text/printable.js'
import type { Binding } from '../dispatch/outbox.js'
import { messageOf } from '../../../../src/thrown.js'

/** The runs of a store's schedules and due rows, which a leader lets end before it leaves (`leave.ts`). */
export class Runs {
  readonly #count$ = new BehaviorSubject(0)
  readonly #bindings = new WeakMap<object, Binding>()

  /** Emits once, as soon as no run is in flight. */
  readonly ended$: Observable<unknown> = this.#count$.pipe(
    filter((count) => count === 0),
    take(1),
  )

  /** Binds this command, or each command that gets this signal. Returns what it is given. */
  bind<Given extends object>(given: Given, binding: Binding): Given {
    this.#bindings.set(given, binding)
    return given
  }

  bindingOf(given: object): Binding | undefined {
    return this.#bindings.get(given)
  }

  /** Counts a run, which emits only its end. Calls `onCutOff` if it is unsubscribed before that. */
  counted<T>(onCutOff: () => void): MonoTypeOperatorFunction<T> {
    return (run$) =>
      defer(() => {
        let hasEnded = false
        this.#count$.next(this.#count$.value + 1)
        return run$.pipe(
          tap({ next: () => (hasEnded = true), unsubscribe: () => hasEnded || onCutOff() }),
          finalize(() => this.#count$.next(this.#count$.value - 1)),
        )
      })
  }
}

/** The error of a run, for a log. Work may throw anything, such as the parsed answer of another system. */
export const failureText = (error: unknown): string => printable(messageOf(error))
