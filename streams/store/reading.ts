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
   * The committed state, with this replica's uncommitted commands applied on top; replays the last. When a command is
   * committed, one emission replaces its predicted effect by the real one. A command whose reducer throws is left out.
   */
  readonly optimistic$: IterableObservable<S>
}

export interface ReadingOptions<R> {
  readonly store$: BehaviorSubject<R>
  readonly stopped$: Observable<unknown>
  readonly outbox: Pick<Outbox<R & VersionedState>, 'changed$' | 'unsettled'>
  readonly reducing: Reducing
}

/** The part of a replica that servers and pages have in common. */
interface VersionedState {
  readonly version: number
  readonly state: State
}

export const readingOf = <R extends VersionedState>({ store$, stopped$, outbox, reducing }: ReadingOptions<R>): Reading<State> => {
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
    state$: untilStopped(state$, stopped$),
    select: (part, isEqual = shallow) => untilStopped(state$.pipe(map(part), distinctUntilChanged(isEqual)), stopped$),
    getState: () => complete(store$.value.state),
    getInitialState: () => initial,
    subscribe: (listener) => {
      const watching = state$.pipe(skip(1)).subscribe(() => listener())
      return () => watching.unsubscribe()
    },
    optimistic$: untilStopped(optimistic$, stopped$),
  }
}

/** The stream, until the server or the page has stopped. */
export const untilStopped = <T>(stream$: Observable<T>, stopped$: Observable<unknown>): IterableObservable<T> =>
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
