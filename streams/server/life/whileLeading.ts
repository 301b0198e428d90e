import {
  catchError,
  concatMap,
  defer,
  distinctUntilChanged,
  EMPTY,
  endWith,
  filter,
  isObservable,
  map,
  type Observable,
  type ObservableInput,
  type SchedulerLike,
  startWith,
  switchMap,
  take,
  throwError,
  timer,
} from 'rxjs'
import { InvalidOption } from '../../../src/options/invalidOption.js'
import { endOfFormerTerms } from '../../../src/raft/state/past.js'
import type { Role } from '../../../src/raft/state/role.js'
import { leads } from '../../../src/raft/state/server.js'
import type { HostSignal } from '../../base/abort.js'
import { type AsyncContext, presentContext, within } from '../../base/asyncContext.js'
import { isOfCall } from '../../base/calls/endings.js'
import type { LeaderWork, Work } from './leaderWork.js'
import type { Observed } from './observed.js'

/** The method `whileLeading` of a server or a store. */
export interface WhileLeading {
  /**
   * Runs `work` in each term in which this server leads, and emits its values (cold). The work begins when the commands
   * of earlier terms are applied, so the state is current. A store also waits for an activation that is in progress.
   * The work is unsubscribed when the server hands over, steps down or stops, and begins again if a hand-over fails.
   * The stream completes when the server stops. It fails if the work fails, but not for a call that the end of the lead
   * has refused. Throws `InvalidOption`.
   *
   * The commands of this server commit only in the term of the work. But a promise can outlive the work, so pass
   * `signal` to each call that follows an `await`. It is aborted before any call could reach another leader, and also
   * when you unsubscribe or the work fails, but not when the work completes. The server cannot tell the calls of the
   * work from others, so any of its commands can end as `NotLeader` when the lead ends, even after the work has
   * completed.
   *
   * A leader that is cut off learns that late, so the work may run on two servers for a moment. `term` is a fencing
   * token, with which another system can refuse the older leader.
   *
   * At `close()`, the work gets the outcomes of its calls in flight, and is unsubscribed before a call is refused. Work
   * that subscribes to `closing$` is served until it completes: for five seconds at most, or a store's `drainMs`.
   * `closing$` does not emit for a hand-over.
   *
   * @example
   * server
   *   .whileLeading((term, closing$) => interval(1_000).pipe(takeUntil(closing$), exhaustMap(() => server.propose(term))))
   *   .subscribe()
   */
  whileLeading<T>(
    work: Observable<T> | ((term: number, closing$: Observable<void>, signal: HostSignal) => ObservableInput<T>),
  ): Observable<T>
}

type Roles = Observable<Role['_tag']>

/** The parts of a server that show whether its state is current. */
interface Leader extends Pick<Observed, 'state$' | 'inspect$'> {
  /** Only a `scanMachine` has it: true if its state includes this index, and can be read. */
  readonly hasApplied?: ((index: number) => boolean) | undefined
}

/** Makes the method of a server. In each lead, `term$` emits the term when the work may begin. */
export const whileLeadingAt =
  (role$: Roles, leaderWork: LeaderWork, term$: Observable<number>, scheduler: SchedulerLike): WhileLeading['whileLeading'] =>
  (work) => {
    if (!isObservable(work) && typeof work !== 'function')
      throw new InvalidOption('work', 'must be an Observable, or a function that returns an Observable or a promise')
    return defer(() => duringLead(role$, leaderWork.run(term$, workOf(work, presentContext(), scheduler))))
  }

/** Emits the term when a leader has applied the commands of earlier terms. */
export const whenCurrent = ({ state$, inspect$, hasApplied = (index) => state$.value!.lastApplied >= index }: Leader): Observable<number> =>
  defer(() => {
    const server = state$.current
    if (server === null || !leads(server)) return EMPTY
    const last = endOfFormerTerms(server)
    return inspect$.pipe(
      startWith(null),
      filter(() => hasApplied(last)),
      take(1),
      map(() => server.currentTerm),
    )
  })

const endsWithLead = (error: unknown): boolean =>
  isOfCall(error) && ['NotLeader', 'Transferring', 'Stopped', 'Aborted'].includes(error.reason._tag)

/**
 * A server refuses the calls of its work a moment before it ends that work. So such an error waits for the next
 * turn, as a rejection does, and counts only if the work still runs then.
 */
const workOf =
  <T>(work: Observable<T> | Work<T>, context: AsyncContext, scheduler: SchedulerLike): Work<T> =>
  (...given) =>
    defer(() => (isObservable(work) ? work : work(...given))).pipe(
      catchError((error: unknown) => {
        const error$ = throwError(() => error)
        return endsWithLead(error) ? timer(0, scheduler).pipe(concatMap(() => error$)) : error$
      }),
      within(context),
    )

/**
 * Subscribes to `work$` in each lead. A plain `switchMap` would let it outlive a leader that stops, because `role$`
 * then only completes. The library's own work uses this alone, because the calls in flight need it during `close()`.
 */
export const duringLead = <T>(role$: Roles, work$: Observable<T>): Observable<T> =>
  role$.pipe(
    map((role) => role === 'Leader'),
    endWith(false),
    distinctUntilChanged(),
    switchMap((isLeader) => (isLeader ? work$ : EMPTY)),
  )
