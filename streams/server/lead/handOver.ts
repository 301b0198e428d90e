import { map, Observable, of, switchMap, tap, timer } from 'rxjs'
import { type Condition, ranks } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { fit, type Fitness, successorsOf } from '../../../src/raft/successors.js'
import type { Protocol } from '../../loop/router.js'
import { handingOver } from './handingOver.js'
import type { PlannedTransfer } from './plannedChanges.js'
import type { ServerContext } from '../contract/wiring.js'

/** When a leader hands over by itself, and to which voter. */
export interface HandOver {
  readonly protocols: ReadonlyArray<Protocol | undefined>
  /** The voter that should lead next. Null leaves the choice to Raft. */
  readonly successor: () => NodeId | null
  /** Hands over whenever that is due, for as long as it is subscribed. */
  readonly run: (transfer: PlannedTransfer) => Observable<never>
}

/** Lets a leader choose a successor that can serve, and hand over while it is unwell. Every server has it. */
export const handOverOf = (context: ServerContext): HandOver => {
  const { state$, conditions, tuning, scheduler, warn, wiring } = context
  const { reporting, takeOver, observedRank = () => ranks.wanted } = wiring.handOver ?? {}
  const reports = reporting?.(context)
  const fitnessOf = (id: NodeId): Fitness => {
    const reported = reports?.fitnessOf(id) ?? fit
    return { ...reported, rank: Math.max(reported.rank, observedRank(id)), reachesAll: wiring.reachesAll?.(id) ?? true }
  }
  // A voter that was only silent for a moment should cause no warning. A plain server has warned of the cause itself.
  const noSuccessor$ = timer(tuning.electionTimeoutMs.max, scheduler).pipe(
    map(() => noSuccessor),
    tap(({ message }) => wiring.handOver && warn(message)),
  )
  const run = (transfer: PlannedTransfer): Observable<never> => {
    const mustStay$ = conditions.all$.pipe(handingOver({ state$, major$: state$.major$, fitnessOf, transfer, scheduler }))
    return new Observable(() => conditions.follow(mustStay$.pipe(switchMap((mustStay) => (mustStay ? noSuccessor$ : of(null))))))
  }
  const successor = (): NodeId | null => state$.value && (successorsOf(state$.value, fitnessOf)[0]?.id ?? null)
  return { protocols: [reports, takeOver?.(context)], run, successor }
}

const noSuccessor: Condition = {
  _tag: 'NoSuccessor',
  message: 'This server is unwell and still leads, because no other voter can take over. Mend it, or start or mend another voter.',
}
