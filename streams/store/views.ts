import { BehaviorSubject, filter, map, mergeMap, type Observable, scan, skip } from 'rxjs'
import type { IterableObservable } from '../base/rx/iterable.js'
import { untilStopped, type Reading, readingOf, type ReadingOptions } from './reading.js'
import type { State } from './reducing.js'
import type { ReplicaState, ReplicaChange, StoreChange } from './replica.js'

/** The views of a store. Subscribing only watches. */
export interface Views<S> extends Reading<S> {
  /** The change that each command made, with immer's patches (hot). Applied in order they give each next state. */
  readonly patches$: IterableObservable<StoreChange>
  /** The last changes, at most `maxHistory`; replays the last list. */
  readonly history$: IterableObservable<ReadonlyArray<StoreChange>>
}

export interface ViewsOptions extends ReadingOptions<ReplicaState> {
  readonly maxHistory: number
}

/** Each reader gets the same object for a change. */
const shown = new WeakMap<ReplicaChange, StoreChange>()

const withPatches = (change: ReplicaChange): StoreChange => {
  if (!shown.has(change)) shown.set(change, { ...change, patches: change.patches() })
  return shown.get(change)!
}

export const viewsOf = (options: ViewsOptions): Views<State> => {
  const { store$, stopped$, maxHistory } = options
  const kept$ = new BehaviorSubject<ReadonlyArray<ReplicaChange>>([])
  store$
    .pipe(
      filter(({ changes }) => changes.length > 0 && maxHistory > 0),
      scan((kept: ReadonlyArray<ReplicaChange>, { changes }) => [...kept, ...changes].slice(-maxHistory), []),
    )
    .subscribe(kept$)
  const history$ = kept$.pipe(map((kept) => kept.map(withPatches)))
  const change$: Observable<StoreChange> = store$.pipe(
    skip(1),
    mergeMap(({ changes }) => changes.map(withPatches)),
  )
  return { ...readingOf(options), patches$: untilStopped(change$, stopped$), history$: untilStopped(history$, stopped$) }
}
