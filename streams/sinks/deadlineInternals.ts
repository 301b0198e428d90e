import { type OperatorFunction, type SchedulerLike, Observable, type Subscription } from 'rxjs'

interface Holds<A> {
  readonly isHeld?: (() => boolean) | undefined
  readonly stretched?: ((armed: A, delayMs: number) => number) | undefined
}

/** A stretched delay is looked at this often, because it may shrink again. */
const recheckMs = 50

/**
 * The common part of both timers. Each value starts the timer again with a new `delayMs(value)`. When the time is up,
 * the timer emits that value. It has at most one pending action. If the new time is later, only a number changes, so a
 * timer that starts again with every heartbeat costs almost nothing. While `isHeld`, it starts again in place of
 * emitting. When the time is up, `stretched` may still give the running delay a greater length.
 */
export const deadline =
  <A, B>(
    delayMs: (armed: A) => number,
    fire: (armed: A) => B,
    scheduler: SchedulerLike,
    { isHeld, stretched }: Holds<A> = {},
  ): OperatorFunction<A, B> =>
  (arm$) =>
    new Observable<B>((subscriber) => {
      let armed: { readonly value: A } | null = null
      let armedAt = 0
      let deadlineMs = 0
      let pending: Subscription | undefined
      let pendingDueMs = 0

      const wakeAt = (dueMs: number): void => {
        pending?.unsubscribe()
        pendingDueMs = dueMs
        // A clock in whole milliseconds rounds up, so the time may seem to be up too early.
        pending = scheduler.schedule(wake, Math.max(1, dueMs - scheduler.now()))
      }

      const wake = (): void => {
        pending = undefined
        if (armed === null) return
        if (pendingDueMs < deadlineMs) return wakeAt(deadlineMs)
        const { value } = armed
        const dueMs = armedAt + (stretched?.(value, deadlineMs - armedAt) ?? 0)
        if (dueMs > Math.max(deadlineMs, scheduler.now())) return wakeAt(Math.min(dueMs, scheduler.now() + recheckMs))
        if (isHeld?.() === true) return arm(value)
        armed = null
        subscriber.next(fire(value))
      }

      const arm = (value: A): void => {
        armed = { value }
        try {
          armedAt = scheduler.now()
          deadlineMs = armedAt + delayMs(value)
        } catch (error) {
          return subscriber.error(error) // `delayMs` calls the user's `random`, which may throw.
        }
        if (pending === undefined || pendingDueMs > deadlineMs) wakeAt(deadlineMs)
      }

      subscriber.add(() => pending?.unsubscribe())
      subscriber.add(
        arm$.subscribe({ next: arm, error: (error: unknown) => subscriber.error(error), complete: () => subscriber.complete() }),
      )
    })
