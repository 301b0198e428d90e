import { ignoreElements, map, merge, Observable, of, switchMap, tap, timer } from 'rxjs'
import { type Condition, meanings, ranks } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { fit, type Fitness, successorsOf } from '../../../src/raft/successors.js'
import type { Conditions } from './conditions.js'
import { handingOver } from './handingOver.js'
import type { HandOverOf, Transfer } from './wiring.js'
import type { ReportsOf } from './reports.js'
import type { TakeOverOf } from './takeOver.js'

export interface HandOverOptions {
  readonly conditions: Conditions
  /** Default: the members tell each other nothing. */
  readonly reports?: ReportsOf | undefined
  /** Default: a leader keeps the lead, however thin its link is. */
  readonly takeOver?: TakeOverOf | undefined
  /** The rank of a follower as far as this server sees it. It also counts where the members send no reports. */
  readonly observedRank?: (id: NodeId) => number
  /** Calls `transfer` when the runs of jobs have ended. */
  readonly drainJobs?: (transfer: () => Observable<unknown>) => Observable<unknown>
}

/** Lets a leader choose a successor that can serve, and hand over by itself while it is unwell. */
export const createHandOver =
  (options: HandOverOptions): HandOverOf =>
  (context, hung) => {
    const { conditions, observedRank = () => ranks.wanted, drainJobs } = options
    const { state$, tuning, scheduler, warn, wiring } = context
    const reports = options.reports?.(context, conditions)
    const takeOver = options.takeOver?.(context, conditions)
    const fitnessOf = (id: NodeId): Fitness => {
      const reported = reports?.fitnessOf(id) ?? fit
      return { ...reported, rank: Math.max(reported.rank, observedRank(id)), reachesAll: wiring.reachesAll?.(id) ?? true }
    }
    // A voter that was only silent for a moment should cause no warning.
    const noSuccessor$ = timer(tuning.electionTimeoutMs.max, scheduler).pipe(
      map(() => noSuccessor),
      tap(({ message }) => warn(message)),
    )
    // Without reports a leader cannot see whether a voter would serve as well, so one that is only avoided stays.
    const counts = ({ _tag }: Condition): boolean => reports !== undefined || meanings[_tag].rank > ranks.avoided
    const conditions$ = conditions.all$.pipe(map((all) => all.filter(counts)))
    const run = (transferNow: Transfer): Observable<never> => {
      const transfer = (to: NodeId, drainsJobs: boolean): Observable<unknown> =>
        drainsJobs && drainJobs !== undefined ? drainJobs(() => transferNow(to)) : transferNow(to)
      const mustStay$ = conditions$.pipe(handingOver({ state$, milestone$: state$.milestone$, fitnessOf, transfer, scheduler }))
      return new Observable(() => conditions.follow(mustStay$.pipe(switchMap((mustStay) => (mustStay ? noSuccessor$ : of(null))))))
    }
    conditions.follow(hung.condition$)
    return { reports, takeOver, run, successor: () => state$.value && (successorsOf(state$.value, fitnessOf)[0]?.id ?? null) }
  }

/** For a server of `createRaft`, which has no reports. Each voter counts as fit, unless the condition names some. */
export const handOverFor =
  (condition$: Observable<Condition | null>): HandOverOf =>
  ({ state$, scheduler }, hung) => ({
    run: (transfer) =>
      merge(
        hung.successor$.pipe(tap((to) => void transfer(to))),
        condition$.pipe(
          map((condition) => (condition === null ? [] : [condition])),
          handingOver({ state$, milestone$: state$.milestone$, fitnessOf: () => fit, transfer: (to) => transfer(to), scheduler }),
        ),
      ).pipe(ignoreElements()),
  })

const noSuccessor: Condition = {
  _tag: 'NoSuccessor',
  message: 'This server is unwell and still leads, because no other voter can take over. Mend it, or start or mend another voter.',
}
