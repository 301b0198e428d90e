import { map, Observable, of, switchMap, tap, timer } from 'rxjs'
import { type Condition, ranks } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { fit, type Fitness, successorsOf } from '../../../src/raft/successors.js'
import { sinkOf } from '../loop/sink.js'
import { Conditions } from './conditions.js'
import { handingOver } from './handingOver.js'
import type { HandOverHook } from './hooks.js'
import type { ReportsOf } from './reports.js'

export interface HandOverOptions {
  /** Default: only the server itself adds conditions. */
  readonly conditions?: Conditions | undefined
  /** Default: the members tell each other nothing. */
  readonly reports?: ReportsOf | undefined
  /** The rank of a follower as far as this server sees it without a report, which older releases do not send. */
  readonly observedRank?: (id: NodeId) => number
  /** Calls `transfer` when the runs of jobs have ended. */
  readonly drainJobs?: (transfer: () => Observable<unknown>) => Observable<unknown>
}

/** Lets a leader choose a successor that can serve, and hand over by itself while it is unwell. */
export const createHandOver = ({ conditions = new Conditions(), ...options }: HandOverOptions): HandOverHook => ({
  conditions,
  attach: (context) => {
    const { observedRank = () => ranks.wanted, drainJobs = (transfer) => transfer() } = options
    const { state$, tuning, scheduler, warn } = context
    const reports = options.reports?.(context, conditions)
    const fitnessOf = (follower: NodeId): Fitness => {
      const reported = reports?.fitnessOf(follower) ?? fit
      return { ...reported, rank: Math.max(reported.rank, observedRank(follower)) }
    }
    const transfer = (to: NodeId, drainsJobs: boolean): Observable<unknown> =>
      drainsJobs ? drainJobs(() => context.transfer(to)) : context.transfer(to)
    // A voter that was only silent for a moment should cause no warning.
    const noSuccessor$ = timer(tuning.electionTimeoutMs.max, scheduler).pipe(
      map(() => noSuccessor),
      tap(({ message }) => warn(message)),
    )
    const condition$ = conditions.all$.pipe(
      handingOver({ state$, milestone$: state$.milestone$, fitnessOf, transfer, scheduler }),
      switchMap((mustStay) => (mustStay ? noSuccessor$ : of(null))),
    )
    return {
      reports,
      sink: sinkOf([], () => new Observable(() => conditions.follow(condition$))),
      successor: () => state$.value && (successorsOf(state$.value, fitnessOf)[0]?.id ?? null),
    }
  },
})

const noSuccessor: Condition = {
  _tag: 'NoSuccessor',
  message: 'This server is unwell and still leads, because no other voter can take over. Mend it, or start or mend another voter.',
}
