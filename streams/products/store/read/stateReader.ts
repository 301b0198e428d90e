import {
  type BehaviorSubject,
  distinctUntilChanged,
  filter,
  map,
  merge,
  mergeMap,
  type MonoTypeOperatorFunction,
  type Observable,
  scan,
  type SchedulerLike,
  skip,
  takeUntil,
} from 'rxjs'
import { fn } from '../../../../src/options/checks.js'
import { inOrder } from '../../../base/rx/inOrder.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { StatesObservable, type StatesOptions } from '../../../base/rx/states.js'
import { wallNowOf } from '../../../base/time/clock.js'
import { createPredictor } from '../dispatch/optimistic.js'
import type { Outbox } from '../dispatch/outbox.js'
import type { RootReducer } from '../../../../src/products/store/reduce/rootReducer.js'
import type { State } from '../../../../src/values/state.js'
import { shallow } from './shallow.js'
import { createStateCompleter } from '../../../../src/values/initialPaths.js'
import { forReaders } from '../../../../src/values/forReaders.js'

/**
 * A value that changes, in the form that React takes. `getState` returns the same object until the value changes.
 *
 * @example
 * const { subscribe, getState } = store.optimistic
 * const unsubscribe = subscribe(() => console.log(getState().counter))
 */
export interface ExternalStore<T> {
  /** Calls `listener` after each change. Returns a function that ends this. */
  readonly subscribe: (listener: () => void) => () => void
  /** The present value. For React: `useSyncExternalStore(subscribe, getState, getInitialState)`. */
  readonly getState: () => T
  /** The value at the beginning, for rendering at a server. */
  readonly getInitialState: () => T
}

/** `value$` emits the present value at once, and then each other one. */
export const externalStore = <T>(value$: Observable<T>, getState: () => T, initial: T): ExternalStore<T> => ({
  subscribe: (listener) => {
    const watching = value$.pipe(skip(1)).subscribe(() => listener())
    return () => watching.unsubscribe()
  },
  getState,
  getInitialState: () => initial,
})

/** The state as a server or a page has it. Subscribing only watches. */
export interface StateReader<S> extends ExternalStore<S> {
  /**
   * Emits the committed state of this server or page, at once and at each change. It may lag behind the leader. A
   * page begins with the initial state. A server begins with all that it knew to be committed at its start.
   */
  readonly state$: IterableObservable<S>
  /**
   * The version that is active in the cluster, as far as it is known here. Null at first, while the state is the
   * initial one. At a server the state has the shape of this version, which may be older than the code
   * (docs/versions.md).
   */
  readonly getVersion: () => number | null
  /** Emits the active version as soon as it is known, and at each activation. Replays the latest value. */
  readonly version$: IterableObservable<number>
  /**
   * Emits a part of the committed state, at once and whenever it changes. `isEqual` compares two values, and defaults
   * to `shallow`.
   */
  select<T>(part: (state: S) => T, isEqual?: (a: T, b: T) => boolean): IterableObservable<T>
  /**
   * The committed state, with this replica's uncommitted commands applied on top; replays the last. When a command is
   * committed, one emission replaces its predicted effect by the real one. A command whose reducer throws is left out.
   */
  readonly optimistic$: IterableObservable<S>
  /** The committed state with the pending commands applied, for `useSelect` in React. */
  readonly optimistic: ExternalStore<S>
}

export interface StateReaderOptions<R> extends StatesOptions {
  readonly store$: BehaviorSubject<R>
  /** The same without the rows of queries, at a page. */
  readonly received$?: BehaviorSubject<R>
  /** At a server: emits once it has replayed its log, and replays that. The streams show no state before. */
  readonly replayed$?: Observable<unknown>
  readonly stopped$: Observable<unknown>
  readonly outbox: Pick<Outbox<R & VersionedState>, 'changed$' | 'unapplied'>
  readonly rootReducer: RootReducer
  /** At a page that names its version. Its state never has another one. */
  readonly builtFor?: number | undefined
  /** At a server: the version of its code. */
  readonly version?: number | undefined
  readonly scheduler: SchedulerLike
}

/** The part of a replica that servers and pages have in common. */
interface VersionedState {
  readonly version: number
  readonly state: State
  readonly logFormat?: number
  /** At a page: the user of all its commands. */
  readonly user?: string | null | undefined
}

export const createStateReader = <R extends VersionedState>({
  store$,
  received$ = store$,
  replayed$,
  hiddenBytes,
  stopped$,
  outbox,
  rootReducer,
  scheduler,
  builtFor,
  version: ownVersion,
}: StateReaderOptions<R>): StateReader<State> => {
  const { initial } = rootReducer
  const complete = createStateCompleter(initial, ownVersion)
  const stateOf = (replica: R): State => forReaders(complete(replica))
  const state$ = store$.pipe(map(stateOf), distinctUntilChanged())
  const predict = createPredictor(rootReducer, wallNowOf(scheduler))
  const getOptimistic = (): State => {
    const replica = store$.value
    const { user = null } = replica
    const version = builtFor ?? replica.version
    const logFormat = version > 0 ? replica.logFormat : undefined
    const received = replica.version > 0 ? received$.value.state : {}
    const base = { state: complete(replica), received, version, user, logFormat }
    return forReaders(predict(base, (skipped) => outbox.unapplied(replica, skipped)))
  }
  // `store$` comes last, because it emits at once, and its subscriber may dispatch.
  const optimistic$ = merge(outbox.changed$, store$).pipe(map(getOptimistic), distinctUntilChanged())
  const version$ = store$.pipe(
    map(({ version }) => version),
    filter((version) => version > 0),
    distinctUntilChanged(),
  )
  const shown = <T>(value$: Observable<T>): IterableObservable<T> =>
    statesUntilStopped(replayed$?.pipe(mergeMap(() => value$)) ?? value$, stopped$, { scheduler, hiddenBytes })
  return {
    getVersion: () => store$.value.version || null,
    version$: shown(version$),
    state$: shown(state$),
    select: (part, isEqual = shallow) => {
      fn('select', part)
      return shown(state$.pipe(map(part), isEqual === shallow ? withoutRepeats(isEqual) : distinctUntilChanged(isEqual)))
    },
    ...externalStore(state$, () => stateOf(store$.value), forReaders(initial)),
    optimistic: externalStore(optimistic$, getOptimistic, forReaders(initial)),
    optimistic$: shown(optimistic$),
  }
}

/**
 * `distinctUntilChanged`, but it compares each value with the one before, and not with the last that it has
 * emitted. An old selection would keep all of its table in the memory, and would share less and less with the new one.
 */
export const withoutRepeats =
  <T>(isEqual: (a: T, b: T) => boolean): MonoTypeOperatorFunction<T> =>
  (value$) =>
    value$.pipe(
      scan((last: { value: T; isNew: boolean } | null, value) => ({ value, isNew: last === null || !isEqual(last.value, value) }), null),
      mergeMap((last) => (last!.isNew ? [last!.value] : [])),
    )

/** The stream, until the server or the page has stopped. */
export const untilStopped = <T>(stream$: Observable<T>, stopped$: Observable<unknown>): IterableObservable<T> =>
  new IterableObservable(stream$.pipe(takeUntil(stopped$)).pipe(inOrder()))

/** The same for a stream of states, of which a stalled `for await` needs only the newest. */
export const statesUntilStopped = <T>(
  state$: Observable<T>,
  stopped$: Observable<unknown>,
  options: StatesOptions,
): IterableObservable<T> => new StatesObservable(state$.pipe(takeUntil(stopped$)).pipe(inOrder()), options)
