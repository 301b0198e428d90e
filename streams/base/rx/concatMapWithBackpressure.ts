import {
  concatMap,
  defer,
  ignoreElements,
  map,
  Observable,
  type ObservableInput,
  type ObservedValueOf,
  type OperatorFunction,
  tap,
} from 'rxjs'
import { fn } from '../../../src/options/checks.js'
import { currentValve, emitWithValve, type Valve } from './backpressure.js'

/** The most values that wait from sources that cannot pause. */
const maxBuffered = 65_536

interface Task<T> {
  readonly value: T
  readonly valve: Valve | null
  readonly resume: (() => void) | undefined
}

/**
 * Like `concatMap`, but `changes()` pauses while the work runs. So the log is the only buffer.
 *
 *   applied    abc----------
 *   changes()  a---b---c----
 *   result     ----A---B---C
 *
 * Operators that pass a value on at once may stand in between, such as `filter`, `map` and `bufferCount`. Other sources
 * cannot pause, and neither can `changes()` behind an operator that waits, such as `delay`. Up to 65,536 of their
 * values are buffered, and then the stream fails with a `RangeError`.
 *
 * @example
 * const save = async ({ position }: { position: string }) => console.log(position)
 * server.changes().pipe(concatMapWithBackpressure(save)).subscribe()
 */
export const concatMapWithBackpressure = <T, O extends ObservableInput<unknown>>(
  project: (value: T, index: number) => O,
): OperatorFunction<T, ObservedValueOf<O>> => {
  fn('project', project)
  return (source$) =>
    new Observable((subscriber) => {
      const unfinished = new Set<Task<T>>()

      const accept = (value: T): Task<T> => {
        const valve = currentValve()
        if (valve === null && unfinished.size > maxBuffered) throw new RangeError(overrun)
        const task = { value, valve, resume: valve?.pause() }
        unfinished.add(task)
        return task
      }
      const finish = (task: Task<T>): void => {
        if (unfinished.delete(task)) task.resume?.()
      }
      // A result leaves with the valve of its value, so that a later stage can pause the same source. That does not
      // pause the work itself, so only a bounded number of its results do.
      const run = (task: Task<T>, index: number): Observable<unknown> =>
        defer(() => project(task.value, index)).pipe(
          map((result, count) => emitWithValve(count < maxBuffered ? task.valve : null, subscriber, result)),
          tap({ complete: () => finish(task) }),
        )

      source$.pipe(map(accept), concatMap(run), ignoreElements()).subscribe(subscriber)
      // A shared source goes on for its other subscribers.
      return () => unfinished.forEach(finish)
    })
}

const overrun = `concatMapWithBackpressure fell ${maxBuffered} values behind a source that cannot pause. Read changes(), and put no operator that waits, such as delay, before it.`
