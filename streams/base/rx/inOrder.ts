import { type MonoTypeOperatorFunction, Observable } from 'rxjs'

/**
 * Passes each value on to the end of the pipe before the next one. A subscriber may cause a value while it gets one,
 * for example by a `dispatch` in a `tap`. Without this operator the newer value would overtake, and the older one stay.
 */
export const inOrder =
  <T>(): MonoTypeOperatorFunction<T> =>
  (value$) =>
    new Observable((subscriber) => {
      const waiting: Array<() => void> = []
      // It counts the notification that is being passed on, and those that wait.
      let pending = 0
      const inTurn =
        <A = void>(pass: (argument: A) => void) =>
        (argument: A): void => {
          if (pending++ > 0) return void waiting.push(pass.bind(null, argument))
          pass(argument)
          while (--pending > 0) waiting.shift()?.()
        }
      return value$.subscribe({
        next: inTurn((value: T) => subscriber.next(value)),
        error: inTurn((error: unknown) => subscriber.error(error)),
        complete: inTurn(() => subscriber.complete()),
      })
    })
