import { type BehaviorSubject, distinctUntilChanged, map, merge, type Observable, skip, takeUntil } from 'rxjs'
import { IterableObservable } from '../base/rx/iterable.js'
import type { Outbox } from './outbox.js'
import type { Reducing, State } from './reducing.js'
import { shallow } from './shallow.js'

/** The state as a server or a page has it. Subscribing only watches. */
export interface Reading<S> {
  /** The state that is committed and reduced here; replays the last. Emits the initial one at first. */
  readonly state$: IterableObservable<S>
  /** A part of the state; replays the last. Emits when `isEqual` says that it differs. Default: `shallow`. */
  select<T>(part: (state: S) => T, isEqual?: (a: T, b: T) => boolean): IterableObservable<T>
  /** The present state. For React: `useSyncExternalStore(store.subscribe, store.getState, store.getInitialState)`. */
  readonly getState: () => S
  /** The state before the first command. */
  readonly getInitialState: () => S
  /** Calls `listener` after each change of the state. Returns a function that ends this. */
  readonly subscribe: (listener: () => void) => () => void
  /**
   * What is dispatched here and not committed yet, reduced on top of what is; replays the last. When a command is
   * committed, one emission puts its effect in its place. A command whose reducer throws is left out.
   */
  readonly optimistic$: IterableObservable<S>
}

export interface ReadingOptions<R> {
  readonly store$: BehaviorSubject<R>
  readonly stopped$: Observable<unknown>
  readonly outbox: Pick<Outbox<R & Held>, 'changed$' | 'unsettled'>
  readonly reducing: Reducing
}

/** What a replica holds, on a server and on a page. */
interface Held {
  readonly version: number
  readonly state: State
}

export const readingOf = <R extends Held>({ store$, stopped$, outbox, reducing }: ReadingOptions<R>): Reading<State> => {
  const { initial } = reducing
  const complete = completed(initial)
  const state$ = store$.pipe(
    map(({ state }) => complete(state)),
    distinctUntilChanged(),
  )
  const optimistic$ = merge(store$, outbox.changed$).pipe(
    map(() => ({ ...store$.value, commands: outbox.unsettled(store$.value) })),
    distinctUntilChanged((a, b) => a.state === b.state && shallow(a.commands, b.commands)),
    map(({ state, version, commands }) =>
      commands.reduce((on, command) => reducing.reduce(on, command, Math.max(1, version)).state, complete(state)),
    ),
    distinctUntilChanged(),
  )
  return {
    state$: living(state$, stopped$),
    select: (part, isEqual = shallow) => living(state$.pipe(map(part), distinctUntilChanged(isEqual)), stopped$),
    getState: () => complete(store$.value.state),
    getInitialState: () => initial,
    subscribe: (listener) => {
      const watching = state$.pipe(skip(1)).subscribe(() => listener())
      return () => watching.unsubscribe()
    },
    optimistic$: living(optimistic$, stopped$),
  }
}

/** The stream, until the server or the page has stopped. */
export const living = <T>(stream$: Observable<T>, stopped$: Observable<unknown>): IterableObservable<T> =>
  new IterableObservable(stream$.pipe(takeUntil(stopped$)))

/**
 * The state, with the initial values of slices that are only in the code so far. The same state gives the same value
 * again, because React compares them.
 */
const completed = (initial: State): ((state: State) => State) => {
  let last: State = initial
  let whole: State = initial
  return (state) => {
    if (state === last) return whole
    last = state
    return (whole = Object.keys(initial).every((name) => Object.hasOwn(state, name)) ? state : Object.freeze({ ...initial, ...state }))
  }
}
