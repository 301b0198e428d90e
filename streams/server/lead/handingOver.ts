import {
  auditTime,
  defer,
  EMPTY,
  endWith,
  ignoreElements,
  map,
  merge,
  type Observable,
  type OperatorFunction,
  type SchedulerLike,
  Subject,
  switchMap,
  tap,
} from 'rxjs'
import { type HandOverEvent, type HandOverPhase, noHandOver, stepHandOver } from '../../../src/raft/beside/handingOver.js'
import type { Condition } from '../../../src/raft/conditions.js'
import type { NodeId } from '../../../src/raft/ids.js'
import type { Server } from '../../../src/raft/state/server.js'
import type { Fitness } from '../../../src/raft/successors.js'
import { changesOf } from '../../base/rx/hotInternals.js'
import { transitions } from '../../base/rx/transitions.js'

export interface HandingOverOptions {
  /** Replays the last. Only an unwell leader follows it, so a healthy server pays nothing for each step. */
  readonly state$: Observable<Server>
  /** The states with another role or leader. Replays the last. */
  readonly major$: Observable<Server>
  readonly fitnessOf: (id: NodeId) => Fitness
  /** Completes when the transfer has ended, with any outcome. */
  readonly transfer: (to: NodeId, isUrgent: boolean) => Observable<unknown>
  readonly scheduler: SchedulerLike
}

/**
 * Hands over while this server leads with a condition that asks for it. `stepHandOver` decides. Emits true while
 * the leader must stay because no voter is better, and else false.
 *
 *   conditions  -w---------         w: a wrong clock
 *   role        L--f-L--f-L         the lead comes back twice
 *   transfers   -2---3---- 2s 2     to each voter at once, and again after a pause
 */
export const handingOver =
  ({ state$, major$, fitnessOf, transfer, scheduler }: HandingOverOptions): OperatorFunction<ReadonlyArray<Condition>, boolean> =>
  (conditions$) =>
    defer(() => {
      const phase$ = new Subject<HandOverPhase>()
      const turnEnd$ = phase$.pipe(
        changesOf(({ _tag }) => _tag === 'Resting'),
        switchMap((isResting) => (isResting ? EMPTY : state$.pipe(auditTime(0, scheduler)))),
        map((server): HandOverEvent => ({ _tag: 'TurnEnded', server })),
      )
      const transferEnd$ = phase$.pipe(
        changesOf((phase) => (phase._tag === 'Transferring' ? phase : null)),
        switchMap((phase) => (phase === null ? EMPTY : transfer(phase.to, phase.isUrgent).pipe(ignoreElements(), endWith(transferEnded)))),
      )
      return merge(
        turnEnd$,
        transferEnd$,
        major$.pipe(map((server): HandOverEvent => ({ _tag: 'Moved', server }))),
        conditions$.pipe(map((conditions): HandOverEvent => ({ _tag: 'Conditions', conditions }))),
      ).pipe(
        transitions((state, event) => [stepHandOver(state, event, { fitnessOf, now: scheduler.now() }), []], noHandOver),
        map(([{ phase }]) => phase),
        tap((phase) => phase$.next(phase)),
        changesOf((phase) => phase._tag === 'Seeking' && phase.mustStay),
      )
    })

const transferEnded: HandOverEvent = { _tag: 'TransferEnded' }
