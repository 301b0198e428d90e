import { defer, from, isObservable, type Observable, of } from 'rxjs'

/** A result that comes at once, as a promise, or as the value of an Observable. */
export type Awaitable<A> = A | PromiseLike<A> | Observable<A>

const isPromiseLike = (value: unknown): value is PromiseLike<unknown> =>
  typeof (value as Partial<PromiseLike<unknown>> | null | undefined)?.then === 'function'

/** True if the result is still to come. */
export const isPending = (result: unknown): result is PromiseLike<unknown> | Observable<unknown> =>
  isObservable(result) || isPromiseLike(result)

/** The result of each subscription's `call`. Unlike `defer`, it takes an array for one value. */
export const awaited = <A>(call: () => Awaitable<A>): Observable<A> =>
  defer(() => {
    const result = call()
    return (isPending(result) ? from(result) : of(result)) as Observable<A>
  })
