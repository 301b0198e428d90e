import { concat, concatMap, EMPTY, filter, first, map, mergeMap, type Observable, pairwise, ReplaySubject, type SchedulerLike } from 'rxjs'
import { startWith, switchMap, takeUntil, takeWhile, throwError, timer } from 'rxjs'
import * as either from '../../src/either.js'
import { calledOffProblem } from '../../src/shards/copy.js'
import { isComplete } from '../../src/shards/duties.js'
import { groupIn, type ShardMap } from '../../src/shards/map.js'
import { type ShardStep, stepsBetween } from '../../src/shards/steps.js'
import { aborted, signalIn, type WaitOptions, whenAborted } from '../base/abort.js'
import { IterableObservable } from '../base/rx/iterable.js'
import type { Store } from '../store/createStore.js'
import { DispatchError } from '../store/dispatch.js'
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

/**
 * Dispatches an action once, as soon as the map is known here. Its stream replays each step, and completes when the
 * groups that it changed are as they should be. An action that does not pass its check is `Refused` at once.
 */
export const rearranging =
  (
    { dispatch, getState, state$, raft }: Pick<Store<{ readonly shards: ShardMap }>, 'dispatch' | 'getState' | 'state$' | 'raft'>,
    scheduler: SchedulerLike,
  ) =>
  (action: MapAction, options?: WaitOptions): IterableObservable<ShardStep> => {
    const signal = signalIn(options)
    let isDispatched = false
    const command = action(getState().shards)
    if (either.isLeft(command))
      return new IterableObservable(throwError(() => new DispatchError({ _tag: 'Refused', message: command.left })))
    // An action has a few steps for each group.
    const step$ = new ReplaySubject<ShardStep>(Infinity)
    const steps = (before: ShardMap): Observable<ShardStep> => {
      const changed = groupsChanged(before, getState().shards)
      const isInFlight = (shards: ShardMap): boolean =>
        changed.some((number) => {
          const group = groupIn(shards, number)
          const message = groupIn(before, number) === undefined ? calledOffProblem(shards, number) : null
          if (message !== null) throw new DispatchError({ _tag: 'Refused', message })
          return group !== undefined && (!isComplete(group) || group.keys !== 'Held' || group.copy !== undefined)
        })
      return stepsOf(map$.pipe(takeWhile(isInFlight, true), startWith(before), takeUntil(forsaken$)))
    }
    // A machine that stops does not see the end of an action.
    const map$ = concat(state$, unknownEnd$).pipe(map(({ shards }) => shards))
    const forsaken$ = raft.leader$.pipe(
      switchMap((leader) => (leader === null ? timer(forsakenMs, scheduler) : EMPTY)),
      filter(() => getState().shards.machines[raft.id] === undefined),
      mergeMap(() => unknownEnd$),
    )
    const aborted$ = whenAborted(signal).pipe(
      mergeMap((cause) => throwError(() => new DispatchError(isDispatched ? { _tag: 'Indeterminate' } : aborted, { cause }))),
    )
    map$
      .pipe(
        first(({ epoch }) => epoch > 0),
        concatMap((before) => {
          isDispatched = true
          return dispatch(command.right).pipe(
            concatMap((event) => (event._tag === 'Reduced' ? steps(before) : throwError(() => new DispatchError(event)))),
          )
        }),
        takeUntil(aborted$),
      )
      .subscribe(step$)
    return new IterableObservable(step$)
  }

const groupsChanged = (before: ShardMap, after: ShardMap): ReadonlyArray<number> =>
  after.groups.filter(({ group, wanted }) => groupIn(before, group)?.wanted.join() !== wanted.join()).map(({ group }) => group)
