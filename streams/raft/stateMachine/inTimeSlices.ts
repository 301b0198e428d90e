import { Observable, type SchedulerLike, type Subscription } from 'rxjs'

/**
 * Does long work in slices, which end where `work` yields. Other work runs between two slices. Emits the result.
 * Unsubscribing stops the work.
 *
 *   turns  --s--s--s--
 *   result --------(r|)
 */
export const inTimeSlices = <T>(scheduler: SchedulerLike, work: () => Generator<unknown, T>): Observable<T> =>
  new Observable((subscriber) => {
    const slices = work()
    let turn: Subscription | undefined
    const slice = (): void => {
      let did: IteratorResult<unknown, T>
      try {
        did = slices.next()
      } catch (error) {
        return subscriber.error(error)
      }
      if (did.done !== true) return schedule()
      subscriber.next(did.value)
      subscriber.complete()
    }
    const schedule = (): void => {
      turn = scheduler.schedule(slice)
    }
    subscriber.add(() => turn?.unsubscribe())
    schedule()
  })
