import { type MonoTypeOperatorFunction, Observable } from 'rxjs'

/**
 * Passes each value on to the end of the pipe before the next one. A subscriber may cause a value while it gets one,
 * for example by a `dispatch` in a `tap`. Without this operator the newer value would overtake, and the older one stay.
 */
export const inOrder =
  <T>(): MonoTypeOperatorFunction<T> =>
  (value$) =>
    new Observable((subscriber) => {
      // The first one is running.
      const tasks: Array<() => void> = []
      const inTurn = (task: () => void): void => {
        if (tasks.push(task) > 1) return
        for (; tasks.length > 0; tasks.shift()) tasks[0]!()
      }
      return value$.subscribe({
        next: (value) => inTurn(() => subscriber.next(value)),
        error: (error: unknown) => inTurn(() => subscriber.error(error)),
        complete: () => inTurn(() => subscriber.complete()),
      })
    })
