import { isObservable, Observable, type Subscription } from 'rxjs'
import type { Turns } from '../base/rx/inTurn.js'

/**
 * Does long work in time slices, which end where `work` yields. Other work runs between two time slices. Emits the
 * result. Unsubscribing stops the work. If the work yields an observable, it waits until that has completed.
 *
 *   turns  --s--s--s--
 *   result --------(r|)
 */
export const inTimeSlices = <T>(scheduler: Turns, work: () => Iterator<unknown, T>): Observable<T> =>
  new Observable((subscriber) => {
    const steps = work()
    let turn: Subscription | undefined
    const runTimeSlice = (): void => {
      let did: IteratorResult<unknown, T>
      try {
        did = steps.next()
      } catch (error) {
        return subscriber.error(error)
      }
      if (subscriber.closed) return
      if (did.done !== true) return isObservable(did.value) ? waitFor(did.value) : schedule()
      subscriber.next(did.value)
      subscriber.complete()
    }
    const schedule = (): void => {
      turn = scheduler.schedule(runTimeSlice)
    }
    const waitFor = (awaited$: Observable<unknown>): void =>
      subscriber.add(awaited$.subscribe({ error: (error: unknown) => subscriber.error(error), complete: schedule }))
    subscriber.add(() => turn?.unsubscribe())
    schedule()
  })
