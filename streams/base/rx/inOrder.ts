import { type MonoTypeOperatorFunction, Observable } from 'rxjs'

/**
 * Passes each value on to the end of the pipe before the next one. A subscriber may cause a value while it gets one,
 * for example by a `dispatch` in a `tap`. Without this operator the newer value would overtake, and the older one stay.
 */
export const inOrder =
  <T>(): MonoTypeOperatorFunction<T> =>
  (value$) =>
    new Observable((subscriber) => {
      let isBusy = false
      const waiting: Array<() => void> = []
      const inTurn = (task: () => void): unknown => (isBusy ? waiting.push(task) : task())
      return value$.subscribe({
        next: (value) => {
          if (isBusy) return void waiting.push(() => subscriber.next(value))
          isBusy = true
          subscriber.next(value)
          while (waiting.length > 0) waiting.shift()!()
          isBusy = false
        },
        error: (error: unknown) => inTurn(() => subscriber.error(error)),
        complete: () => inTurn(() => subscriber.complete()),
      })
    })
