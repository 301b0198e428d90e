import { either } from 'fp-ts'
import { combineLatest, concat, concatMap, distinctUntilChanged, EMPTY, filter, first, map, merge, mergeMap, type Observable } from 'rxjs'
import {
  connect,
  defer,
  pairwise,
  ReplaySubject,
  type SchedulerLike,
  startWith,
  switchMap,
  takeUntil,
  takeWhile,
  tap,
  throwError,
  timer,
} from 'rxjs'
import { voterSets } from '../../../../src/raft/state/configuration.js'
import { groupIn, type ShardMap } from '../../../../src/products/kv/shards/map.js'
import { type ShardStep, stepsBetween, type Waiting } from '../../../../src/products/kv/shards/steps.js'
import type { Goal } from '../../../../src/products/kv/shards/waits.js'
import { aborted, type Signal, whenAborted } from '../../../base/abort.js'
import { IterableObservable } from '../../../base/rx/iterable.js'
import { present } from '../../../base/rx/present.js'
import type { Store } from '../../store/createStore.js'
import { DispatchError } from '../../store/dispatch/dispatch.js'
import type { MapAction } from './mapActions.js'

/** The steps from each map to the next. */
export const stepsOf = (map$: Observable<ShardMap>): Observable<ShardStep> =>
  map$.pipe(
    pairwise(),
    concatMap(([before, after]) => stepsBetween(before, after)),
  )

/** Fails an action whose end this machine will not see. */
export const unknownEnd$ = throwError(() => new DispatchError({ _tag: 'Indeterminate' }))

/** A machine that leaves, and hears no leader for so long, may have been removed. Then it never learns the end. */
const forsakenMs = 5_000

/** An action that makes no step for so long says what it waits for. */
const reportAfterMs = 2_000

type MapStore = Pick<Store<{ readonly shards: ShardMap }>, 'dispatch' | 'getState' | 'state$' | 'raft'>

const refusal = (message: string): DispatchError => new DispatchError({ _tag: 'Refused', message })

/**
 * Dispatches an action once, as soon as the map is known here. Its stream replays each step, and completes when the
 * state that it wants holds. An action that does not pass its check is `Refused` at once.
 */
export const rearranging =
  (store: MapStore, scheduler: SchedulerLike) =>
  (action: MapAction, signal?: Signal): IterableObservable<ShardStep> => {
    const { dispatch, getState, raft } = store
    const planned = (): ReturnType<MapAction> => action(getState().shards, present(raft.stateMachineVersion$) ?? 1)
    const early = planned()
    if (either.isLeft(early)) return new IterableObservable(throwError(() => refusal(early.left)))
    let isDispatched = false
    // An action has a few steps for each group.
    const step$ = new ReplaySubject<ShardStep>(Infinity)
    const aborted$ = whenAborted(signal).pipe(
      mergeMap((cause) => throwError(() => new DispatchError(isDispatched ? { _tag: 'Indeterminate' } : aborted, { cause }))),
    )
    mapsOf(store)
      .pipe(
        first(({ epoch }) => epoch > 0),
        concatMap((before) => {
          const plan = planned()
          if (either.isLeft(plan)) throw refusal(plan.left)
          isDispatched = true
          return dispatch(plan.right.command).progress$.pipe(
            concatMap((event) =>
              event._tag === 'Reduced' ? towards(plan.right.goal, before, store, scheduler) : throwError(() => new DispatchError(event)),
            ),
          )
        }),
        takeUntil(aborted$),
      )
      .subscribe(step$)
    return new IterableObservable(step$)
  }

/** A machine that stops does not see the end of an action. */
const mapsOf = ({ state$ }: MapStore): Observable<ShardMap> => concat(state$, unknownEnd$).pipe(map(({ shards }) => shards))

/** The steps from the map `before` an action until its goal is reached. */
const towards = (goal: Goal, before: ShardMap, store: MapStore, scheduler: SchedulerLike): Observable<ShardStep> => {
  const { getState, raft } = store
  const { shards: first } = getState()
  const changed = groupsChanged(before, first)
  const voters$ = raft.state$.pipe(
    map(({ log, commitIndex }) => log.configurationAt(commitIndex)),
    distinctUntilChanged(),
    map((configuration) => voterSets(configuration).flat()),
  )
  const forsaken$ = raft.leader$.pipe(
    switchMap((leader) => (leader === null ? timer(forsakenMs, scheduler) : EMPTY)),
    filter(() => getState().shards.machines[raft.id] === undefined),
    mergeMap(() => unknownEnd$),
  )
  return combineLatest([voters$, mapsOf(store)]).pipe(
    map(([voters, shards]) => {
      const waits = goal({ map: shards, first, voters, changed, version: present(raft.stateMachineVersion$) ?? 1 })
      if (either.isLeft(waits)) throw refusal(waits.left)
      return { shards, waits: waits.right }
    }),
    takeWhile(({ waits }) => waits.length > 0, true),
    connect((seen$) =>
      merge(
        stepsOf(
          seen$.pipe(
            map(({ shards }) => shards),
            startWith(before),
          ),
        ),
        lasting(seen$.pipe(map(({ waits }) => waits)), scheduler),
      ),
    ),
    takeUntil(forsaken$),
  )
}

/** Emits each wait that has lasted for a while, once. */
const lasting = (waits$: Observable<ReadonlyArray<Waiting>>, scheduler: SchedulerLike): Observable<Waiting> =>
  defer(() => {
    const said = new Map<number, string>()
    return waits$.pipe(
      distinctUntilChanged((a, b) => JSON.stringify(a) === JSON.stringify(b)),
      switchMap((waits) => (waits.length === 0 ? EMPTY : timer(reportAfterMs, scheduler).pipe(mergeMap(() => waits)))),
      filter(({ group, reason }) => said.get(group) !== reason),
      tap(({ group, reason }) => said.set(group, reason)),
    )
  })

const groupsChanged = (before: ShardMap, after: ShardMap): ReadonlyArray<number> =>
  after.groups.filter(({ group, wanted }) => groupIn(before, group)?.wanted.join() !== wanted.join()).map(({ group }) => group)
