import { Observable } from 'rxjs'
import type { WaitOptions } from '../abort.js'

/**
 * A call that has begun. For RxJS it is a stream of its progress, which replays, and which fails if the call has surely
 * changed nothing. For `await` it is a promise of its result.
 *
 * Whatever resolves a promise with a call awaits that call too, as an async function that returns it does. To pass on
 * the call itself, wrap it: `return { call }`. In a chain of `then`, return `call.result()`, because TypeScript cannot
 * infer the result of a call there.
 */
export interface Call<Event, Result> extends Observable<Event> {
  /** Resolves with the result. A signal ends only this wait, and the call goes on. */
  result(options?: WaitOptions): Promise<Result>
  /** Makes `await call` the same as `await call.result()`. */
  readonly then: Then<Event, Result>
  /** The same as `result().catch`. */
  catch<B = never>(onError?: ((error: unknown) => B | PromiseLike<B>) | null): Promise<Result | B>
  /** The same as `result().finally`. */
  finally(onEnd?: (() => void) | null): Promise<Result>
}

/** The method `then` of a call. */
export interface Then<Event, Result> {
  <A = Result, B = never>(
    onResult?: ((result: Result) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B>
  /**
   * Nothing can call this one, but types are inferred from the last signature. From the first, RxJS would infer that
   * `mergeMap(() => call)` emits events or results. From this one it infers events, and `Awaited` finds the result.
   */
  (this: never, onResult: (result: Event & PromiseLike<Result>) => never): Promise<never>
}

/** An Observable that a program can also await. RxJS looks for an Observable first, so it never takes the promise. */
export abstract class Awaitable<Event, Result> extends Observable<Event> implements Call<Event, Result> {
  abstract result(options?: WaitOptions): Promise<Result>

  /** Makes `await call` the same as `await call.result()`. */
  get then(): Then<Event, Result> {
    return ((onResult, onError) => this.result().then(onResult, onError)) satisfies Promise<Result>['then'] as Then<Event, Result>
  }

  /** The same as `result().catch`. */
  catch<B = never>(onError?: ((error: unknown) => B | PromiseLike<B>) | null): Promise<Result | B> {
    return this.result().catch(onError)
  }

  /** The same as `result().finally`. */
  finally(onEnd?: (() => void) | null): Promise<Result> {
    return this.result().finally(onEnd)
  }
}
