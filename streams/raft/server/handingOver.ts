import {
  auditTime,
  combineLatest,
  defer,
  distinctUntilChanged,
  exhaustMap,
  filter,
  finalize,
  ignoreElements,
  map,
  merge,
  type Observable,
  of,
  type OperatorFunction,
  pairwise,
  type SchedulerLike,
  startWith,
  switchMap,
  tap,
} from 'rxjs'
import type { Condition } from '../../../src/raft/conditions.js'
import { causesAmong, decideHandOver, type HandOverDecision, noAttempts, withAttempt } from '../../../src/raft/handOver.js'
import type { NodeId } from '../../../src/raft/ids.js'
import { hearsLeader } from '../../../src/raft/rules/checkQuorum.js'
import { leaderOf, leads, type Server } from '../../../src/raft/state/server.js'
import type { Fitness } from '../../../src/raft/successors.js'

export interface HandingOverOptions {
  /** Replays the last. Only an unwell leader follows it, so a healthy server pays nothing for each step. */
  readonly state$: Observable<Server>
  /** The states with another role or leader. Replays the last. */
  readonly milestone$: Observable<Server>
  readonly fitnessOf: (id: NodeId) => Fitness
  /** Completes when the transfer has ended, with any outcome. */
  readonly transfer: (to: NodeId, drainsJobs: boolean) => Observable<unknown>
  readonly scheduler: SchedulerLike
}

/**
 * Hands over while this server leads with a condition that asks for it. `src/raft/handOver.ts` decides, after each turn
 * with a step. Emits true while the leader must stay because no voter is better, and else false.
 *
 *   conditions  -w---------         w: a wrong clock
 *   role        L--f-L--f-L         the lead comes back twice
 *   transfers   -2---3---- 2s 2     to each voter at once, and again after a pause
 */
export const handingOver =
  ({ state$, milestone$, fitnessOf, transfer, scheduler }: HandingOverOptions): OperatorFunction<ReadonlyArray<Condition>, boolean> =>
  (conditions$) =>
    defer(() => {
      let attempts = noAttempts
      let causes: ReadonlyArray<Condition> = []

      const perform = (decision: HandOverDecision): Observable<boolean> =>
        decision._tag === 'HandOver'
          ? transfer(decision.to, decision.drainsJobs).pipe(
              finalize(() => (attempts = withAttempt(attempts, decision.to, scheduler.now()))),
              ignoreElements(),
              startWith(false),
            )
          : of(decision._tag === 'Stay')
      const yieldLead = (since: number): Observable<boolean> =>
        state$.pipe(
          auditTime(0, scheduler),
          exhaustMap((server) => perform(decideHandOver({ server, causes, fitnessOf, attempts, since, now: scheduler.now() }))),
        )
      const isUnwell$ = conditions$.pipe(
        tap((conditions) => (causes = causesAmong(conditions))),
        map(() => causes.length > 0),
      )
      const whileUnwell$ = combineLatest([milestone$.pipe(map(leads)), isUnwell$]).pipe(
        map(([isLeader, isUnwell]) => isLeader && isUnwell),
        distinctUntilChanged(),
        switchMap((shouldYield) => (shouldYield ? yieldLead(scheduler.now()) : of(false))),
      )
      // A failover must not wait for a pause. `decideHandOver` covers a successor that was never heard as the leader.
      const afterFailover$ = lostLeaders(milestone$, scheduler).pipe(
        tap(() => (attempts = noAttempts)),
        ignoreElements(),
      )
      return merge(afterFailover$, whileUnwell$).pipe(distinctUntilChanged())
    })

/**
 * Emits when a server that has followed a leader first seeks votes, unless it still hears that leader, which then has
 * handed back. The terms of other candidates may pass in between.
 */
const lostLeaders = (milestone$: Observable<Server>, scheduler: SchedulerLike): Observable<unknown> =>
  milestone$.pipe(
    filter((server) => server.role._tag !== 'Follower' || leaderOf(server) !== null),
    map((server) => ({ role: server.role._tag, hears: hearsLeader(server, scheduler.now()) })),
    pairwise(),
    filter(([before, now]) => before.role === 'Follower' && (now.role === 'PreCandidate' || (now.role === 'Candidate' && !now.hears))),
  )
