import { Observable, type OperatorFunction } from 'rxjs'
import type { Transition } from '../../../src/transition.js'

/**
 * A `scan` for a pure step with effects. It emits each transition, and runs to completion: an event that a subscriber
 * causes while it performs the effects waits until all of them are performed. So does the end of the events.
 * `onIdle` is called when no event waits any more. An event that it causes is taken at once.
 * The stream keeps `initial` for as long as it runs, so give a function if the first state holds much memory.
 */
export const transitions =
  <State, Event, Effect>(
    step: (state: State, event: Event) => Transition<State, Effect>,
    initial: State | (() => State),
    onIdle?: () => void,
  ): OperatorFunction<Event, Transition<State, Effect>> =>
  (event$) =>
    new Observable((subscriber) => {
      let state = initial instanceof Function ? initial() : initial
      let queue: Array<() => void> | null = null
      const inTurn = (task: () => void): void => {
        if (queue !== null) return void queue.push(task)
        queue = [task]
        try {
          for (const next of queue) if (!subscriber.closed) next()
        } catch (error) {
          subscriber.error(error)
        }
        queue = null
        onIdle?.()
      }
      const take = (event: Event): void => {
        const transition = step(state, event)
        state = transition[0]
        subscriber.next(transition)
      }
      return event$.subscribe({
        next: (event) => inTurn(() => take(event)),
        error: (error: unknown) => inTurn(() => subscriber.error(error)),
        complete: () => inTurn(() => subscriber.complete()),
      })
    })
